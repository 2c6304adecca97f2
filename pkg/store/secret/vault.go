package secret

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Vault stores the secrets of a root run, such as a deploy of several stacks, and of the runs that it starts. Each entry is encrypted and
// has an opaque ID. The vault is emptied when the root run ends.
type Vault struct {
	Objects objectstore.Store
	Sealer  Sealer
}

// ErrNotInVault means that the vault has no such entry. Either the vault was emptied, or the entry never existed.
var ErrNotInVault = errors.New("the run vault does not have it")

// ErrVaultUnread means that a read from the vault's object store failed, so it is unknown whether the entry exists.
var ErrVaultUnread = errors.New("its store has failed")

func key(root, entryID string) string { return layout.Secret.Key(root, entryID) }

// Put encrypts a value as JSON, and stores it with the secrets of the run whose ID is root. It returns a random ID under which Get can read
// the value.
func (v *Vault) Put(ctx context.Context, root string, value any) (entryID string, err error) {
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", fmt.Errorf("drawing a handle: %w", err)
	}
	entryID = hex.EncodeToString(random[:])
	if err = v.create(ctx, root, entryID, value); errors.Is(err, objectstore.ErrPrecondition) {
		// The ID is new, so the conflict probably means that the write succeeded and its response was lost. Write again to make sure that the
		// value is stored.
		err = v.PutAt(ctx, root, entryID, value)
	}
	if err != nil {
		return "", err
	}
	return entryID, nil
}

// PutAt encrypts a JSON value and stores it under an entry ID that the caller chooses, so that readers can compute the ID. It is
// idempotent, and keeps an existing entry.
func (v *Vault) PutAt(ctx context.Context, root, entryID string, value any) error {
	if err := v.create(ctx, root, entryID, value); !errors.Is(err, objectstore.ErrPrecondition) {
		return err
	}
	return nil
}

// create encrypts a value and stores it under entryID. It fails if a value is already stored under that ID.
func (v *Vault) create(ctx context.Context, root, entryID string, value any) error {
	plain, err := format.Marshal(value)
	if err != nil {
		return fmt.Errorf("encoding for the vault of run %s: %w", root, err)
	}
	sealed, err := v.Sealer.Seal(ctx, plain, key(root, entryID))
	if err != nil {
		return fmt.Errorf("sealing for the vault of run %s: %w", root, err)
	}
	_, err = v.Objects.Put(ctx, key(root, entryID), sealed, objectstore.Condition{IfNoneMatch: true})
	if err != nil {
		return fmt.Errorf("writing to the vault of run %s: %w", root, err)
	}
	return nil
}

// Get decrypts an entry and unmarshals it. Numbers in untyped fields become json.Number. It returns ErrNotInVault if the entry does not
// exist, and ErrSealed if it can't be decrypted.
func (v *Vault) Get(ctx context.Context, root, entryID string, into any) error {
	obj, err := v.Objects.Get(ctx, key(root, entryID))
	if errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("reading from the vault of run %s: %w", root, ErrNotInVault)
	}
	if err != nil {
		return fmt.Errorf("reading from the vault of run %s: %w: %w", root, ErrVaultUnread, err)
	}
	plain, err := v.Sealer.Open(ctx, obj.Body, key(root, entryID))
	if err != nil {
		return fmt.Errorf("opening from the vault of run %s: %w", root, err)
	}
	if format.Unmarshal(plain, into) != nil {
		// Omit the decoder's error, because it could quote the secret.
		return fmt.Errorf("decoding from the vault of run %s: it is not what was expected", root)
	}
	return nil
}

// Purge empties the vault of a root run. It is idempotent.
func (v *Vault) Purge(ctx context.Context, root string) error {
	infos, err := v.Objects.List(ctx, layout.Secret.Prefix(root), objectstore.Bounds{})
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
