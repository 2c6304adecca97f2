package views

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// progress derives a deployment's status from its events. The terminal view (Live) and the log view (Plain) both use it, so they show the
// same information.
type progress struct {
	verbosity
	expected Expectation
	started  time.Time
	command  runlog.Command
	runs     map[string]*runProgress
	inFlight map[opKey]*activeOp
	// done records which attempts at each operation have ended. If an attempt's start event arrives after its end event, it is ignored.
	done     map[opKey]int
	failures []runlog.Event
	// awaits says what the last event has begun to wait for, such as "an approval". It is "" after any other event.
	awaits string
	// stacks maps each stack that has not started yet to its number of operations, according to the plan that the user was shown.
	stacks map[string]int
	names  *addrs.Set
	// constructs names nested stacks, and the resources in warnings.
	constructs *constructnames.Index
}

type runProgress struct {
	stack        addrs.StackRef
	total, ended int
	deployment   bool
	rollingBack  bool
}

type opKey struct {
	run, logicalID, action string
	// role is the ID of a revert or a cleanup, which may have the same resource and action as an operation that has ended.
	role string
}

// activeOp is an operation in progress.
type activeOp struct {
	key     opKey
	name    string
	kind    string
	verb    string
	message string
	since   time.Time
	// waiting is what the heartbeat repeats: what the operation waits for, or the error of its last attempt. shown has the messages of
	// the RESOURCE_PROGRESS events that have had their line.
	waiting string
	shown   map[string]bool
	// transfer describes the progress of an asset's upload, and is "" until that has begun.
	transfer string
	meter    meter
}

// retrying is the message of an operation after a failed attempt.
const retrying = "retrying"

// waitsFor records what the operation waits for, and reports whether that deserves a line. Each sentence gets only one.
func (f *activeOp) waitsFor(sentence string) (isNew bool) {
	f.message = sentence
	f.waiting = sentence
	isNew = sentence != "" && !f.shown[sentence]
	if f.shown == nil {
		f.shown = map[string]bool{}
	}
	f.shown[sentence] = true
	return isNew
}

// Expectation maps each stack to its number of planned operations. To compute a stack's key, build an addrs.Set of all stacks in the plan,
// and call its Key method.
type Expectation map[string]int

func newProgress(expect Expectation) *progress {
	p := &progress{
		expected:   expect,
		names:      &addrs.Set{},
		constructs: &constructnames.Index{},
		runs:       map[string]*runProgress{},
		inFlight:   map[opKey]*activeOp{},
		done:       map[opKey]int{},
		stacks:     map[string]int{},
	}
	maps.Copy(p.stacks, expect)
	return p
}

func (p *progress) run(e runlog.Event) *runProgress {
	r := p.runs[e.RunID]
	if r == nil {
		r = &runProgress{stack: runlog.StackOf(e)}
		p.runs[e.RunID] = r
	}
	switch e.Type {
	case runlog.AssetStarted, runlog.AssetPublished, runlog.AssetSkipped, runlog.AssetFailed, runlog.StackStarted, runlog.StackFinished:
		r.deployment = true
	default:
		r.deployment = r.deployment || e.Stack == ""
	}
	return r
}

func keyOf(e runlog.Event) opKey {
	k := opKey{run: e.RunID, logicalID: e.LogicalID, action: e.Action}
	if id := e.Subject(); !operation.RoleOf(id).Applies() {
		k.role = id
	}
	return k
}

// revertsIn counts the operations of an automatic rollback that an event announces.
func revertsIn(e runlog.Event) (n int) {
	if e.Outline == nil || e.Command != runlog.CommandDeploy {
		return 0
	}

	for _, op := range e.Outline.Operations {
		if op.Role().Undo {
			n++
		}
	}
	return n
}

var awaited = map[runlog.EventType]string{
	runlog.ApprovalRequested: "an approval", runlog.Queued: "its turn", runlog.WaitingForLock: "a lock",
}

// apply updates the status with one event and returns the line to print. ok is false if the event gets no line.
func (p *progress) apply(e runlog.Event) (l line, ok bool) {
	l, ok = p.take(e)
	return l, ok && p.shows(e)
}

