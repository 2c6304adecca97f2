package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const (
	// initialHeaders is how many of the newest run headers (run summaries) are read for the first response.
	initialHeaders = 100
	// newestPerPoll is how many of the newest run summaries are read each time the page polls, after its first request.
	newestPerPoll = 20
	// The console can find refused deploys only by searching the list of runs. The more stacks there are, the more runs it searches:
	// headersPerStack for each stack, but at least minSearched in total.
	headersPerStack = 4
	minSearched     = 1000
	// stacksPerStep limits the work for one HTTP response. A response loads the last deploy of at most this many
	// stacks.
	stacksPerStep = 500
	// maxCachedHeaders is the maximum number of run summaries in the cache. A cache that grows larger is discarded to free memory.
	maxCachedHeaders = 50_000
	// recentFailure is how long a stack without saved state stays in the list after its run has failed.
	recentFailure = 24 * time.Hour
)

// home builds the list of stacks for the home page. For the first response, it lists the state bucket once and reads the newest runs. Each
// later response loads more details, until the last deploy of every stack is known. After that, only new and
// unfinished runs are read.
type home struct {
	mu sync.Mutex
	*activity
	query   cachedQuery
	listing stackview.Listing
	// limited is true if the admission policy may have hidden stacks from the listing.
	limited bool
	// named has an entry for each stack that appears in recent runs. The value is true once the console has asked the backend whether the
	// caller may see that stack (in a stackview.List query).
	named map[addrs.StackRef]bool
	// searched is true once older runs have been searched. checked is true once the stacks' state files have been checked
	// for damage.
	searched, checked bool
	// checks caches the result of checking each stack's state. A result is valid until the state's ETag changes.
	checks map[addrs.StackRef]stackview.Entry
}

// overview is the response for the list of stacks.
type overview struct {
	// Digest is a hash of the content. If the page already has content with this digest, the response omits the stacks and the runs.
	Digest string `json:"digest"`
	Stacks []row  `json:"stacks,omitempty"`
	// Runs lists the deployments that are waiting, and those that recently failed before starting on a stack.
	Runs []heading `json:"runs,omitempty"`
	// Limited is true if the list has only the stacks that the caller's rules cover.
	Limited bool `json:"limited,omitempty"`
	// Partial is true if the page should repeat the request at once for further details.
	Partial bool `json:"partial,omitempty"`
	// Problems holds an error message for each data source that could not be read. The list of stacks is built from the remaining sources.
	Problems []string `json:"problems,omitempty"`
}

func (s *Server) listStacks(ctx context.Context, r *http.Request) (any, error) {
	h := &s.home
	h.mu.Lock()
	defer h.mu.Unlock()
	fresh := h.activity == nil || len(h.headers) > maxCachedHeaders
	if fresh {
		h.activity = newActivity(s.history)
		h.query = cachedQuery{}
		h.searched = false
		h.named = map[addrs.StackRef]bool{}
		h.checks = map[addrs.StackRef]stackview.Entry{}
	}
	var out overview
	runsErr := cmp.Or(h.poll(ctx), h.examine(ctx, s.can.Dead, s.now()))
	s.list(ctx, h, r.URL.Query().Has("refresh"))
	out.Partial = fresh
	if !fresh && runsErr == nil {
		out.Partial, runsErr = s.step(ctx, h)
	}
	for _, err := range []error{h.query.err, runsErr} {
		if err != nil {
			out.Problems = append(out.Problems, errorText(err))
		}
	}
	if h.listing.Problem != "" {
		out.Problems = append(out.Problems, h.listing.Problem)
	}
	out.Stacks, out.Runs = s.summarize(h)
	out.Limited = h.limited
	body, err := json.Marshal(out)
	if out.Digest = fmt.Sprintf("%x", sha256.Sum256(body)); out.Digest == r.URL.Query().Get("have") {
		out.Stacks = nil
		out.Runs = nil
	}
	return out, err
}

// poll reads the new and the unfinished runs, and notes the stacks that they name.
func (h *home) poll(ctx context.Context) error {
	seen, err := h.pollAll(ctx)
	for _, run := range seen {
		for _, ref := range append(requested(run), run.Stack) {
			if _, known := h.named[ref]; !known && ref.Name != "" && purposeOf(run) == changing {
				h.named[ref] = false
			}
		}
	}
	return err
}

