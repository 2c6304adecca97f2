package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// An update sends the current values of its dynamic references. This file reads those of plain SSM parameters, so that the plan shows and
// judges them, and pins them for the run.

const (
	// concurrentSSMReads is how many parameters the plan of a stack reads at once.
	concurrentSSMReads = 8
	// ssmRefPrefix begins the reference of an unknown value that the deployment writes to the SSM parameter whose name follows.
	ssmRefPrefix = "ssm:"
)

// ssmRead is the result of reading one dynamic reference. A SecureString is not plain, and has neither a value nor an error.
type ssmRead struct {
	value string
	plain bool
	err   error
	// forCreate is true if only new resources have the reference.
	forCreate bool
}

// ssmReader is a resource that changes, with its redacted properties.
type ssmReader struct {
	properties map[string]any
	isNew      bool
}

// computeWithSSMValues is Compute with the values of the references in the resources that change. A value may change an attribute, and so
// lead to further updates.
func (c *comparison) computeWithSSMValues(ctx context.Context) (diag.Diagnostics, error) {
	c.in.SSMValues = map[string]map[string]any{}
	late := map[string]bool{}
	for {
		var diags diag.Diagnostics
		c.result, diags = c.Compute(ctx, c.stack.StackRef, c.in)
		c.addLateReaders(late)
		readers := c.newSSMReaders()
		if len(readers) == 0 {
			return diags, nil
		}

		own := writes(c.places, c.working.Persisted, c.result)
		if err := c.readSSM(ctx, readers, own); err != nil {
			return nil, err
		}
		for id, reader := range readers {
			c.in.SSMValues[id] = c.ssmValuesOf(id, reader.properties, own, late[id])
		}
	}
}

// addLateReaders adds to late the creates that wait for a possible writer of their parameters. It drops the values that an earlier round
// has given them, when that writer was still unchanged.
func (c *comparison) addLateReaders(late map[string]bool) {
	followsWriter := c.writersFollowed()
	for _, change := range c.result.Changes {
		if id := change.LogicalID; change.Action == diff.ActionCreate && !late[id] && followsWriter(id) {
			late[id] = true
			delete(c.in.SSMValues, id)
		}
	}
}

// newSSMReaders returns the created, updated and replaced resources that have or had a reference, and have no values yet.
// A nested stack passes its references on, and its own plan reads them.
func (c *comparison) newSSMReaders() map[string]ssmReader {
	readers := map[string]ssmReader{}
	for _, change := range c.result.Changes {
		id := change.LogicalID
		isNew := change.Action == diff.ActionCreate
		changes := isNew || change.Action == diff.ActionUpdate || change.Action == diff.ActionReplace
		if !changes || resourcetype.IsStack(change.Type) || c.in.SSMValues[id] != nil {
			continue
		}
		properties := redactedIn(c.result, id)
		if len(ssmReferencesIn(properties)) > 0 || (!isNew && len(c.in.Record.Resources[id].Resolved()) > 0) {
			readers[id] = ssmReader{properties: properties, isNew: isNew}
		}
	}
	return readers
}

func ssmReferencesIn(v any) []intrinsic.DynamicReference {
	if !secret.HasReference(v) {
		return nil
	}
	refs, _ := intrinsic.DynamicReferences(v, "") // Malformed references are rejected when they are sent.
	return slices.DeleteFunc(refs, func(ref intrinsic.DynamicReference) bool { return ref.Service != "ssm" })
}

