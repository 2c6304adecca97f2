// Package keyusers records which KMS keys are needed by data that has left its stack: a retained resource, or a final snapshot.
//
// No state can hold that fact. The data's state may be deleted, and the key's state has another writer. So each pair of a key and its
// user is a file of its own, which the data's run writes before the data leaves its state. Only a run or a plan that would delete a key
// reads these files.
package keyusers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// User is data that needs a key.
type User struct {
	Version int `json:"version"`
	// Stack is the stack that the data has left.
	Stack      addrs.StateAddress `json:"stack"`
	LogicalID  string             `json:"logicalId"`
	Type       string             `json:"type"`
	PhysicalID string             `json:"physicalId"`
	// Snapshot is true if the data is the resource's final snapshot.
	Snapshot bool `json:"snapshot,omitempty"`
	// Keys are the keys that the resource's properties name, as KeysOf returns them.
	Keys []string `json:"keys"`
}

// Of returns the user for a resource. It has no keys unless the resource is stateful.
func Of(stack addrs.StateAddress, logicalID string, r *state.Resource) User {
	u := User{Version: runstore.Version, Stack: stack, LogicalID: logicalID, Type: r.ResourceType, PhysicalID: r.PhysicalID}
	if diff.Stateful(r) {
		u.Keys = KeysOf(stack.StackRef, Values(r))
	}
	return u
}

// Values returns the values of an entry that may name its keys, including the earlier ones.
func Values(r *state.Resource) []any {
	values := []any{r.ResolvedProperties()}
	for _, name := range r.Extensions.EarlierKeys.Get() {
		values = append(values, name)
	}
	return values
}

// RecordEarlier notes in the entry after an update the keys that the resource no longer names. AWS does not encrypt existing data again.
func RecordEarlier(before, after *state.Resource) {
	if !diff.Stateful(before) && !IsAlias(before) {
		return
	}

	current := jsonvalue.Texts(after.ResolvedProperties())
	earlier := slices.DeleteFunc(jsonvalue.Texts(Values(before)), func(text string) bool {
		return len(KeysOf(addrs.StackRef{}, text)) == 0 || slices.Contains(current, text)
	})
	after.Extensions.EarlierKeys.SetOrClear(collections.SortUnique(earlier), len(earlier) > 0)
}

// Label names the user in a plan.
func (u User) Label() string { return u.Stack.Name + "/" + u.LogicalID }

func (u User) objectKey(key string) string {
	return layout.KeyUser.Key(key, runstore.Digest(u.Stack.Account, u.Stack.Region, u.Type, u.PhysicalID, fmt.Sprint(u.Snapshot))[:32])
}

const aliasPrefix = "alias/"

// keyName matches the four ways to name a key. The groups are the region and the account of an ARN, and then an alias or a key ID.
var keyName = lazy.Regexp(`^(?:arn:[\w-]+:kms:([\w-]+):(\d+):(?:key/)?)?(?:(alias/[\w/-]+)|([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|mrk-[0-9a-f]{32}))$`)

// KeysOf returns the customer managed keys that a value names, sorted. Each is a key ID, or a digest of an alias with its account and region.
func KeysOf(in addrs.StackRef, value any) (keys []string) {
	for _, text := range jsonvalue.Texts(value) {
		m := keyName().FindStringSubmatch(text)
		switch {
		case m == nil || strings.HasPrefix(m[3], aliasPrefix+"aws/"):
		case m[4] != "":
			keys = append(keys, m[4])
		case m[1] != "":
			keys = append(keys, aliasKey(m[2], m[1], m[3]))
		default:
			keys = append(keys, aliasKey(in.Account, in.Region, m[3]))
		}
	}
	return collections.SortUnique(keys)
}

func aliasKey(account, region, alias string) string {
	return "alias-" + runstore.Digest(account, region, alias)[:32]
}

// IsAlias reports whether a resource is the alias of a key.
func IsAlias(r *state.Resource) bool { return strings.HasPrefix(r.PhysicalID, aliasPrefix) }

// IsKeyOrAlias reports whether data may need a resource to be read or written.
func IsKeyOrAlias(typeName, physicalID string) bool {
	return resourcetype.IsEncryptionKey(typeName) || (strings.HasPrefix(physicalID, aliasPrefix) && !resourcetype.IsCustom(typeName))
}

// Store has the users of all keys.
type Store struct {
	Objects objectstore.Store
	States  stackstate.Bucket
}

// Add records a user of some keys. It is idempotent.
func (s Store) Add(ctx context.Context, u User, keys []string) error {
	for _, key := range keys {
		body, err := runstore.Encode(u.objectKey(key), u)
		if err == nil {
			_, err = s.Objects.Put(ctx, u.objectKey(key), body, objectstore.Condition{Durable: true})
		}
		if err != nil {
			return fmt.Errorf("recording that %s needs its KMS key: %w", u.Label(), err)
		}
	}
	return nil
}

// Remove reverts Add. It is idempotent.
func (s Store) Remove(ctx context.Context, u User, keys []string) error {
	for _, key := range keys {
		if err := s.Objects.Delete(ctx, u.objectKey(key), objectstore.Condition{}); err != nil {
			return fmt.Errorf("recording that %s no longer needs its KMS key: %w", u.Label(), err)
		}
	}
	return nil
}

// Find returns the users of some keys.
func (s Store) Find(ctx context.Context, keys []string) (users []User, _ error) {
	for _, key := range keys {
		files, err := s.Objects.List(ctx, layout.KeyUser.Prefix(key), objectstore.Bounds{})
		if err != nil {
			return nil, fmt.Errorf("looking for retained data that needs a KMS key: %w", err)
		}

		for _, file := range files {
			var u User
			err := runstore.Get(ctx, s.Objects, file.Key, &u)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue
			}
			if err != nil {
				return nil, err
			}
			if !s.obsolete(ctx, u) {
				users = append(users, u)
			}
		}
	}
	return users, nil
}

// obsolete reports whether a resource is back in its stack, as after a rollback or an import, and would no longer be retained with its
// keys. A state that can't be read proves nothing.
func (s Store) obsolete(ctx context.Context, u User) bool {
	if u.Snapshot {
		return false
	}
	rec, err := s.States.Of(u.Stack).Look(ctx)
	if err != nil {
		return false
	}

	for id, r := range rec.Resources {
		if r.ResourceType == u.Type && r.PhysicalID == u.PhysicalID {
			return !diff.Retained(r.DeletionPolicy) || !slices.Equal(Of(u.Stack, id, r).Keys, u.Keys)
		}
	}
	return false
}