func (p *progress) take(e runlog.Event) (l line, ok bool) {
	if p.started.IsZero() {
		p.started = e.Time
	}
	p.names.Add(runlog.StackOf(e))
	r := p.run(e)
	r.total += revertsIn(e)
	if p.hint != nil {
		e.Message = p.hint(e.Message, e.Advised)
	}

	if e.Type != runlog.Warned {
		p.awaits = awaited[e.Type]
	}

	switch e.Type {
	case runlog.RunStarted:
		p.command = cmp.Or(p.command, e.Command)
	case runlog.Planned:
		r.total = e.Total
		delete(p.stacks, p.names.Key(r.stack))
		return line{at: e.Time, tone: toneQuiet, verb: "planned", name: "stack " + p.stackName(e), detail: texts.Plural(e.Total, "operation") + ", run " + Clean(e.RunID)}, p.verbose && !r.deployment
	case runlog.OpStarted, runlog.AssetStarted:
		p.start(e)
		if f := p.inFlight[keyOf(e)]; f != nil && f.message == retrying {
			f.waiting = ""
		}
		return p.opLine(e, toneQuiet, present(ActionOf(e))), p.verbose
	case runlog.OpProgress:
		p.start(e)
		f := p.inFlight[keyOf(e)]
		return p.opLine(e, toneWarn, "waiting"), f != nil && f.waitsFor(Clean(e.Message))
	case runlog.OpRetry:
		p.start(e)
		if f := p.inFlight[keyOf(e)]; f != nil {
			f.message = retrying
			f.waiting = p.opLine(e, toneWarn, "").detail
		}
		l = p.opLine(e, toneWarn, "retrying "+ActionOf(e))
		if e.Error != nil && e.Message != "" {
			l.detail = strings.TrimSuffix(l.detail, ".") + ". " + Clean(e.Message)
		}
		return l, true
	case runlog.OpDone, runlog.AssetPublished:
		p.end(e)
		return p.opLine(e, toneGood, past(ActionOf(e))), true
	case runlog.OpFail, runlog.AssetFailed:
		p.end(e)
		if codes.IsStop(e.Code) {
			if e.ChildRun != "" {
				e.Error = nil // The nested stack has its own lines.
			}
			return p.opLine(e, toneWarn, e.Code+" "+ActionOf(e)), true
		}
		p.failures = append(p.failures, e)
		l = p.opLine(e, toneBad, "FAILED "+cmp.Or(ActionOf(e), "publish"))
		if repeatsNestedFailure(e, p.failures) {
			l.detail = "a resource of the nested stack has failed"
		}
		return l, true
	case runlog.OpSkip, runlog.AssetSkipped:
		p.end(e)
		// The skipped operation would have deleted the old resource after a replacement. The replacement itself is printed on a separate
		// line.
		if operation.RoleOf(e.Subject()).Old {
			return p.opLine(e, toneQuiet, "skipped cleanup"), true
		}
		return p.opLine(e, toneQuiet, "skipped"), true
	case runlog.OpRetain:
		p.end(e)
		return p.opLine(e, toneQuiet, "retained"), true
	case runlog.RollbackStarted:
		r.rollingBack = true
		return line{at: e.Time, tone: toneWarn, verb: "rolling back", name: p.stackName(e), detail: Clean(e.Message)}, true
	case runlog.WaitingForLock, runlog.RunningMacros:
		return line{at: e.Time, tone: toneWarn, verb: "waiting", name: "stack " + p.stackName(e), detail: Clean(e.Message)}, true
	case runlog.WaitingForIAM:
		return line{at: e.Time, tone: toneQuiet, verb: "waiting", name: "stack " + p.stackName(e), detail: Clean(e.Message)}, true
	case runlog.ApprovalRequested, runlog.Queued:
		return line{at: e.Time, tone: toneWarn, verb: "waiting", name: string(e.Command), detail: Clean(e.Message)}, true
	case runlog.TaskProgress:
		return line{at: e.Time, tone: toneQuiet, verb: "progress", name: string(e.Command), detail: Clean(e.Message)}, true
	case runlog.Warned:
		text := warningText(e)
		if !p.verbose {
			text = p.constructs.Message(runlog.StackOf(e), e.LogicalID, e.Origin, text)
		}
		return line{at: e.Time, tone: toneWarn, verb: "warning", name: p.name(e), detail: Clean(text)}, true
	case runlog.StackFinished:
		if p.runs[e.ChildRun] != nil {
			// Print nothing here. The stack's own child run emits a RUN_FINISHED event, and the stack's result is printed for that event.
			return line{}, false
		}
		return p.finished(e), true
	case runlog.RunFinished:
		p.drop(e.RunID)
		if !r.deployment {
			return p.finished(e), true
		}
	case runlog.WaveStarted, runlog.StackStarted:
	}
	return line{}, false
}

