package stackstate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const exportedVersion = 1

// exportedFile records that `slipway export` has handed a stack to CloudFormation. It outlives the stack's state.
type exportedFile struct {
	Version int `json:"version"`
	// StackID is the ID of the CloudFormation stack. Once that stack is deleted, this file has no effect.
	StackID string `json:"stackId"`
}

// exportedKey returns the object key of the exportedFile. Unlike the state's key, it always includes the account, so it stays the same when
// the state is moved to the account's prefix.
func (f Files) exportedKey() string {
	return layout.Exported.Key(f.Account, partition.Region(f.Region), f.Name)
}

// ExportedTo returns the ID of the CloudFormation stack that this stack was last exported to, or "".
func (f Files) ExportedTo(ctx context.Context) (string, error) {
	id, _, err := f.loadExported(ctx)
	return id, err
}

func (f Files) loadExported(ctx context.Context) (stackID, etag string, err error) {
	obj, err := f.store.Objects.Get(ctx, f.exportedKey())
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", "", nil
	}
	if err != nil {
		return "", "", fmt.Errorf("reading %s: %w", f.exportedKey(), err)
	}
	var file exportedFile
	if json.Unmarshal(obj.Body, &file) != nil || file.Version != exportedVersion || file.StackID == "" {
		return "", "", diag.Diagnostics{{
			Severity: diag.Error, Code: "state_damaged", Summary: "the marker of the stack's export to CloudFormation can't be read",
			Detail: fmt.Sprintf("the object %s of the state bucket is damaged, or its version is not %d", f.exportedKey(), exportedVersion),
			Next:   "Use the release that exported the stack. If CloudFormation no longer has the stack, delete that object.",
		}}
	}
	return file.StackID, obj.ETag, nil
}

// MarkExported records the CloudFormation stack that now has the stack's resources. It is idempotent.
func (w Writer) MarkExported(ctx context.Context, stackID string) error {
	before, etag, err := w.loadExported(ctx)
	if err != nil || before == stackID {
		return err
	}
	body, err := json.Marshal(exportedFile{Version: exportedVersion, StackID: stackID})
	if err == nil {
		_, err = w.store.Objects.Put(ctx, w.exportedKey(), body, objectstore.Condition{IfMatch: etag, IfNoneMatch: etag == ""})
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", w.exportedKey(), err)
	}
	return nil
}