// list refreshes the cached list of the stacks in the state bucket, if a refresh is due.
func (s *Server) list(ctx context.Context, h *home, forced bool) {
	listed := collections.Set(collections.Map(h.listing.Stacks, func(e stackview.Entry) addrs.StackRef { return e.StackRef }))
	unknown := false
	for ref, asked := range h.named {
		unknown = unknown || !asked && !listed[ref]
	}
	// A recent run may name a new stack that is missing from the cached list of stacks. Refresh the list early in that case. The page can
	// then show, for example, that the stack's first deploy is waiting for approval.
	forced = forced || unknown && s.time().Sub(h.query.at) > queryInterval/3
	if !s.due(h.query, h.changes, forced) {
		return
	}
	named := slices.Collect(maps.Keys(h.named))
	response, err := s.sendQuery(ctx, &h.query, h.changes, stackview.Query{Subject: stackview.List, Stacks: named})
	if err == nil && response.List != nil {
		h.listing = *response.List
		h.limited = !response.Complete
		h.checked = false
	}
	for _, ref := range named {
		h.named[ref] = true // Mark the stack as queried even after an error, to prevent constant retries. Each retry would start a Step Functions execution.
	}
}

// step loads more details for the list of stacks, such as last deploys. It reports whether more remain to be loaded.
func (s *Server) step(ctx context.Context, h *home) (more bool, err error) {
	if !h.searched {
		older, err := h.list(ctx, runlog.Filter{Limit: min(max(headersPerStack*len(h.listing.Stacks), minSearched), maxListed)})
		if err != nil {
			return false, err
		}
		// Adding runs increases the counter h.changes, and a higher count makes the console list the state bucket again. These runs ended
		// before the last listing, so save the counter and restore it afterwards.
		changes := h.changes
		h.add(older...)
		h.changes = changes
		h.searched = true
	}
	var ids []string
	histories := h.byStack(nil)
	for _, e := range h.listing.Stacks {
		runs := cmp.Or(histories[e.StackRef], &history{})
		for _, id := range []string{e.LastRun, cmp.Or(h.lastDeploy(runs), &runlog.Header{}).Root} {
			if _, known := h.headers[id]; !known && !h.absent[id] && id != "" && plainID.MatchString(id) {
				ids = append(ids, id)
			}
		}
	}
	if len(ids) > 0 {
		changes := h.changes
		err := h.fetch(ctx, ids[:min(len(ids), stacksPerStep)])
		h.changes = changes
		return err == nil, err
	}
	return false, s.checkStates(ctx, h, histories)
}

// checkStates looks for damaged state files. It skips a file that still has the ETag that a run recorded when it saved the file, because
// that file is known to be intact. Of the remaining files, it checks only the newest ones, up to stackview.MaxReads.
func (s *Server) checkStates(ctx context.Context, h *home, histories map[addrs.StackRef]*history) error {
	if h.checked {
		return nil
	}
	h.checked = true
	unverified := slices.DeleteFunc(slices.Clone(h.listing.Stacks), func(e stackview.Entry) bool {
		saved := func(run runlog.Header) bool { return run.StateETag == e.ETag }
		return e.ETag == "" || e.Lock != nil || slices.ContainsFunc(cmp.Or(histories[e.StackRef], &history{}).own, saved)
	})
	slices.SortStableFunc(unverified, func(a, b stackview.Entry) int { return b.Modified.Compare(a.Modified) })
	unverified = slices.DeleteFunc(unverified[:min(len(unverified), stackview.MaxReads)], func(e stackview.Entry) bool {
		last := h.checks[e.StackRef]
		// Skip a state file that has not changed since its last check, unless that check could not read it.
		return last.ETag == e.ETag && (last.Problem == nil || last.Problem.Damaged)
	})
	if len(unverified) == 0 {
		return nil
	}
	response, err := s.view(ctx, stackview.Query{Subject: stackview.Check, Stacks: collections.Map(unverified, func(e stackview.Entry) addrs.StackRef { return e.StackRef })})
	if err != nil {
		return fmt.Errorf("checking the state of the stacks: %w", err)
	}
	for _, e := range unverified {
		check := stackview.Entry{ETag: e.ETag}
		if i := slices.IndexFunc(response.Check, func(found stackview.Entry) bool { return found.StackRef == e.StackRef }); i >= 0 {
			check.Problem = response.Check[i].Problem
		}
		h.checks[e.StackRef] = check
	}
	return nil
}

