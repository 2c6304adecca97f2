package state

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// cdkd, the tool whose state format Slipway shares, prevents one stack name from being deployed under two key prefixes of a bucket. To do
// so, it records each stack's prefix in a marker object at the bucket's root. The marker's key has no account ID, so it can't distinguish
// stacks of different accounts. Slipway therefore neither reads nor removes markers for stacks that are stored under an account prefix.

func (s *Store) usesRegistry() bool {
	return !strings.Contains(s.prefix(), "/"+layout.AccountsFolder+"/")
}

func registryKey(stack, region string) string {
	return layout.Registry.Key(partition.Region(region), stack)
}

// PrefixOf returns the key prefix that a stack is deployed under, according to the marker object that cdkd writes for the stack. It
// returns "" if that object is missing, inaccessible or invalid.
func (s *Store) PrefixOf(ctx context.Context, stack, region string) (string, error) {
	if !s.usesRegistry() {
		return "", nil
	}
	obj, err := s.Objects.Get(ctx, registryKey(stack, region))
	if errors.Is(err, objectstore.ErrNotFound) || denied(err) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("reading under which prefix stack %s in %s is deployed: %w", stack, partition.Region(region), err)
	}
	var marker struct {
		Prefix string `json:"prefix"`
	}
	if unmarshal(obj.Body, &marker) != nil {
		return "", nil
	}
	return marker.Prefix, nil
}

// OwnPrefix returns this store's key prefix, in the same form as the result of PrefixOf.
func (s *Store) OwnPrefix() string { return s.prefix() }

// Unregister deletes the marker object in which cdkd recorded the key prefix of a deleted stack. It does so only if the marker contains
// this store's prefix.
func (s *Store) Unregister(ctx context.Context, stack, region string) error {
	prefix, err := s.PrefixOf(ctx, stack, region)
	if err != nil || prefix != s.prefix() {
		return err
	}
	err = s.Objects.Delete(ctx, registryKey(stack, region), objectstore.Condition{})
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) && !denied(err) {
		return fmt.Errorf("removing the marker of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return nil
}
