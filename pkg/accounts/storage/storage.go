// Package storage creates and configures the state bucket, response buckets, asset buckets and image repositories for the bootstrap and onboard commands.
//
// The package reads the current configuration before it writes. A Plan lists the settings that a resource lacks, and nothing changes until
// the plan is applied. An existing resource may be shared with other tools, so the caller must get the user's consent before changing it.
package storage

import (
	"context"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
)

// Change describes a missing setting of a bucket or an image repository, and how to add it.
type Change struct {
	// Problem says what is wrong without the change.
	Problem string
	// Action says what the change does, as in "turn on versioning".
	Action string
	// write applies the change. It is nil if the user has to make the change manually.
	write func(context.Context) error
}

// setting is a function that reads one setting of a bucket or repository. It returns the required change, or nil if none is needed.
type setting func(context.Context) (*Change, error)

// Plan lists the changes that a bucket or a repository needs.
type Plan struct {
	// Resource is the type and name of the resource, such as "bucket my-assets".
	Resource string
	// New is true if the resource does not exist. Apply then creates the resource with all settings, and Changes is empty.
	New bool
	// Unknown is true if New is only an assumption, because the caller lacks permission to check whether the resource exists.
	Unknown bool
	// Changes lists the changes that Apply makes to an existing resource. Manual lists the changes that the user has to make.
	Changes, Manual []Change

	create   func(context.Context) error
	settings []setting
	// finish, if set, is the last step of Apply.
	finish func(context.Context) error
	// transient, if set, selects the errors after which a step is repeated. clock times the pauses.
	transient func(error) bool
	clock     clock.Clock
}

// stepRetries repeats a step. The pauses add up to about a minute.
var stepRetries = backoff.Policy{First: time.Second, Attempts: 7}

// read reads each setting of an existing resource, and lists the changes that it needs in p.Changes or p.Manual. Settings that need no
// change are removed from p.settings.
func (p *Plan) read(ctx context.Context) error {
	if p.New {
		return nil
	}

	changes, err := parallel.Map(p.settings, func(read setting) (*Change, error) { return read(ctx) })
	if err != nil {
		return fmt.Errorf("reading the settings of %s: %w", p.Resource, err)
	}

	var needed []setting
	for i, change := range changes {
		switch {
		case change == nil:
		case change.write == nil:
			p.Manual = append(p.Manual, *change)
		default:
			p.Changes = append(p.Changes, *change)
			needed = append(needed, p.settings[i])
		}
	}
	p.settings = needed
	return nil
}

// Apply creates the resource, or makes the listed changes. It returns a warning for each change that AWS has denied.
//
// S3 can only overwrite a whole bucket policy or lifecycle configuration, and has no conditional write for them. Apply therefore reads
// each setting again, to preserve any edit made while the user was reviewing the plan.
func (p *Plan) Apply(ctx context.Context) (warnings diag.Diagnostics, err error) {
	if p.New {
		if err := p.retry(ctx, p.create); err != nil {
			return nil, fmt.Errorf("creating %s: %w", p.Resource, err)
		}
	}
	for i := range p.settings {
		err := p.retry(ctx, func(ctx context.Context) error {
			more, err := p.applySetting(ctx, i)
			warnings = append(warnings, more...)
			return err
		})
		if err != nil {
			return warnings, err
		}
	}
	if p.finish != nil {
		if err := p.retry(ctx, p.finish); err != nil {
			return warnings, fmt.Errorf("setting up %s: %w", p.Resource, err)
		}
	}
	return warnings, nil
}

// applySetting reads the setting with index i, and changes it if that is needed.
func (p *Plan) applySetting(ctx context.Context, i int) (warnings diag.Diagnostics, err error) {
	change, err := p.settings[i](ctx)
	switch {
	case err != nil:
		return nil, fmt.Errorf("reading the settings of %s: %w", p.Resource, err)
	case change == nil:
		return nil, nil
	case !p.New && change.Action != p.Changes[i].Action:
		return nil, fmt.Errorf("somebody else has changed %s meanwhile; repeat the command", p.Resource)
	case change.write == nil:
		return diag.Diagnostics{p.ManualWarning(*change)}, nil
	}
	switch err := change.write(ctx); {
	case awscall.Denied(err):
		warning := p.ManualWarning(*change)
		warning.Detail = err.Error()
		return diag.Diagnostics{warning}, nil
	case err != nil:
		return nil, fmt.Errorf("setting up %s: could not %s: %w", p.Resource, change.Action, err)
	}
	return nil, nil
}

// retry repeats a step while its error is transient, for about a minute.
func (p *Plan) retry(ctx context.Context, step func(context.Context) error) error {
	var err error
	transient := false
	interrupted := stepRetries.Poll(ctx, p.clock, func() bool {
		err = step(ctx)
		transient = p.transient != nil && p.transient(err)
		return !transient
	})
	switch {
	case interrupted != nil:
		return interrupted
	case transient:
		return fmt.Errorf("%w; repeat the command in a few minutes", err)
	}
	return err
}

// Warning returns a warning about a change that was not made. The argument next tells the user what to do about it.
func (p *Plan) Warning(c Change, next string) diag.Diagnostic {
	return diag.Diagnostic{Severity: diag.Warning, Code: "storage_setting", Summary: p.Resource + ": " + c.Problem, Next: next}
}

// ManualWarning reports a change that Slipway can't make.
func (p *Plan) ManualWarning(c Change) diag.Diagnostic {
	return p.Warning(c, "Ask an administrator to "+c.Action+".")
}

// unreadable handles an error from reading a setting. If access was denied, it returns a Change that asks the user to allow the IAM
// action. It returns any other error unchanged.
func unreadable(what, action string, err error) (*Change, error) {
	if !awscall.Denied(err) {
		return nil, err
	}
	return &Change{Problem: what + " can't be read", Action: "allow " + action}, nil
}