// summarize returns the stacks that the caller may see, and the runs that need attention.
func (s *Server) summarize(h *home) (rows []row, attention []heading) {
	now := s.time()
	histories := h.byStack(nil)
	shown := map[addrs.StackRef]row{}
	for _, e := range h.listing.Stacks {
		if check := h.checks[e.StackRef]; check.ETag == e.ETag {
			e.Problem = cmp.Or(e.Problem, check.Problem)
		}
		shown[e.StackRef] = h.rowOf(e, cmp.Or(histories[e.StackRef], &history{}), h.query.at, now)
	}
	visible := collections.Set(h.listing.Admitted)
	approves := collections.Set(h.listing.Approves)
	waiting := map[string]heading{}
	for ref, runs := range histories {
		r, listed := shown[ref]
		admitted := listed || visible[ref] || s.can.Queries == nil
		if !listed && admitted {
			// Show a stack during its first deploy, although it has no saved state yet. If that deploy fails, the stack stays in the list
			// for a while.
			r = h.rowOf(stackview.Entry{StackRef: ref}, runs, h.query.at, now)
			if r.Last != nil && r.Status != "destroyed" && r.Status != "not deployed" && (r.Last.End == 0 || r.Last.End > millis(now.Add(-recentFailure))) {
				shown[ref] = r
			}
		}
		for _, run := range h.needingAttention(r, runs, s.can.Principal, now) {
			if admitted || approves[ref] && run.Pending != nil {
				run.Stacks = append(waiting[run.ID].Stacks, ref.Name)
				run.Accounts = append(waiting[run.ID].Accounts, ref.Account)
				waiting[run.ID] = run
			}
		}
	}
	rows = slices.SortedFunc(maps.Values(shown), func(a, b row) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Region, b.Region), cmp.Compare(a.Name, b.Name))
	})
	for i := range rows {
		rows[i].Attention = concernsOfStack(rows[i])
	}
	for _, run := range waiting {
		run.Attention = concernOfRun(run)
		run.Stacks, run.Accounts = collections.SortUnique(run.Stacks), collections.SortUnique(run.Accounts)
		attention = append(attention, run)
	}
	slices.SortFunc(attention, func(a, b heading) int { return cmp.Or(cmp.Compare(b.Start, a.Start), cmp.Compare(b.ID, a.ID)) })
	return rows, attention
}

// needingAttention returns the deployments that are waiting to change a stack. It also returns the most recent deployment if that
// deployment failed before reaching the stack. viewer is the aws:userid of the console's user.
func (a *activity) needingAttention(r row, runs *history, viewer string, now time.Time) (list []heading) {
	var holder string
	if r.Lock != nil {
		holder = cmp.Or(a.headers[r.Lock.Run].Root, r.Lock.Run, "another tool")
	}
	newest := true
	for _, h := range slices.Concat(runs.unreached, slices.DeleteFunc(slices.Clone(runs.own), func(h runlog.Header) bool { return h.Status != runlog.StatusNew })) {
		root := a.root(h)
		if purposeOf(root) != changing || board.IsRefusedToAnother(root, viewer) || standing.OfRun(root, false) == standing.Superseded {
			continue
		}
		run := a.headingOf(root)
		switch {
		case root.Result == "" && (root.Waiting != nil || h.Waiting != nil && !a.abandoned[root.RunID]):
			list = append(list, headingOfDeployment(root, h, a.abandoned[root.RunID]))
		case root.Result == "" && holder != "" && holder != root.RunID && !a.abandoned[root.RunID]:
			h.Waiting = &runlog.Waiting{For: runlog.ForLock}
			list = append(list, headingOfDeployment(root, h, false))
		case newest && root.Result == runlog.ResultFailed && !root.Cancelled() && isOutstanding(run, r, now) && !a.failedInAStack(root):
			list = append(list, run)
		}
		newest = false
	}
	return list
}

// isOutstanding reports whether a deployment that failed before it reached a stack still matters. An approved one matters until the stack
// is deployed again, because its approver takes it for deployed. A deploy that began while it waited does not count.
func isOutstanding(run heading, r row, now time.Time) bool {
	var lastDeploy int64
	if r.Last != nil {
		lastDeploy = r.Last.Start
	}
	if len(run.Reviews) > 0 && !run.Failure.HasCode(codes.Rejected) && !run.Failure.HasCode(codes.ApprovalExpired) {
		return max(lastDeploy, r.Modified) < run.End
	}
	return lastDeploy < run.Start && run.End > millis(now.Add(-recentFailure))
}

// failedInAStack reports whether a deployment failed while it was changing a stack. The page then shows the failure on
// that stack.
func (a *activity) failedInAStack(root runlog.Header) bool {
	for _, h := range a.headers {
		if h.Root == root.RunID && h.Kind == runlog.KindStack && h.Result == runlog.ResultFailed && stacklist.Deploys(h.Command) && !h.Failure.NotBegun() {
			return true
		}
	}
	return false
}
