//go:build !localonly

package planewalk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rule is a promise of the views.
type rule string

const (
	isListed    rule = "the board has each stack that has resources"
	isTrue      rule = "the board names what the cloud has, or marks it"
	isUnmarked  rule = "the board names a successful deploy without a mark"
	isAccepted  rule = "an action that a view offers is accepted"
	leadsOnward rule = "an offered approval or retry is not in vain"
	canRecover  rule = "a healthy deploy succeeds"
	staysBack   rule = "no deploy changes a reverted stack without consent"
)

// broken fails the walk. It goes on, because a later step may break another rule.
func (w *walk) broken(r rule, format string, args ...any) {
	if !w.brokenRules[r] {
		w.brokenRules[r] = true
		w.note("  BROKEN: %s: %s", r, fmt.Sprintf(format, args...))
		w.Errorf("broken rule: %s", r)
	}
}

// judgeBoard compares a person's board with the cloud, and with the results of the stacks' runs.
func (w *walk) judgeBoard(who person) {
	// The query takes some virtual time, in which a run may go on.
	var entries []shown
	for before := ""; before != w.fingerprint(); {
		before = w.fingerprint()
		entries, w.advice = w.readBoard(who)
	}

	w.readRuns()
	for _, e := range environments {
		for _, stack := range stacks {
			w.judgeStack(e, stack, entries)
		}
	}
}

// fingerprint changes when a resource does, and when the run of a stack begins or ends.
func (w *walk) fingerprint() string {
	synctest.Wait()

	var text strings.Builder
	for _, e := range environments {
		for _, stack := range stacks {
			fmt.Fprint(&text, w.cloud.valuesIn(e, stack), w.isBusy(w.app.stack(e, stack)))
		}
	}
	for _, id := range w.runs.ended()[w.runsRead:] {
		if w.header(id).Kind == runlog.KindStack {
			text.WriteString(id)
		}
	}
	return text.String()
}

func (w *walk) judgeStack(e environment, stack string, entries []shown) {
	ref := w.app.stack(e, stack)
	live := w.cloud.valuesIn(e, stack)
	entries = w.entriesOf(e, stack, entries)
	where := fmt.Sprintf("%s in %s has %v, and the board has %s", stack, e.name, live, w.describe(entries))

	if len(entries) == 0 && len(live) > 0 {
		w.broken(isListed, "%s", where)
		return
	}

	if slices.ContainsFunc(entries, func(s shown) bool { return s.mark == "" && !w.names(s, stack, live) }) {
		w.broken(isTrue, "%s", where)
	}

	commit, succeeded := w.deployed[ref]
	if !succeeded || w.isBusy(ref) {
		w.seen["a stack that may be marked"]++
		return
	}
	w.seen["a stack that must not be marked"]++
	if !slices.ContainsFunc(entries, func(s shown) bool { return s.mark == "" && s.commit == commit }) {
		w.broken(isUnmarked, "%s, after the deploy of %s", where, w.nameOf(commit))
	}
}