// readSSM reads the parameters of some resources that the deployment does not write. It does not use the run's cache, which would keep a
// value from before an earlier stack has changed it.
func (c *comparison) readSSM(ctx context.Context, readers map[string]ssmReader, own map[string]resolver.Written) error {
	if c.plan.ssmReads == nil {
		if err := c.takeShownSSM(ctx); err != nil {
			return err
		}
	}

	var due []string
	forUpdate := map[string]bool{}
	for _, reader := range readers {
		for _, ref := range ssmReferencesIn(reader.properties) {
			earlier, read := c.plan.ssmReads[ref.Text]
			read = read && (reader.isNew || !earlier.forCreate)
			if _, written := c.earlier.Writes(c.stack, ref, own); !read && (!written || ref.Version != "") {
				due = append(due, ref.Text)
				forUpdate[ref.Text] = forUpdate[ref.Text] || !reader.isNew
			}
		}
	}
	due = collections.SortUnique(due)

	sources := map[bool]*secret.Resolver{true: {Source: c.Sealing.Secrets}, false: {Source: undecryptedParameters{c.Facts.Account}}}
	reads := make([]ssmRead, len(due))
	var reading errgroup.Group
	reading.SetLimit(concurrentSSMReads)
	for i, text := range due {
		reading.Go(func() error {
			resolved, err := sources[forUpdate[text]].Resolve(ctx, secret.Where{Account: c.stack.Account, Region: c.stack.Region}, text)
			value, _ := resolved.Value.(string)
			// A custom resource may still write what the sandbox has made up. A reference within a pinned value would be resolved.
			unfit := (c.facts.Pseudo.Simulated && madeup.HasMissing(value)) || secret.HasReference(value)
			reads[i].err = err
			if err == nil && len(resolved.Secrets) == 0 && !unfit {
				reads[i] = ssmRead{value: value, plain: true}
			}
			return nil
		})
	}
	_ = reading.Wait() // The reads have the errors.

	for i, text := range due {
		reads[i].forCreate = !forUpdate[text]
		c.plan.ssmReads[text] = reads[i]
	}
	c.plan.ssmMayChange = c.earlier.MayWrite(c.req, c.stack) != ""
	return ctx.Err()
}

// undecryptedParameters is a secret.Source that decrypts nothing, so that the plan of a create needs no access to a secret or its key.
type undecryptedParameters struct{ account resolver.Account }

// Parameter returns secret.ErrNotFound for a SecureString too.
func (p undecryptedParameters) Parameter(ctx context.Context, in secret.Where, name, version string) (secret.Parameter, error) {
	value, err := p.account.SSMParameter(ctx, in.Account, in.Region, strings.TrimSuffix(name+":"+version, ":"))
	switch {
	case err == nil:
		return secret.Parameter{Value: value}, nil
	case awscall.Denied(err):
		return secret.Parameter{}, fmt.Errorf("%w (%s)", secret.ErrDenied, awscall.Code(err))
	case awscall.Temporary(err), awscall.Unanswered(err):
		return secret.Parameter{}, fmt.Errorf("%w: %w", secret.ErrUnavailable, err)
	}
	return secret.Parameter{}, secret.ErrNotFound
}

func (undecryptedParameters) SecretString(context.Context, secret.Where, string, string, string) (string, error) {
	return "", secret.ErrNotFound
}

// takeShownSSM begins the reads with the values of the plan that was shown, so that the run sends those. Under an approval, the run reads
// them again, and is refused if one differs.
func (c *comparison) takeShownSSM(ctx context.Context) error {
	c.plan.ssmReads = map[string]ssmRead{}
	planRun := cmp.Or(c.req.PlanRun, c.req.ShownIn)
	if planRun == "" || c.req.Command == runlog.CommandPlan || slices.ContainsFunc(c.req.Stacks, func(s request.Stack) bool { return isApproved(c.req, s) }) {
		return nil
	}

	views, err := c.Cache.Documents.Views(ctx, c.Objects, planRun)
	if err != nil && !runstore.IsAbsent(err) {
		return err
	}
	for text, value := range views.SSMValues[runstore.StackID(c.stack.StackRef)] {
		c.plan.ssmReads[text] = ssmRead{value: value, plain: true}
	}
	return nil
}

// shownSSM returns the values that the stack's run has to send, by dynamic reference. The run reads those of a create again,
// because a custom resource or a nested stack may have written them since.
func (p *Stack) shownSSM() map[string]string {
	values := map[string]string{}
	for text, read := range p.ssmReads {
		if read.plain && !read.forCreate && !p.ssmMayChange {
			values[text] = read.value
		}
	}
	return values
}

