package ending

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// keepsVersions reports whether a deploy's run is one that can make a version.
func keepsVersions(h runlog.Header) bool {
	return h.Provenance != nil && !h.Provenance.Cleanup && !h.Provenance.Preview
}

// startVersion begins to store the file of the version that a successful deploy makes, beside its last save. wait notes the result in the
// header. A failure is only a warning, because the stack is deployed.
func (c *closing) startVersion(ctx context.Context) (wait func()) {
	h := *c.header
	if !keepsVersions(h) {
		return func() {}
	}

	// The last steps go on changing the originals.
	saved := workingstate.CopyRecord(c.ws.Record, h.Stack)
	file := c.file

	// The cleanup that carries out pending deletions makes no version of its own.
	changed := h.Footprint.Operated || h.Counts.Changes() || h.Footprint.FoundETag == "" || len(file.Pending) > 0
	made := runlog.NewVersion{Made: changed, Unchanged: !changed}
	var failure error
	stored := make(chan struct{})
	go func() {
		defer close(stored)
		if !changed {
			record, err := c.records().Record(ctx, h.Stack)
			made.Made = err == nil && record.NeedsVersion(h.Footprint.FoundETag)
		}
		if made.Made {
			failure = c.storeVersion(ctx, h, c.req, file, saved, &made)
		}
	}()

	return func() {
		<-stored
		if made.Made {
			noteVersion(c.header, made, failure)
		}
	}
}

// VersionOfIdle stores a version for a run that Idle has ended, if the stack's record needs one. record may be nil.
func (c Closer) VersionOfIdle(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, record *deployed.Record) {
	if !keepsVersions(*h) || !record.NeedsVersion(h.Footprint.FoundETag) {
		return
	}

	saved, etag, err := c.States.Of(h.State()).Load(ctx)
	if err == nil && etag != h.StateETag {
		return // Another run has changed the stack, and makes its own version.
	}

	made := runlog.NewVersion{Made: true, Unchanged: true}
	if err == nil {
		err = c.storeVersion(ctx, *h, req, file, saved, &made)
	}
	noteVersion(h, made, err)
}

func (c Closer) records() deployed.Store { return deployed.Store{States: c.States} }

// storeVersion stores the file of a version, given the stack's state, and describes it in made. It may change saved.
func (c Closer) storeVersion(ctx context.Context, h runlog.Header, req request.Request, file planner.File, saved *state.Record, made *runlog.NewVersion) error {
	reading := parallel.Start(func() (*template.Template, error) { return runstore.Template(ctx, c.Objects, file.TemplateKey) })
	nested, nestedErr := workingstate.LoadNested(ctx, c.States, h.State(), saved)
	t, err := reading.Result()
	if err := cmp.Or(err, nestedErr); err != nil {
		return err
	}
	if t == nil { // The read's goroutine was ended before it could return.
		return errors.New("the template was not read")
	}

	// The state may still have removed resources, whose deletion is deferred or postponed.
	made.Surplus = len(file.KeptExports) > 0
	for id := range saved.Resources {
		if t.Resources[id] == nil || !t.Live(id, file.Facts.Conditions) {
			made.Surplus = true
			delete(saved.Resources, id)
			removed := state.NestedStackName(h.Stack.Name, id)
			maps.DeleteFunc(nested, func(name string, _ *workingstate.State) bool { return strings.HasPrefix(name+"~", removed+"~") })
		}
	}

	gen := file.Generation()
	f := revert.NewFile(req, gen)
	if file.Assets != nil { // The request of an earlier release does not say what refers to an asset.
		f.KeepAssets(assetname.Union(slices.Collect(maps.Values(file.Assets))...))
	}

	f.Add(h.Stack.Name, saved, &gen)
	for name, ws := range nested {
		f.Add(name, ws.Persisted, ws.Generation)
	}
	made.Content, err = revert.Store{Records: c.records(), Vault: c.Sealing.Vault}.Put(ctx, h.Stack, h.Root, f)
	return err
}

func noteVersion(h *runlog.Header, made runlog.NewVersion, failure error) {
	h.Footprint.Version = made
	if failure != nil {
		h.Diagnostics = append(h.Diagnostics, deployed.NotStored(h.Stack, failure))
	}
}