// entriesOf returns what the board says about a stack. Until a rollout names its environment, its column is its Stage or "default".
func (w *walk) entriesOf(e environment, stack string, entries []shown) []shown {
	columns := []string{e.name, e.stage}
	// Without Stages, both environments have stacks of one name. The column "default" is not about a stack that has no state.
	if w.hasFile(w.app.stack(e, stack), "state.json") {
		columns = append(columns, "default")
	}

	for _, column := range columns {
		found := slices.DeleteFunc(slices.Clone(entries), func(s shown) bool {
			elsewhere := s.place != "" && !strings.Contains(s.place, e.account)
			return s.column != column || s.stack != w.app.stack(e, stack).Name || elsewhere
		})
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// hasFile looks for one of a stack's files by the stack's name and region, because the environments have different regions.
func (w *walk) hasFile(stack addrs.StackRef, file string) bool {
	infos, err := w.engine.Objects.List(w.Context(), "cdkd/", objectstore.Bounds{})
	w.check(err)
	return slices.ContainsFunc(infos, func(i objectstore.Info) bool {
		return strings.HasSuffix(i.Key, "/"+stack.Name+"/"+stack.Region+"/"+file)
	})
}

// names reports whether an entry names a commit or a version, and whether all that it names would give a stack its live values.
func (w *walk) names(s shown, stack string, live map[string]string) bool {
	var named []*version
	if s.commit != "" {
		named = append(named, w.commits[s.commit])
	}
	if s.version != "" {
		named = append(named, w.versions[s.version])
	}

	differs := func(v *version) bool { return v == nil || !maps.Equal(v.valuesIn(stack), live) }
	return len(named) > 0 && !slices.ContainsFunc(named, differs)
}

// readRuns brings w.deployed up to date with the runs that have ended.
func (w *walk) readRuns() {
	for _, id := range w.runs.ended()[w.runsRead:] {
		w.runsRead++
		h := w.header(id)
		changes := h.Command == runlog.CommandDeploy || h.Command == runlog.CommandDestroy || h.Command == runlog.CommandRollback
		if h.Kind != runlog.KindStack || h.Parent != h.Root || !changes {
			continue
		}

		outcome := w.outcomeOf(h)
		w.seen[outcome]++
		w.note("  %s in %s: %s", h.Stack.Name, h.Stack.Region, outcome)
		w.judgeHold(h, outcome)

		switch outcome {
		case versionRestored, revertSucceeded:
			w.deployed[h.Stack] = h.Provenance.Commit
		case deploySucceeded, deployUnchanged:
			w.deployed[h.Stack] = w.header(h.Root).Audit.Commit
		case cleanedUp, nothingDone, rolledBack:
		default:
			delete(w.deployed, h.Stack)
		}
	}
}

// These are outcomes of a stack's run.
const (
	deploySucceeded = "a deploy succeeds"
	deployUnchanged = "a deploy has no changes"
	revertSucceeded = "a rollout's revert succeeds"
	versionRestored = "slipway revert succeeds"
	cleanedUp       = "a deferred cleanup succeeds"
	nothingDone     = "a run fails before its first operation"
	rolledBack      = "a deploy is rolled back"
	notRolledBack   = "a deploy fails, and is not rolled back"
	cancelled       = "a run is cancelled"
	recovered       = "a run is recovered"
)

func (w *walk) outcomeOf(h runlog.Header) string {
	succeeded := h.Result == runlog.ResultSucceeded
	request, _ := w.engine.Request(w.Context(), h.RunID) // A stack without changes may have no request of its own.

	switch {
	case h.Result == runlog.ResultFailed && h.Waves == 0:
		return nothingDone
	case !succeeded && h.Cause != "":
		return recovered
	case h.Failure.HasCode(codes.Cancelled):
		return cancelled
	case h.Command != runlog.CommandDeploy || h.Result == runlog.ResultPartial:
		return fmt.Sprintf("a %s ends as %s", h.Command, h.Result)
	case succeeded && request.Cleanup:
		return cleanedUp
	case succeeded && h.Provenance.Reversal != nil && h.Provenance.Rollout == "":
		return versionRestored
	case succeeded && w.header(h.Root).Audit.Revert != nil:
		return revertSucceeded
	case succeeded && h.Waves == 0:
		return deployUnchanged
	case succeeded:
		return deploySucceeded
	case h.Rollback == runlog.RollbackComplete:
		return rolledBack
	}
	return notRolledBack
}

// isBusy reports whether a run has begun to work on a stack, and has not ended. A run may hold the lock while it still waits for a
// recovery. A lock without an open run does not count.
func (w *walk) isBusy(stack addrs.StackRef) bool {
	return slices.ContainsFunc(w.openRuns(stack), func(h runlog.Header) bool { return h.Status != runlog.StatusNew || w.hasFile(stack, "lock.json") })
}

func (w *walk) openRuns(stack addrs.StackRef) []runlog.Header {
	open, err := w.runs.ListRuns(w.Context(), runlog.Filter{Open: true})
	w.check(err)
	return slices.DeleteFunc(open, func(h runlog.Header) bool { return h.Stack != stack })
}

// judgeOffer takes an action that a view has just offered.
func (w *walk) judgeOffer(o offer) {
	w.note("%s %s", o.kind, o.subject)
	w.seen[o.kind]++
	deployments := w.deploymentsOf(o.subject)
	id, err := o.take()
	if err != nil && w.isOvertaken(o, err) {
		err = w.run(approver, nil, "runs", "reject", o.subject, "--yes").err()
	}
	if err != nil && w.hasLostVersions(o, err) {
		return
	}
	if err != nil {
		w.broken(isAccepted, "%v", err)
		return
	}

	w.pause()
	isRetry := strings.HasSuffix(o.kind, "retry")
	if isRetry && w.deploymentsOf(id) > 0 {
		return // It has passed the stage that had failed, and may meet an obstacle in a later one.
	}
	if id == o.subject && w.deploymentsOf(id) > deployments {
		return // The approved step has deployed, as when it asks about a hold, and only a later one is frozen.
	}

	if o.knowsFreezes && w.wasFrozen(id) {
		w.broken(leadsOnward, "%s has failed as frozen", id)
	}
	if isRetry && eventlog.HasReason(w.summary(id).Failure, "stale") {
		w.broken(leadsOnward, "%s has failed: %s", id, w.summary(id).Failure.Error)
	}
}

// hasLostVersions reports whether the advice to repeat a revert was rightly refused, because a destroy has deleted the environment's
// versions. The page of that revert reads no stack.
func (w *walk) hasLostVersions(o offer, refusal error) bool {
	_, named, isUnknown := strings.Cut(refusal.Error(), "none of the selected stacks has a version ")
	if !strings.HasSuffix(o.kind, "rollout revert") || !isUnknown {
		return false
	}

	all, err := w.runs.ListRuns(w.Context(), runlog.Filter{})
	w.check(err)
	made := slices.IndexFunc(all, func(h runlog.Header) bool {
		return strings.HasPrefix(named, h.Root) || (h.Audit != nil && h.Audit.Rollout != "" && strings.HasPrefix(named, h.Audit.Rollout))
	})
	e := environments[slices.IndexFunc(environments, func(e environment) bool { return e.name == o.subject })]
	return made >= 0 && slices.ContainsFunc(all, func(h runlog.Header) bool {
		isLater := h.FinishedAt.After(all[made].CreatedAt)
		return h.Command == runlog.CommandDestroy && h.Result == runlog.ResultSucceeded && h.Stack.Account == e.account && isLater
	})
}

// isOvertaken reports whether an approval was rightly refused as stale, with the advice to reject the run. Only a run's page reads the
// states, so the other views can't know that another run has changed one of its stacks in the meantime.
func (w *walk) isOvertaken(o offer, refusal error) bool {
	if !strings.HasSuffix(o.kind, "runs approve") || !strings.Contains(refusal.Error(), "`slipway runs reject "+o.subject+"`") {
		return false
	}

	waiting := w.header(o.subject)
	all, err := w.runs.ListRuns(w.Context(), runlog.Filter{})
	w.check(err)
	return slices.ContainsFunc(all, func(h runlog.Header) bool {
		isLater := h.FinishedAt.After(waiting.CreatedAt) || h.Status == runlog.StatusOpen && h.Root != waiting.RunID
		return h.Kind == runlog.KindStack && isLater && strings.Contains(refusal.Error(), "stack "+h.Stack.Name+" ")
	})
}

// deploymentsOf counts the deployments of a rollout that have been admitted.
func (w *walk) deploymentsOf(rollout string) (n int) {
	all, err := w.runs.ListRuns(w.Context(), runlog.Filter{})
	w.check(err)
	for _, h := range all {
		if h.Command == runlog.CommandDeploy && h.Audit != nil && h.Audit.Rollout == rollout && !h.Failure.HasCode(codes.Frozen) {
			n++
		}
	}
	return n
}

// wasFrozen reports whether a freeze has ended a run or a rollout.
func (w *walk) wasFrozen(id string) bool {
	if !spec.ValidID(id) {
		return w.header(id).Failure.HasCode(codes.Frozen)
	}
	return eventlog.HasReason(w.summary(id).Failure, codes.Frozen)
}

func (w *walk) header(id string) runlog.Header {
	h, err := w.runs.Header(w.Context(), id)
	w.check(err)
	return h
}

func (w *walk) summary(rollout string) (s eventlog.Summary) {
	events, err := eventlog.Log{Store: w.runs}.Events(w.Context(), rollout, 0)
	w.check(err)
	s.Add(events...)
	return s
}

func (w *walk) nameOf(commit string) string {
	if v := w.commits[commit]; v != nil {
		return v.name
	}
	return fmt.Sprintf("the commit %q", commit)
}

func (w *walk) describe(entries []shown) string {
	return fmt.Sprintf("%q", collections.Map(entries, func(s shown) string {
		return strings.Join(strings.Fields(s.column+": "+w.nameOf(s.commit)+" "+s.version+" "+s.mark), " ")
	}))
}