// start marks an operation as in flight unless it has already ended. Events with the same timestamp may arrive in any order.
func (p *progress) start(e runlog.Event) {
	k := keyOf(e)
	if p.inFlight[k] != nil || p.done[k] > 0 && e.Attempt <= p.done[k]-1 {
		return
	}
	p.inFlight[k] = &activeOp{key: k, name: p.name(e), kind: Clean(e.ResourceType), verb: present(ActionOf(e)), since: e.Time}
}

func (p *progress) end(e runlog.Event) {
	k := keyOf(e)
	delete(p.inFlight, k)
	if p.done[k] == 0 {
		p.run(e).ended++
	}
	p.done[k] = max(p.done[k], e.Attempt+1)
}

// drop forgets the operations of a finished run that still count as in progress.
func (p *progress) drop(runID string) {
	maps.DeleteFunc(p.inFlight, func(k opKey, _ *activeOp) bool { return k.run == runID })
}

// counts returns the number of finished operations and the total number, for resources and assets. For a stack that has started, the total
// comes from the stack's run. For the other stacks, it comes from the plan that was shown to the user.
func (p *progress) counts() (ended, total int) {
	for _, r := range p.runs {
		if r.deployment {
			// This is the parent run of all the stacks, so count only its asset operations. Each stack's operations are counted under the
			// stack's own run.
			ended += r.ended
			total += r.ended
			continue
		}
		ended += r.ended
		total += max(r.total, r.ended)
	}
	for _, n := range p.stacks {
		total += n
	}
	for k := range p.inFlight {
		if r := p.runs[k.run]; r != nil && r.deployment {
			total++
		}
	}
	return ended, total
}

// activeOps returns the operations in progress, oldest first.
func (p *progress) activeOps() []*activeOp {
	return slices.SortedFunc(maps.Values(p.inFlight), func(a, b *activeOp) int {
		return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.name, b.name), cmp.Compare(a.verb, b.verb))
	})
}

func (p *progress) rollingBack() bool {
	for _, r := range p.runs {
		if r.rollingBack {
			return true
		}
	}
	return false
}

// name returns the display name of an event's resource, asset or stack. A resource is named as in the plan, after its stack unless the
// view has only that stack.
func (p *progress) name(e runlog.Event) string {
	if stack, ok := addrs.OfOperation(e.Subject()); ok {
		return Clean(p.names.Label(stack))
	}
	stack := runlog.StackOf(e)
	if stack.Name == "" {
		stack = p.run(e).stack
	}
	_, planned := p.expected[p.names.Key(stack)]
	switch {
	case e.LogicalID == "":
		return Clean(p.constructs.Stack(p.names.Label(stack)))
	case p.oneStack && planned:
		return Clean(addrs.InStack(stack.Name, e.LogicalID, e.ConstructPath))
	case e.ConstructPath == "" && (stack.Name == "" || p.run(e).deployment):
		return Clean(e.LogicalID)
	}
	return Clean(p.names.Address(addrs.Resource{Stack: stack, LogicalID: e.LogicalID, Path: e.ConstructPath}))
}

// warningText returns a warning's message without the resource or stack at its start, which the line has already named.
func warningText(e runlog.Event) string {
	for _, where := range []string{texts.JoinNonEmpty("/", e.Stack, e.LogicalID), e.LogicalID} {
		for _, separator := range []string{": ", " Properties."} {
			if rest, ok := strings.CutPrefix(e.Message, where+separator); ok {
				return rest
			}
		}
	}
	return e.Message
}

func (p *progress) opLine(e runlog.Event, t tone, verb string) line {
	l := line{at: e.Time, tone: t, verb: Clean(verb), name: p.name(e), kind: Clean(e.ResourceType), detail: Clean(e.Message)}
	if p.verbose && e.Label(e.LogicalID) != e.LogicalID {
		l.logicalID = Clean(e.LogicalID)
	}
	if p.verbose || e.Type == runlog.OpRetain {
		l.detail = texts.JoinNonEmpty(", ", l.detail, Clean(e.PhysicalID))
	}
	if e.DurationMs > 0 {
		l.took = Elapsed(time.Duration(e.DurationMs) * time.Millisecond)
	}
	if e.Error != nil {
		l.detail = ErrorText(e.Error)
	}
	return l
}

