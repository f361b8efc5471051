// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// attemptTimeout limits a single command. A command that a proxy has sent to a store is never answered if the
// store dies.
const attemptTimeout = 2 * time.Second

// newRedisClient returns a client that connects to the proxies' Service. Close it soon, because a stopping
// proxy waits for its clients.
func (c *Cluster) newRedisClient() *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr:     fmt.Sprintf("%s:%d", naming.ServiceHost(c.Namespace, c.Name, naming.Proxy), naming.ProxyRedisPort),
		Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1,
		DialTimeout: attemptTimeout, ReadTimeout: attemptTimeout, WriteTimeout: attemptTimeout,
	})
}

// keyCount is large enough for each initial cell to contain some keys.
const keyCount = 100

func testKey(prefix string, i int) string { return fmt.Sprintf("%s-%03d", prefix, i) }

// WriteKeys sets the test keys with a prefix. Every write must be acknowledged.
func (c *Cluster) WriteKeys(t *testing.T, prefix string) {
	t.Helper()
	client := c.newRedisClient()
	defer client.Close()
	for i := range keyCount {
		retryCommand(t, "SET "+testKey(prefix, i), func(ctx context.Context) error {
			return client.Set(ctx, testKey(prefix, i), c.valueOfKey(prefix, i), 0).Err()
		})
	}
}

// RequireKeys requires that all keys written by WriteKeys have their values.
func (c *Cluster) RequireKeys(t *testing.T, prefix string) {
	t.Helper()
	client := c.newRedisClient()
	defer client.Close()
	for i := range keyCount {
		var got string
		retryCommand(t, "GET "+testKey(prefix, i), func(ctx context.Context) error {
			var err error
			if got, err = client.Get(ctx, testKey(prefix, i)).Result(); errors.Is(err, redis.Nil) {
				err = nil // answered; the value is checked below
			}
			return err
		})
		require.Equal(t, c.valueOfKey(prefix, i), got, "key %s of cluster %s/%s", testKey(prefix, i),
			c.Namespace, c.Name)
	}
}

// RequireNoKeys requires that no test key with the prefix exists.
func (c *Cluster) RequireNoKeys(t *testing.T, prefix string) {
	t.Helper()
	client := c.newRedisClient()
	defer client.Close()
	for i := range keyCount {
		retryCommand(t, "GET "+testKey(prefix, i), func(ctx context.Context) error {
			got, err := client.Get(ctx, testKey(prefix, i)).Result()
			if err == nil {
				require.Fail(t, "a key of another cluster", "%s is %q in cluster %s/%s", testKey(prefix, i),
					got, c.Namespace, c.Name)
			}
			if errors.Is(err, redis.Nil) {
				return nil
			}
			return err
		})
	}
}

// valueOfKey returns a value that differs between clusters.
func (c *Cluster) valueOfKey(prefix string, i int) string {
	return fmt.Sprintf("%s/%s/%s", c.Namespace, c.Name, testKey(prefix, i))
}

// retryCommand repeats a command until it is answered, because a node or proxy does not answer while it is
// being replaced.
func retryCommand(t *testing.T, what string, attempt func(context.Context) error) {
	t.Helper()
	Eventually(t, what, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), attemptTimeout)
		defer cancel()
		return attempt(ctx)
	})
}
