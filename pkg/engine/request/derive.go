package request

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ForStack returns the request for the run of one stack of a deployment. It omits the fields that concern only the deployment.
func (r Request) ForStack(runID, root string, s Stack) Request {
	r.RunID = runID
	r.Root = root
	r.Stacks = []Stack{s}
	if s.Part.Pruned {
		r.Command = runlog.CommandDestroy
	}
	r.Provenance = r.provenanceOf(s)

	r.App = nil
	r.FirstStack = addrs.StackRef{}
	r.OfRollout = OfRollout{}
	r.Assets = nil
	r.Links = nil
	r.Moves = Moves{}
	r.Skipped = nil
	r.Notes = nil
	r.CreatedBefore = nil
	r.After = ""
	r.Audit = nil
	return r
}

// provenanceOf returns where a stack of a deployment comes from.
func (r Request) provenanceOf(s Stack) *runlog.Provenance {
	audit := cmp.Or(r.Audit, &runlog.Audit{})
	p := &runlog.Provenance{
		Commit: audit.Commit, Subject: audit.Subject, SourceURL: audit.SourceURL,
		Rollout: audit.Rollout, Version: r.OfRollout.Version, Environment: r.OfRollout.Environment, Revert: audit.Revert != nil,
		Stage: s.Stage, Path: s.DisplayName, App: r.FirstStack, Preview: r.Options.Group.Preview, Pruned: s.Part.Pruned,
	}
	if r.Watch {
		p.Watch = fmt.Sprintf("%.8x", sha256.Sum256([]byte(cmp.Or(r.Holder, r.Caller))))
	}

	switch {
	case s.Return != nil:
		p.Commit = s.Return.Commit
		p.Subject = s.Return.Subject
		p.SourceURL = s.Return.SourceURL
		p.Version = s.Return.Rollout
		p.Reversal = &s.Return.Reversal
	case p.Revert: // Release 0.12.0 has stored the request.
		p.SourceURL = r.OfRollout.SourceURL
	}
	return p
}

// ForCleanup returns the request for the cleanup that a stack's run defers. again lists the nested stacks that have a cleanup too. moved is
// true if the deployment moves the stack's state. The cleanup waits for that, and so uses the new address.
func (r Request) ForCleanup(runID string, again []string, moved bool) Request {
	s := r.Stacks[0]
	s.Unchanged = false
	s.Displaces = ""
	s.AccountPrefix = s.AccountPrefix || moved

	r = r.continuedAs(runID)
	r.Stacks = []Stack{s}
	r.Cleanup = true
	r.Provenance = &runlog.Provenance{Cleanup: true}
	r.DeferCleanup = false
	r.Again = again
	r.Forecast = r.Forecast.ForCleanup()
	return r.Versioned()
}

// ForNested returns the request for the run of a nested stack, given that of its parent's run. The parent then sets the command and the
// stack.
func (r Request) ForNested(runID string) Request {
	child := r.continuedAs(runID)
	child.Root = r.VaultRun()
	child.Assets = nil
	child.After = ""
	child.Provenance = nil
	child.Options.Orphans = nil // They name resources of the outermost stack.

	if r.Width > 0 { // The nested stacks may all run at once.
		child.Width = max(r.Width/max(len(r.Stacks[0].Nested), 1), 1)
	}
	return child
}

// continuedAs returns the request for a run that does a part of a stack's run. That run may start from state which the deployment has
// changed, so the plan that was shown only limits it. RecreateVia applies only to the stack's own run.
func (r Request) continuedAs(runID string) Request {
	r.RunID = runID
	r.ShownIn = cmp.Or(r.PlanRun, r.ShownIn)
	r.PlanRun = ""
	r.Options.RecreateVia = nil
	return r
}

// Child returns a nested stack with the fields that it inherits from its parent, s. logicalID is its resource in the parent.
func (s Stack) Child(ref addrs.StackRef, logicalID string) Stack {
	child := Stack{StackRef: ref, DisplayName: s.DisplayName + "/" + logicalID, AccountPrefix: s.AccountPrefix, Role: s.Role}
	child.Approval = s.Approval
	child.Constructs = s.Constructs.In(logicalID)
	return child
}
