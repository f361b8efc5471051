// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"
)

// Prompt sends the lines that read returns to Redis and writes the replies, until read returns io.EOF. It ends with the
// commands quit and exit, too.
func Prompt(c redis.Conn, read func() (string, error), w io.Writer) error {
	for {
		line, err := read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		args, err := SplitArguments(line)
		switch {
		case err != nil:
			fmt.Fprintf(w, "(error) %v\n", err)
		case len(args) == 0:
		case strings.EqualFold(args[0], "quit"), strings.EqualFold(args[0], "exit"):
			return nil
		default:
			if err := Send(c, args, w); err != nil {
				return err
			}
		}
	}
}

// Send sends one command to Redis and writes the reply. It returns an error only if there was no reply.
func Send(c redis.Conn, args []string, w io.Writer) error {
	rest := make([]any, 0, len(args))
	for _, a := range args[1:] {
		rest = append(rest, a)
	}
	reply, err := c.Do(args[0], rest...)
	if refused := redis.Error(""); errors.As(err, &refused) {
		reply = refused
	} else if err != nil {
		return fmt.Errorf("%s: %w", args[0], err)
	}
	_, err = io.WriteString(w, formatReply(reply, ""))
	return err
}

// formatReply formats a reply as redis-cli does. indent is for the second line and those after it.
func formatReply(reply any, indent string) string {
	switch x := reply.(type) {
	case nil:
		return "(nil)\n"
	case int64:
		return fmt.Sprintf("(integer) %d\n", x)
	case redis.Error:
		return fmt.Sprintf("(error) %s\n", x)
	case string: // a status such as OK
		return x + "\n"
	case []byte:
		return strconv.Quote(string(x)) + "\n"
	case []any:
		if len(x) == 0 {
			return "(empty array)\n"
		}
		var b strings.Builder
		width := len(strconv.Itoa(len(x)))
		for i, item := range x {
			if i > 0 {
				b.WriteString(indent)
			}
			fmt.Fprintf(&b, "%*d) %s", width, i+1, formatReply(item, indent+strings.Repeat(" ", width+2)))
		}
		return b.String()
	}
	return fmt.Sprintf("%v\n", reply)
}

// SplitArguments splits a line into arguments. In double quotes, backslashes work as in Go; in single quotes, every
// character stands for itself.
func SplitArguments(line string) ([]string, error) {
	var out []string
	for {
		line = strings.TrimLeft(line, " \t\r\n")
		if line == "" {
			return out, nil
		}
		arg, end := "", 0
		switch line[0] {
		case '"':
			quoted, err := strconv.QuotedPrefix(line)
			if err != nil {
				return nil, errors.New("a double quote is not closed")
			}
			if arg, err = strconv.Unquote(quoted); err != nil {
				return nil, fmt.Errorf("%s is no string: %w", quoted, err)
			}
			end = len(quoted)
		case '\'':
			i := strings.IndexByte(line[1:], '\'')
			if i < 0 {
				return nil, errors.New("a single quote is not closed")
			}
			arg, end = line[1:i+1], i+2
		default:
			if end = strings.IndexAny(line, " \t\r\n"); end < 0 {
				end = len(line)
			}
			arg = line[:end]
		}
		if end < len(line) && !strings.ContainsRune(" \t\r\n", rune(line[end])) {
			return nil, errors.New("a quote must be followed by a space")
		}
		out, line = append(out, arg), line[end:]
	}
}
