package stackview

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// searchedDirectRuns is how many of the newest runs of --direct are searched for a stack's history.
const searchedDirectRuns = 500

// DirectRun is a finished run of --direct. Such a run is logged in the state bucket, which the callers of a control plane can't read.
//
// Its summary shows no more than the audit trail, which every caller may search. Its events and operations need Rights.Names. Its physical
// IDs and the texts of its errors need Rights.Values, because --direct does not mask the values that an error quotes.
type DirectRun struct {
	Header runlog.Header  `json:"header"`
	Events []runlog.Event `json:"events,omitempty"`
	Ops    []runlog.Op    `json:"ops,omitempty"`
}

// directRuns returns the summaries of the runs that a query names or whose stacks it names, and those of their deployments.
func (r Reader) directRuns(ctx context.Context, q Query) ([]DirectRun, error) {
	found, err := r.directHeaders(ctx, q.Runs)
	if err != nil {
		return nil, err
	}
	for _, stack := range q.Stacks {
		listed, err := r.DirectLog.ListRuns(ctx, runlog.Filter{Stack: stack, Limit: searchedDirectRuns})
		if err != nil {
			return nil, fmt.Errorf("reading the log of --direct: %w", err)
		}
		found = append(found, slices.DeleteFunc(listed, func(h runlog.Header) bool {
			return h.Result == "" || slices.Contains(tasks.ReadingCommands, h.Command)
		})...)
	}
	return r.describeDirect(ctx, found)
}

// directDetails returns runs with their events and operations, and with the other runs of their deployments if family is true.
func (r Reader) directDetails(ctx context.Context, runIDs []string, family bool) ([]DirectRun, error) {
	found, err := r.directHeaders(ctx, runIDs)
	if err == nil && family && len(found) == 1 {
		found, err = r.DirectLog.ListRuns(ctx, runlog.Filter{Root: found[0].Root})
	}
	if err != nil {
		return nil, fmt.Errorf("reading the log of --direct: %w", err)
	}
	runs, err := r.describeDirect(ctx, found)
	if err != nil {
		return nil, err
	}
	errs := make([]error, len(runs))
	each(len(runs), func(i int) { errs[i] = r.addDetails(ctx, &runs[i]) })
	return runs, errors.Join(errs...)
}

// directHeaders reads the headers of those runs that --direct has finished.
func (r Reader) directHeaders(ctx context.Context, runIDs []string) ([]runlog.Header, error) {
	found := make([]runlog.Header, len(runIDs))
	errs := make([]error, len(runIDs))
	each(len(runIDs), func(i int) {
		if !plainName().MatchString(runIDs[i]) {
			return
		}
		h, err := r.DirectLog.Header(ctx, runIDs[i])
		if err != nil && !errors.Is(err, runlog.ErrNotFound) && !format.IsRefused(err) {
			errs[i] = fmt.Errorf("reading the header of run %s: %w", runIDs[i], err)
		}
		found[i] = h
	})
	return slices.DeleteFunc(found, func(h runlog.Header) bool { return h.Result == "" }), errors.Join(errs...)
}

// describeDirect adds the deployments of some runs, and reduces all headers to what the caller may see.
func (r Reader) describeDirect(ctx context.Context, headers []runlog.Header) ([]DirectRun, error) {
	seen := map[string]bool{}
	for _, h := range headers {
		seen[h.RunID] = true
	}
	var rootIDs []string
	for _, h := range headers {
		if !seen[h.Root] {
			seen[h.Root] = true
			rootIDs = append(rootIDs, h.Root)
		}
	}
	roots, err := r.directHeaders(ctx, rootIDs)
	var runs []DirectRun
	for _, h := range slices.Concat(headers, roots) {
		h.Status = runlog.StatusClosed // Its result is final.
		if !r.rightsOfRun(h).Values {
			h.Diagnostics = nil
			h.Recreated = nil
			h.Writes = runlog.Header{}.Writes
			h.Failure = withoutDetail(h.Failure)
		}
		runs = append(runs, DirectRun{Header: h})
	}
	return runs, err
}

// rightsOfRun returns the rights that the caller has for every stack of a run.
func (r Reader) rightsOfRun(h runlog.Header) Rights {
	if h.Stack.Name != "" {
		return r.rights(h.Stack)
	}
	if h.Audit == nil || len(h.Audit.Stacks) == 0 {
		return Rights{}
	}
	all := Rights{Names: true, Values: true}
	for _, s := range h.Audit.Stacks {
		rights := r.rights(s.StackRef)
		all.Names = all.Names && rights.Names
		all.Values = all.Values && rights.Values
	}
	return all
}

func (r Reader) addDetails(ctx context.Context, run *DirectRun) error {
	rights := r.rightsOfRun(run.Header)
	events, err := r.DirectLog.Events(ctx, run.Header.RunID, "")
	if err != nil {
		return fmt.Errorf("reading the events of run %s: %w", run.Header.RunID, err)
	}
	for _, e := range events {
		of := rights
		if e.Stack != "" { // The event of a deployment may be about one of its stacks.
			of = r.rights(addrs.StackRef{Account: e.Account, Region: e.Region, Name: state.OutermostStack(e.Stack)})
		}
		if !of.Values {
			e.Message = ""
			e.Advised = nil
			e.PhysicalID = ""
			e.Requests = nil
			e.Error = withoutMessage(e.Error)
			e.Failure = withoutDetail(e.Failure)
		}
		if of.Names {
			run.Events = append(run.Events, e)
		}
	}
	if !rights.Names {
		return nil
	}
	ops, err := r.DirectLog.Ops(ctx, run.Header.RunID)
	if err != nil {
		return fmt.Errorf("reading the operations of run %s: %w", run.Header.RunID, err)
	}
	for _, op := range ops {
		// The rest of an operation has its resource's properties.
		shown := runlog.Op{
			OpID: op.OpID, Kind: op.Kind, Action: op.Action, LogicalID: op.LogicalID, Type: op.Type, Status: op.Status, Attempt: op.Attempt,
			ChildRun: op.ChildRun, StartedAt: op.StartedAt, FinishedAt: op.FinishedAt, Error: withoutMessage(op.Error),
		}
		if rights.Values {
			shown.PhysicalID = op.PhysicalID
			shown.SetReason(op.Advised.Of(op.Reason))
			shown.Error = op.Error
		}
		run.Ops = append(run.Ops, shown)
	}
	return nil
}

func withoutMessage(e *runlog.OpError) *runlog.OpError {
	if e == nil {
		return nil
	}
	return &runlog.OpError{Kind: e.Kind, Code: e.Code, Call: e.Call, Message: "the message needs the command state-pull in your admission rule"}
}

func withoutDetail(f *runlog.Failure) *runlog.Failure {
	if f == nil {
		return nil
	}
	return &runlog.Failure{Code: f.Code, Summary: f.Summary, LogicalID: f.LogicalID}
}
