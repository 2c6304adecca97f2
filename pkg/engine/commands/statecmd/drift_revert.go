package statecmd

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// revert is an update that reverts drift. It is saved before it is sent, so a repeated turn sends the same request with the same client
// token. The state stays correct whatever the outcome: what an interrupted run has not reverted is still drift.
type revert struct {
	// Stack and Finding are the indexes of the finding in the report.
	Stack   int              `json:"stack"`
	Finding int              `json:"finding"`
	Update  drift.Update     `json:"update"`
	Handle  *provider.Handle `json:"handle,omitempty"`
	// SealedPrevious has Update.Previous, encrypted, if that has live text which may be a secret.
	SealedPrevious []byte `json:"sealedPrevious,omitempty"`
	// Failures counts the failed attempts. Sent is true once an attempt has succeeded, and Looks counts the reads since then.
	Failures int  `json:"failures,omitempty"`
	Sent     bool `json:"sent,omitempty"`
	Looks    int  `json:"looks,omitempty"`
}

// sealPrevious encrypts the live values of a revert if a report would mask any that the state lacks.
func (c *driftCheck) sealPrevious(ctx context.Context, r *revert, typeName string) (err error) {
	for name, live := range r.Update.Previous {
		if _, masked := drift.MaskText(typeName, name, live, resourcetype.FreeText); !masked || reflect.DeepEqual(live, r.Update.Desired[name]) {
			continue
		}
		if r.SealedPrevious, err = c.Seal(ctx, r.Update.Previous); err == nil {
			r.Update.Previous = nil
		}
		return err
	}
	return nil
}

// revertAll advances the queued reverts by one step each. At most driftConcurrency of them are in progress at a time.
func (c *driftCheck) revertAll(ctx context.Context) error {
	if len(c.Reverts) == 0 {
		return nil
	}
	whole := c.driftProgress.Report
	if err := c.conceal(ctx); err != nil {
		return err
	}
	if err := c.Checkpoint(ctx); err != nil {
		return err
	}
	c.driftProgress.Report = whole

	var left []*revert
	var waits []time.Duration
	all := map[*task.Stack]map[string]drift.Subject{}
	for _, r := range c.Reverts {
		if len(left) >= driftConcurrency || c.outOfTime() {
			left = append(left, r)
			continue
		}
		of := &c.driftProgress.Report.Stacks[r.Stack]
		st, err := c.Stack(ctx, addrs.StackRef{Account: of.Account, Region: of.Region, Name: of.Stack})
		if err != nil {
			return err
		}
		if all[st] == nil {
			subjects, notes := c.subjectsOf(ctx, st)
			all[st] = subjects
			c.Note(notes...)
		}
		f := &of.Resources[r.Finding]
		if wait := c.step(ctx, st, r, f, all[st][f.LogicalID]); wait > 0 {
			left = append(left, r)
			waits = append(waits, wait)
		}
	}
	c.Reverts = left
	if len(left) > 0 {
		c.Again(slices.Min(append(waits, time.Minute)))
	}
	return ctx.Err()
}

// step advances a revert. It returns the time to wait before the next step, or 0 if the revert has ended.
func (c *driftCheck) step(ctx context.Context, st *task.Stack, r *revert, f *tasks.Finding, subject drift.Subject) time.Duration {
	const next = "Change it by hand or by a deploy, or keep it with --accept."
	if !r.Sent {
		progress, err := c.send(ctx, st, r, f.LogicalID, subject.Resource)
		if err != nil {
			if r.Failures++; provider.Retryable(err) && r.Failures < maxAttempts {
				if !provider.IsUndecided(err) {
					r.Handle = nil
				}
				return time.Second << r.Failures
			}
			c.skip(st, *f, "it could not be reverted", err.Error(), next)
			return 0
		}
		if r.Handle, r.Sent = progress.Handle, progress.Done; !r.Sent {
			return max(progress.RetryAfter, time.Second)
		}
		updated := *subject.Resource
		updated.PhysicalID = cmp.Or(progress.PhysicalID, updated.PhysicalID)
		drift.RecordCode(&updated, progress.WrittenCode)
		if len(progress.Attributes) > 0 {
			updated.Attributes = collections.Merge(subject.Attributes)
			maps.Copy(updated.Attributes, progress.Attributes)
			updated.Attributes = workingstate.AttributesAfterWrite(&updated)
		}
		if !reflect.DeepEqual(&updated, subject.Resource) { // Leaving the state unchanged keeps saved plans valid.
			subject.Resource = &updated
			st.Working.Record.Resources[f.LogicalID] = &updated
			st.Working.Changed = true
		}
	}
	now := c.observerOf(st).Observe(st.Context(ctx), f.LogicalID, subject, nil)
	switch r.Looks++; {
	case now.Status == "":
		f.Status = tasks.Reverted
		c.reverted = append(c.reverted, inSync(st, f.LogicalID))
		st.Emit(findingEvent(runlog.OpDone, *f, "revert"))
	case r.Looks < maxAttempts: // Reads are eventually consistent.
		return time.Duration(r.Looks) * time.Second
	default:
		c.skip(st, *f, "it is "+now.Status+" after its update", cmp.Or(now.Reason, strings.Join(drift.Properties(now.Differences), ", ")), next)
	}
	return 0
}

// send starts the update or polls it. The update's secrets are in plaintext only inside this function.
func (c *driftCheck) send(ctx context.Context, st *task.Stack, r *revert, id string, recorded *state.Resource) (provider.Progress, error) {
	p, req, err := st.Observer().Call(id, recorded, schemacache.Unhandled(st.Schemas[recorded.ResourceType], recorded.Properties))
	if err != nil {
		return provider.Progress{}, err
	}
	ctx = st.Context(ctx)
	redactor := st.Redactor(ctx, recorded)
	reading := req
	live := sync.OnceValues(func() (map[string]any, error) {
		found, err := p.Read(ctx, reading)
		return found.Properties, err
	})
	if req.Properties, err = redactor.Reveal(r.Update.Desired, live); err != nil {
		return provider.Progress{}, redactor.Failure(err)
	}
	req.Reverting = true
	req.Previous = maps.Clone(r.Update.Previous)
	if len(r.SealedPrevious) > 0 {
		if err := c.Unseal(ctx, r.SealedPrevious, &req.Previous); err != nil {
			return provider.Progress{}, err
		}
	}
	for name, value := range req.Previous {
		if reflect.DeepEqual(value, r.Update.Desired[name]) {
			req.Previous[name] = req.Properties[name]
		}
	}
	req.Properties = req.Schema().Typed(req.Properties)
	req.Previous = req.Schema().Typed(req.Previous)
	req.Attempt, req.Operation = r.Failures+1, c.Token(st.Name, st.Region, id)
	req.Token, req.WantAttributes = c.Token(req.Operation, strconv.Itoa(req.Attempt)), slices.Sorted(maps.Keys(recorded.Attributes))
	var progress provider.Progress
	if r.Handle == nil {
		progress, err = p.Update(ctx, req)
	} else {
		progress, err = p.Poll(ctx, req, *r.Handle)
	}
	progress.Attributes = redactor.Attributes(progress.Attributes)
	progress.Observed = nil
	progress.Effective = nil
	return progress, redactor.Failure(err)
}
