// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// Users holds the users who may connect. They can be replaced at any time.
type Users struct {
	current atomic.Pointer[map[string]*user]
}

// user is one line of the file.
type user struct {
	enabled, noPassword, readOnly bool
	passwords                     [][sha256.Size]byte
}

// NewUsers reads users in the format of Redis' ACL files, of which it supports this subset:
//
//	user NAME on|off [nopass] [>PASSWORD ...] [#SHA256 ...] [+@all|+@read]
//
// A user may have several passwords, and may write unless +@read is its only permission. ~* and &* are accepted and
// ignored.
func NewUsers(file []byte) (*Users, error) {
	u := &Users{}
	return u, u.Replace(file)
}

// Replace replaces the users. If the file is invalid, the previous users remain. Errors never quote
// passwords.
func (u *Users) Replace(file []byte) error {
	all := map[string]*user{}
	for i, line := range strings.Split(string(file), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || words[0][0] == '#' {
			continue
		}
		if words[0] != "user" || len(words) < 2 {
			return fmt.Errorf("line %d of the users does not begin with \"user NAME\"", i+1)
		}
		parsed, err := parseUser(words[2:])
		if err != nil {
			return fmt.Errorf("line %d of the users, user %q: %w", i+1, words[1], err)
		}
		if all[words[1]] != nil {
			return fmt.Errorf("line %d of the users: user %q is already defined", i+1, words[1])
		}
		all[words[1]] = parsed
	}
	if len(all) == 0 {
		return fmt.Errorf("there are no users; write a line such as \"user default on >PASSWORD +@all\"")
	}
	u.current.Store(&all)
	return nil
}

func parseUser(rules []string) (*user, error) {
	u := &user{}
	for i, rule := range rules {
		switch {
		case rule == "on", rule == "off":
			u.enabled = rule == "on"
		case rule == "nopass":
			u.noPassword, u.passwords = true, nil
		case rule == "+@read":
			u.readOnly = !slices.Contains(rules, "+@all")
		case rule == "+@all", rule == "~*", rule == "&*":
		case rule[0] == '>' && len(rule) > 1:
			u.passwords = append(u.passwords, sha256.Sum256([]byte(rule[1:])))
		case rule[0] == '#':
			var hash [sha256.Size]byte
			if n, err := hex.Decode(hash[:],
				bytes.ToLower([]byte(rule[1:min(len(rule), 65)]))); err != nil || n != len(hash) || len(rule) != 65 {
				return nil, fmt.Errorf("word %d is not a SHA-256 hash in hexadecimal digits", i+3)
			}
			u.passwords = append(u.passwords, hash)
		default:
			return nil,
				fmt.Errorf("word %d is none of on, off, nopass, >PASSWORD, #SHA256, +@all, +@read, ~* and &*", i+3)
		}
	}
	u.noPassword = u.noPassword && len(u.passwords) == 0 // as in Redis, the later rule counts
	return u, nil
}

// identity is the user that a client is logged in as.
type identity struct {
	name  string
	users *map[string]*user // the users among which user was last looked up
	user  *user             // nil if the client has not authenticated
}

// initialIdentity is a client's identity before it authenticates.
func (g *Gateway) initialIdentity() identity {
	id := identity{name: "default"}
	if g.Users != nil {
		id.users = g.Users.current.Load()
		if u := (*id.users)["default"]; u != nil && u.enabled && u.noPassword {
			id.user = u
		}
	}
	return id
}

// refreshIdentity applies changes to the users. If a client's user was removed or disabled, the client must
// authenticate again.
func (s *session) refreshIdentity() {
	users := s.g.Users.current.Load()
	if users == s.identity.users {
		return
	}
	s.identity.users = users
	if s.identity.user != nil {
		if s.identity.user = (*users)[s.identity.name]; s.identity.user != nil && !s.identity.user.enabled {
			s.identity.user = nil
		}
	}
}

// isAuthenticated reports whether the client has authenticated or does not need to. Probes never do, so the
// tight limits for unauthenticated clients apply to them.
func (s *session) isAuthenticated() bool {
	switch {
	case s.isProbe:
		return false
	case s.g.Users == nil:
		return true
	}
	s.refreshIdentity()
	return s.identity.user != nil
}

func (s *session) isReadOnly() bool { return s.identity.user != nil && s.identity.user.readOnly }

// authenticate logs the client in if the password is correct. To hide which users exist, it hashes and
// compares the password for unknown users too.
func (s *session) authenticate(name string, password []byte) bool {
	s.refreshIdentity()
	hash, right := sha256.Sum256(password), 0
	u := (*s.identity.users)[name]
	if u == nil {
		u = &user{passwords: make([][sha256.Size]byte, 1)}
	}
	for _, p := range u.passwords {
		right |= subtle.ConstantTimeCompare(p[:], hash[:])
	}
	if !u.enabled || right == 0 && !u.noPassword {
		return false
	}
	s.identity.name, s.identity.user = name, u
	return true
}
