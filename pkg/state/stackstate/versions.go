package stackstate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// History holds the S3 object versions of a stack's state and sidecar files. It is not safe for concurrent use.
type History struct {
	// States are the versions of the state, newest first. There is at least one.
	States []objectstore.Version

	files    Files
	bucket   objectstore.Versioned
	sidecars []objectstore.Version
	// read is a cache of sidecars, keyed by version ID. An entry is nil for a version that can't be used.
	read map[string]*state.Sidecar
}

// Snapshot is one version of the state file, together with what the sidecar (the state's metadata file) records about that version.
type Snapshot struct {
	// Record is the parsed content of this version of the state file. It is nil if the version is an S3 delete marker or if Unreadable is
	// set.
	Record *state.Record
	// Unreadable is the error for a version that is damaged or has a newer format.
	Unreadable error
	// Generation is Slipway's metadata about this version of the state, such as the parameters that produced it. It is nil if another tool
	// wrote the version, or if the matching version of the metadata file has expired.
	Generation *state.Generation
	// Sidecar is the version of the state's metadata file in which the field Generation was found. If Generation is nil, it is the version
	// that was current when the state was written. Sidecar may be nil too.
	Sidecar *state.Sidecar
}

// History lists the versions of the stack's files. It returns diagnostics if there are no versions, or if the caller lacks permission to
// list them.
func (f Files) History(ctx context.Context) (*History, error) {
	h := &History{files: f, bucket: f.store.Objects.Versioning(), read: map[string]*state.Sidecar{}}
	if h.bucket == nil {
		stack := addrs.StackRef{Account: f.Account, Region: f.Region, Name: f.Name}
		return nil, h.errorDiagnostics("earlier versions of the state are not kept here",
			"they come from the versioning of an S3 bucket, and --local has no bucket",
			"To back up the state, save what ", diag.Slipway("state pull").On(stack), " prints. ",
			diag.Slipway("state push").Flags("--help"), " says how to restore it.")
	}
	var err error
	if h.States, err = h.bucket.Versions(ctx, f.StateKey()); err != nil {
		return nil, h.explain(err)
	}
	switch {
	case len(h.States) == 0:
		return nil, h.errorDiagnostics(fmt.Sprintf("stack %q has no versions of its state in %s of account %s", f.Name, f.Region, f.Account),
			"it was never deployed there, its versions have expired, or the state bucket has no versioning", "Check the stack's name, --region and --account.")
	case len(h.States) == 1 && h.States[0].ID == objectstore.UnversionedID:
		return nil, h.errorDiagnostics("the state bucket has kept no earlier versions of the state",
			"the bucket's versioning was off when the state was last written",
			"Turn it on with `aws s3api put-bucket-versioning`, so that later versions are kept. ",
			diag.Slipway("state push", "STACK", "FILE"), " restores a backup.")
	}
	if h.sidecars, err = h.bucket.Versions(ctx, h.sidecarKey()); err != nil {
		return nil, h.explain(err)
	}
	return h, nil
}

func (h *History) sidecarKey() string { return h.files.store.SidecarKey(h.files.Name, h.files.Region) }

func (h *History) errorDiagnostics(summary, detail string, next ...any) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Code: "state_versions_unavailable", Stack: h.files.Name, Summary: summary, Detail: detail}}.WithNext(next...)
}

// explain converts an access-denied error into a diag.Diagnostics error, which names the permissions to grant and is not retried. It
// returns any other error unchanged.
func (h *History) explain(err error) error {
	denied, ok := errors.AsType[*objectstore.DeniedError](err)
	if !ok {
		return err
	}
	return h.errorDiagnostics("the versions of the state can't be read", denied.Action+" is denied on the state bucket",
		"With --direct, allow s3:ListBucketVersions and s3:GetObjectVersion for your role. A control plane gets them from ", diag.Slipway("bootstrap"), ".")
}

// Load reads the state version States[i]. It also finds the entry that describes this version (a state.Generation) in the versions of the
// sidecar, the state's metadata file. A state version that has just expired is reported as Unreadable.
//
// If somebody restored the state by copying an old version, the matching entry was written for that old version. Load therefore also
// searches sidecar versions that are older than the state. It reads at most further of them.
func (h *History) Load(ctx context.Context, i, further int) (Snapshot, error) {
	var snap Snapshot
	version := h.States[i]
	if version.Deleted {
		return snap, nil
	}
	body, err := h.bucket.GetVersion(ctx, h.files.StateKey(), version.ID)
	if errors.Is(err, objectstore.ErrNotFound) {
		return Snapshot{Unreadable: errors.New("it has expired")}, nil
	}
	if err != nil {
		return snap, h.explain(err)
	}
	rec, err := state.Decode(body)
	if err != nil {
		snap.Unreadable = err
		return snap, nil
	}
	// As in state.Store.Load, the stack's name and region come from the object's key, not from its content.
	rec.StackName, rec.Region = h.files.Name, partition.Region(h.files.Region)
	snap.Record = rec
	digest, err := state.Digest(rec)
	if err != nil {
		return snap, err
	}
	var replaced time.Time
	if i > 0 {
		replaced = h.States[i-1].LastModified
	}
	// The sidecar is written before the state, and again when a deploy changes only parameters. Several versions of the sidecar may
	// therefore describe this state. Use the newest of them.
	reached := false
	for _, v := range h.sidecars {
		if !replaced.IsZero() && v.LastModified.After(replaced) {
			continue
		}
		sidecar, err := h.sidecar(ctx, v)
		if err != nil {
			return snap, err
		}
		if gen := sidecar.For(digest); gen != nil {
			snap.Generation = gen
			snap.Sidecar = sidecar
			break
		}
		if !reached && !v.LastModified.After(version.LastModified) {
			reached = true
			snap.Sidecar = sidecar
		}
		if v.LastModified.Before(version.LastModified) {
			if further--; further < 0 {
				break
			}
		}
	}
	return snap, nil
}

// sidecar reads one S3 version of the state's metadata file. It returns nil if that version is deleted, expired or unreadable.
func (h *History) sidecar(ctx context.Context, v objectstore.Version) (*state.Sidecar, error) {
	if sidecar, cached := h.read[v.ID]; cached || v.Deleted {
		return sidecar, nil
	}
	body, err := h.bucket.GetVersion(ctx, h.sidecarKey(), v.ID)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, h.explain(err)
	}
	h.read[v.ID], _ = state.DecodeSidecar(body, h.files.Name)
	return h.read[v.ID], nil
}

// OtherAccount returns the account of a state version if it differs from the stack's account. The version must be readable. The accounts
// can differ because releases up to 0.2.0 stored the stacks of all accounts under the same keys. The last argument is the account to assume
// if the state does not record one (see Locate).
func (h *History) OtherAccount(ctx context.Context, snap Snapshot, assumed string) (string, error) {
	sidecar := snap.Sidecar
	if snap.Generation != nil {
		sidecar = &state.Sidecar{Next: *snap.Generation}
	}
	return h.files.Occupant(ctx, snap.Record, sidecar, assumed)
}
