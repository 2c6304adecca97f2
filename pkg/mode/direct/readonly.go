package direct

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/overlay"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file has the parts that Options.ReadOnly replaces. The engine is the same, and writes as it always does.

// errReadOnly refuses a run whose results would be lost when the process ends.
var errReadOnly = errors.New("a read-only Plane only computes transient plans that recover no run")

func onlyPlans(sub run.Submission) bool {
	return sub.Command == runlog.CommandPlan && sub.Transient && sub.ReadOnly && !sub.Detach
}

// withWritesInMemory returns a view of the state bucket that sends no write.
func (p *Plane) withWritesInMemory(ctx context.Context, bucket *statebucket.Store) *statebucket.Store {
	objects := &overlay.Store{Base: bucket, Clock: clock.Real{}, Private: p.isPrivate}
	return statebucket.NewStore(ctx, func(ctx context.Context) (objectstore.Store, statebucket.Found, error) {
		found, err := bucket.Found(ctx)
		return objects, found, err
	})
}

// isPrivate reports whether a plan needs only its own objects of a key or prefix. A role for diffs may not read those of other runs.
func (p *Plane) isPrivate(key string) bool {
	if strings.HasPrefix(key, layout.RunFolder.Prefix()) || layout.Template.Matches(key) {
		return true
	}
	runID, _ := p.transient.Load().(string)
	return runID != "" && strings.Contains(key, runID)
}

// readOnlyMacros expands macros if the role may do so, and otherwise reports the stack as not checked.
type readOnlyMacros struct {
	run.Macros
	// unstarted has the names of the transient stacks that were never created.
	unstarted sync.Map
}

// Start implements run.Macros.
func (m *readOnlyMacros) Start(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error) {
	// A template that is too large for the request may fit without its indentation, and then needs no upload.
	var compact bytes.Buffer
	if len(req.Body) > macro.MaxInline && json.Compact(&compact, req.Body) == nil {
		req.Body = compact.Bytes()
	}
	progress, err := m.Macros.Start(ctx, req, h)
	err = uncheckedIfDenied(err)
	if err != nil && diag.From(err)[0].Code == codes.NotChecked {
		m.unstarted.Store(h.StackName, true)
	}
	return progress, err
}

// Poll implements run.Macros.
func (m *readOnlyMacros) Poll(ctx context.Context, req macro.Request, h macro.Handle) (macro.Progress, error) {
	progress, err := m.Macros.Poll(ctx, req, h)
	return progress, uncheckedIfDenied(err)
}

// Discard implements run.Macros.
func (m *readOnlyMacros) Discard(ctx context.Context, h macro.Handle) error {
	if _, unstarted := m.unstarted.Load(h.StackName); unstarted {
		return nil
	}
	return m.Macros.Discard(ctx, h)
}

func uncheckedIfDenied(err error) error {
	if !awscall.Denied(err) {
		return err
	}
	d := diag.From(err)[0]
	d.Code = codes.NotChecked
	d.Summary = "the role may not run its macros"
	return diag.Diagnostics{d}
}

// storedTemplates provides the URLs of the templates that are too large for a request to expand their macros. It uploads such a template
// if the role may do so, as a deploy would. That is the only write of a read-only Plane.
type storedTemplates struct {
	templates
	bucket objectstore.Store
}

// URL implements macro.Templates.
func (t storedTemplates) URL(ctx context.Context, key string) (string, error) {
	_, err := t.bucket.Get(ctx, key) // A denied Head has no error code.
	if errors.Is(err, objectstore.ErrNotFound) {
		err = t.upload(ctx, key)
	}
	switch {
	case awscall.Denied(err):
		return "", diag.Diagnostics{{
			Severity: diag.Error, Code: codes.NotChecked, Summary: "its template has macros, and is too large to expand without an upload",
			Detail: fmt.Sprintf("CloudFormation reads a template of more than %d bytes only from a bucket", macro.MaxInline),
			Next:   "Allow the role s3:GetObject and s3:PutObject on " + layout.Template.Prefix() + "* in the state bucket.",
		}}
	case err != nil:
		return "", fmt.Errorf("storing %s: %w", key, err)
	}
	return t.templates.URL(ctx, key)
}

// upload copies a template from memory to the bucket. Its key is its digest, so an existing object has the same content.
func (t storedTemplates) upload(ctx context.Context, key string) error {
	if err := t.plane.writeBehind.Flush(ctx); err != nil {
		return err
	}
	template, err := t.plane.bucket.Get(ctx, key)
	if err != nil {
		return err
	}
	_, err = t.bucket.Put(ctx, key, template.Body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		return nil
	}
	return err
}
