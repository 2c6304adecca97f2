package secret

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Vault stores the secrets of a root run and its child runs, sealed, under opaque handles. It is emptied when the root run ends.
type Vault struct {
	Objects objectstore.Store
	Sealer  Sealer
}

// ErrNotInVault: the vault has nothing under the handle, because it was emptied or never had it.
var ErrNotInVault = errors.New("the run vault does not have it")

// ErrVaultUnread: the store of the vault has failed. That says nothing of what is in it.
var ErrVaultUnread = errors.New("its store has failed")

func key(root, handle string) string { return layout.Secret.Key(root, handle) }

// Put seals a JSON value and returns its handle, which tells nothing about it.
func (v *Vault) Put(ctx context.Context, root string, value any) (handle string, err error) {
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", fmt.Errorf("drawing a handle: %w", err)
	}
	handle = hex.EncodeToString(random[:])
	if err = v.create(ctx, root, handle, value); errors.Is(err, objectstore.ErrPrecondition) {
		// The handle is new, so the response was lost, or a write-behind store has reported the failure of another write instead of writing.
		err = v.PutAt(ctx, root, handle, value)
	}
	if err != nil {
		return "", err
	}
	return handle, nil
}

// PutAt seals a JSON value under a handle that its readers can work out. It may be repeated: what is there stays.
func (v *Vault) PutAt(ctx context.Context, root, handle string, value any) error {
	if err := v.create(ctx, root, handle, value); !errors.Is(err, objectstore.ErrPrecondition) {
		return err
	}
	return nil
}

// create seals a value under a handle that has none.
func (v *Vault) create(ctx context.Context, root, handle string, value any) error {
	plain, err := format.Marshal(value)
	if err != nil {
		return fmt.Errorf("encoding for the vault of run %s: %w", root, err)
	}
	sealed, err := v.Sealer.Seal(ctx, plain, key(root, handle))
	if err != nil {
		return fmt.Errorf("sealing for the vault of run %s: %w", root, err)
	}
	_, err = v.Objects.Put(ctx, key(root, handle), sealed, objectstore.Condition{IfNoneMatch: true})
	if err != nil {
		return fmt.Errorf("writing to the vault of run %s: %w", root, err)
	}
	return nil
}

// Get opens what is under a handle; numbers in untyped members become json.Number. ErrNotInVault when there is
// nothing, ErrSealed when it can't be opened.
func (v *Vault) Get(ctx context.Context, root, handle string, into any) error {
	obj, err := v.Objects.Get(ctx, key(root, handle))
	if errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("reading from the vault of run %s: %w", root, ErrNotInVault)
	}
	if err != nil {
		return fmt.Errorf("reading from the vault of run %s: %w: %w", root, ErrVaultUnread, err)
	}
	plain, err := v.Sealer.Open(ctx, obj.Body, key(root, handle))
	if err != nil {
		return fmt.Errorf("opening from the vault of run %s: %w", root, err)
	}
	if format.Unmarshal(plain, into) != nil {
		// The decoder's error could quote what it has read.
		return fmt.Errorf("decoding from the vault of run %s: it is not what was expected", root)
	}
	return nil
}

// Purge empties the vault of a root run. It may be repeated.
func (v *Vault) Purge(ctx context.Context, root string) error {
	infos, err := v.Objects.List(ctx, layout.Secret.Prefix(root))
	if err != nil {
		return fmt.Errorf("listing the vault of run %s: %w", root, err)
	}
	for _, info := range infos {
		if err := v.Objects.Delete(ctx, info.Key, objectstore.Condition{}); err != nil {
			return fmt.Errorf("emptying the vault of run %s: %w", root, err)
		}
	}
	return nil
}