// ssmValuesOf returns diff.Input.SSMValues of one resource. A revert has pinned those of its version. If the resource reads its parameters
// late, their current values say nothing, so only a reference to a version is resolved.
func (c *comparison) ssmValuesOf(id string, properties map[string]any, own map[string]resolver.Written, late bool) map[string]any {
	awaited := map[string][]string{}
	found := secrets.PlainReferencesWith(properties, func(at jsonvalue.Path, ref intrinsic.DynamicReference) (string, bool) {
		read := c.plan.ssmReads[ref.Text]
		w, written := c.earlier.Writes(c.stack, ref, own)
		if !written || (ref.Version != "" && read.plain) {
			return read.value, read.plain && (!late || ref.Version != "")
		}
		if !w.Known {
			awaited[at.Key()] = append(awaited[at.Key()], ssmRefPrefix+ref.Name)
		}
		return w.Text, true
	})

	values := map[string]any{}
	for _, at := range found {
		values[at.Text] = at.Value
		if refs := awaited[jsonvalue.Path(at.Path).Key()]; refs != nil {
			values[at.Text] = intrinsic.Unknown{Refs: collections.SortUnique(refs)}
		}
	}
	for text, value := range c.plan.file.Pinned[id] {
		values[text] = value
	}
	return values
}

// pinSSMValues makes the run send the values that the plan has judged. An update that the comparison has not found, such as the revert of
// drift, sends the recorded ones. A create that waits for a possible writer of its parameters reads them when it starts.
func (c *comparison) pinSSMValues(context.Context) error {
	pinned := collections.Merge(c.plan.file.Pinned)
	followsWriter := c.writersFollowed()
	for _, change := range c.result.Changes {
		id := change.LogicalID
		values, judged := c.result.SSMValues[id]
		pins := map[string]string{}
		if was := workingstate.Entry(c.working.Persisted, id); !judged && was != nil && change.Action == diff.ActionUpdate {
			pins = collections.Merge(restore.Pins(was.Resolved()), pinned[id])
		}
		for text, value := range values {
			if known, isKnown := value.(string); isKnown {
				pins[text] = known
			}
		}

		readsLate := change.Action == diff.ActionCreate && len(pins) > 0 && followsWriter(id)
		if len(pins) > 0 && !readsLate && !resourcetype.IsStack(change.Type) {
			pinned[id] = pins
			c.plan.file.Pinned = pinned
		}
	}
	return nil
}

// writersFollowed returns a function that reports whether a resource waits for the change of a custom resource or a nested stack, directly
// or not. Either may write any parameter.
func (c *comparison) writersFollowed() func(id string) bool {
	writers := map[string]bool{}
	for _, change := range c.result.Changes {
		if change.Action != diff.ActionNone && (resourcetype.IsCustom(change.Type) || resourcetype.IsStack(change.Type)) {
			writers[change.LogicalID] = true
		}
	}

	known := map[string]bool{}
	var follows func(id string) bool
	follows = func(id string) bool {
		if _, visited := known[id]; !visited {
			known[id] = slices.ContainsFunc(c.result.Dependencies[id], func(on string) bool { return writers[on] || follows(on) })
		}
		return known[id]
	}
	return follows
}

// warnOfUnreadSSM names the references whose values the plan could not compare.
func (c *comparison) warnOfUnreadSSM() diag.Diagnostics {
	var unread []string
	for text, read := range c.plan.ssmReads {
		mayComeLater := read.forCreate && errors.Is(read.err, secret.ErrNotFound)
		if read.err != nil && !mayComeLater {
			unread = append(unread, text)
		}
	}
	if len(unread) == 0 {
		return nil
	}

	slices.Sort(unread)
	err := c.plan.ssmReads[unread[0]].err
	d := diag.Diagnostic{Severity: diag.Warning, Summary: "the plan does not show the values of " + texts.FirstFew(unread, 3), Detail: err.Error()}
	if errors.Is(err, secret.ErrDenied) {
		d.Next = "Allow ssm:GetParameter to the role that makes the plan."
	}
	return diag.Diagnostics{d}
}