func (p *progress) finished(e runlog.Event) line {
	l := line{at: e.Time, tone: toneGood, verb: string(standing.OfEnded(e.Result, e.Failure)), name: "stack " + p.stackName(e), endsStack: true}
	switch e.Result {
	case runlog.ResultFailed:
		l.tone = toneBad
	case runlog.ResultPartial:
		l.tone = toneWarn
	case runlog.ResultSucceeded:
	}
	if e.Failure.Cancelled() || e.Failure.NotBegun() || e.Failure.HasCode(codes.Stopped) {
		l.tone = toneWarn
	}
	if e.DurationMs > 0 && e.DurationMs < neverStartedMillis {
		l.took = Elapsed(time.Duration(e.DurationMs) * time.Millisecond)
	}
	if e.Counts != nil {
		l.detail = CountsLine(*e.Counts)
		if *e.Counts == (runlog.Counts{}) && p.run(e).ended > 0 && e.Command == runlog.CommandDeploy {
			// A stack can get a second run that only deletes the old resources that were replaced. Its counts are zero, because the first
			// run has already counted those replacements.
			l.detail = "cleaned up"
		}
	}
	if e.Failure != nil && e.Failure.Summary != "" {
		l.detail = Clean(e.Failure.Summary)
		if !p.verbose {
			l.detail = Clean(p.constructs.Message(runlog.StackOf(e), e.Failure.LogicalID, e.Origin, e.Failure.Summary))
		}
	}
	return l
}

// neverStartedMillis is the duration in the final event of a run that never started. Such a run has no start time, so computing its
// duration overflows to the largest time.Duration. This constant is that value in milliseconds.
const neverStartedMillis = math.MaxInt64 / int64(time.Millisecond)

func (p *progress) stackName(e runlog.Event) string {
	return Clean(cmp.Or(p.constructs.Stack(p.names.Label(runlog.StackOf(e))), e.LogicalID))
}

// ErrorText writes a failed operation's error on one line: "AccessDenied: message".
func ErrorText(err *runlog.OpError) string {
	code := cmp.Or(err.Code, string(err.Kind))
	if code == "" || code == provider.CodeStopped {
		return Clean(err.Message)
	}
	return Clean(fmt.Sprintf("%s: %s", code, err.Message))
}

// tone selects the colour and symbol of a progress line. Colour is never the only signal: a word such as "FAILED" also gives the status.
type tone int

const (
	toneGood tone = iota
	toneBad
	toneWarn
	toneQuiet
)

// line is one permanent line of progress output.
type line struct {
	at     time.Time
	tone   tone
	verb   string
	name   string
	kind   string
	took   string
	detail string
	// logicalID is set only in verbose mode, and only if it differs from the name.
	logicalID string
	// endsStack is true for the result of a stack.
	endsStack bool
}

// actionCleanup is what views call the delete of the old resources inside a nested stack. The nested stack's own lines list them.
const actionCleanup = "cleanup"

// ActionOf returns what views call the action of an event's operation.
func ActionOf(e runlog.Event) string { return actionName(e.Subject(), e.ResourceType, e.Action) }

func actionName(opID, typeName, action string) string {
	if plan.IsNestedCleanup(opID, typeName) {
		return actionCleanup
	}
	return action
}

// present and past return an action's participles, such as "creating" and "created".
func present(action string) string { return conjugate(action, "ing") }
func past(action string) string    { return conjugate(action, "ed") }

func conjugate(action, ending string) string {
	switch action {
	case "create", "update", "replace", "delete", "change", "move":
		return action[:len(action)-1] + ending
	case "publish", "deploy", "destroy", "record", "add", "import", "export", "revert", "accept":
		return action + ending
	case actionCleanup:
		return "clean" + ending + " up"
	case "forget":
		if ending == "ed" {
			return "forgotten"
		}
		return "forgetting"
	case "":
		if ending == "ed" {
			return "done"
		}
		return "working on"
	default:
		return Clean(action) + " " + map[string]string{"ing": "in progress", "ed": "done"}[ending]
	}
}
