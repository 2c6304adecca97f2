package sdk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/resets"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

const (
	defaultWindow   = 30 * time.Second
	defaultDeadline = 30 * time.Minute
	// maxTries limits the retries of a phase whose call was throttled, lost its response or was made too early. With the delays from pause(),
	// the retries take about a minute.
	maxTries = 10
	// maxUnrecognized replaces maxTries for an error that is provider.Unrecognized. Those retries take about five seconds.
	maxUnrecognized = 3
	// maxRounds limits how many times the update of one group of properties (Facet.Put) may ask to be called again with ErrAgain.
	maxRounds = 100
	// maxUnknownCreates limits how many times a create is retried after a lost response.
	maxUnknownCreates = 4
)

// machine is the state machine that implements provider.Provider for a Kind.
type machine[C any] struct {
	kind   Kind[C]
	errors Errors
	client func(account, region string) C
	clock  clock.Clock
	polls  pollBudget
}

var _ provider.Provider = (*machine[int])(nil)

// Create implements provider.Provider.
func (m *machine[C]) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	pos := position{Operation: opCreate, Phase: phaseCreate}
	if m.kind.Find != nil && (m.checksNameFirst() || req.Repeat) {
		pos.Phase = phaseUnknownOutcome
		pos.Unsent = !req.Repeat
	}
	return m.run(ctx, req, pos)
}

// Update implements provider.Provider.
func (m *machine[C]) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	pos := position{Operation: opUpdate, Phase: phaseFacets, ID: req.PhysicalID}
	if err := m.checkUpdate(m.call(req, &pos)); err != nil {
		rejected := *m.errors.wrap(err)
		rejected.NoEffect = true
		return provider.Progress{}, &rejected
	}
	return m.begin(ctx, req, pos)
}

// Delete implements provider.Provider.
func (m *machine[C]) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.FinalSnapshot != "" && !m.kind.Snapshots {
		return provider.Progress{}, provider.NoFinalSnapshot(req, "Its SDK provider")
	}
	return m.begin(ctx, req, position{Operation: opDelete, ID: req.PhysicalID})
}

// Poll implements provider.Provider.
func (m *machine[C]) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	pos, err := open(req, h)
	if err != nil {
		return provider.Progress{}, err
	}
	if req.Peek {
		return m.peek(ctx, req, pos)
	}
	return m.run(ctx, req, pos)
}

// peek checks once whether a resource is stable or gone, without changing anything or starting the operation's next phase. The saved
// progress stays the same for as long as AWS is still working.
func (m *machine[C]) peek(ctx context.Context, req provider.Request, pos position) (provider.Progress, error) {
	_, wait, err := m.step(ctx, m.call(req, &pos), &pos)
	if err != nil {
		return provider.Progress{}, m.errors.wrap(err)
	}
	if m.clock.Now().Add(wait).After(m.deadline(req, pos)) {
		// The next wait would exceed the operation's deadline. Leave it to machine.run to report the timeout.
		return provider.Progress{}, nil
	}
	h, err := pos.handle()
	return provider.Progress{PhysicalID: pos.ID, Handle: h, RetryAfter: wait, Waiting: pos.waiting}, err
}

// Read implements provider.Provider.
func (m *machine[C]) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	live, err := m.read(ctx, m.call(req, &position{ID: req.PhysicalID}))
	if err != nil {
		return provider.Snapshot{}, m.errors.wrap(err)
	}
	found := provider.Snapshot{PhysicalID: req.PhysicalID, Properties: live.Properties, Attributes: live.Attributes, Unread: live.unread, Mark: live.mark}
	found.Code = live.Code
	found.Stopped = live.Stopped
	if req.Wait == provider.WaitFull && req.Properties == nil {
		pos := &position{ID: req.PhysicalID}
		level, err := m.level(ctx, m.call(req, pos))
		found.Unstable = err != nil || level < Settled
		found.Failing = pos.failing
	}
	return found, nil
}

// call builds the Call that is passed to the resource type's functions, from the request and the operation's saved progress.
func (m *machine[C]) call(req provider.Request, pos *position) *Call[C] {
	if pos.ID != "" {
		req.PhysicalID = pos.ID
	}
	if req.Properties == nil {
		req.Properties = map[string]any{}
	}
	if pos.Kept != nil {
		req.Properties = collections.Merge(req.Properties, pos.Kept)
	}
	if pos.Operation == opCreate || pos.Phase == phaseSetup {
		req.Previous = nil
	}
	declared := req
	if pos.Operation == opUpdate {
		req = m.effective(resets.Apply(req, nil))
	}
	unknown := req.Repeat && !pos.Unsent || pos.UnknownCreates > 0
	return &Call[C]{
		Request: req, Client: m.client(req.Account, req.Region), Doubt: unknown,
		declared: declared, unmarked: pos.Unmarked, pos: pos, now: m.clock.Now(),
	}
}

// run resumes an operation from its saved progress, and continues until the operation ends or has to wait.
func (m *machine[C]) run(ctx context.Context, req provider.Request, pos position) (provider.Progress, error) {
	if pos.Begun.IsZero() {
		pos.Begun = m.clock.Now()
	}
	if pos.Entered.IsZero() {
		pos.Entered = m.clock.Now()
	}
	var held turn
	defer held.end()
	for {
		c := m.call(req, &pos)
		m.takeTurn(ctx, &held, c, pos)
		phase := pos.Phase
		facet := pos.Facet
		if phase != phaseRead {
			pos.described = nil
		}
		pos.stepReport = stepReport{}
		live, wait, err := m.step(ctx, c, &pos)
		if stopped := endsWait(c, wait, err); stopped != nil {
			return provider.Progress{}, stopped
		}
		if errors.Is(err, ErrBusy) && pos.waiting == "" {
			pos.waiting = provider.BusyReason
		}
		if errors.Is(err, ErrWait) {
			pos.repeats = true
			wait = m.nextPoll(req, &pos)
			err = nil
		}
		var failure *provider.Error
		if err == nil {
			pos.Stumbles = 0
		} else {
			failure = m.errors.wrap(err)
			if wait, err = m.afterFailure(ctx, c, &pos, failure); err != nil {
				return provider.Progress{}, m.annotated(c, withoutEffect(c, err))
			}
			pos.Stumbles++
		}
		if pos.Phase != phase || pos.Facet != facet {
			pos.Entered = m.clock.Now()
			pos.Tries = 0
			pos.Stumbles = 0
		}
		switch {
		case pos.Phase == phaseDone:
			return m.done(req, pos, live), nil
		case wait <= 0:
			continue
		case m.clock.Now().Add(wait).After(m.deadline(req, pos)):
			return provider.Progress{}, m.timeout(c, failure)
		}
		if pos.Phase == phaseUnknownOutcome || (pos.Phase == phaseWritable && pos.Tries == 0) {
			pos.Tries++
		}
		h, err := pos.handle()
		if err != nil {
			return provider.Progress{}, fmt.Errorf("encoding the position of %s: %w", req.LogicalID, err)
		}
		throttled := failure != nil && failure.Kind == provider.KindThrottled
		return provider.Progress{
			PhysicalID: pos.ID, Handle: h, RetryAfter: wait, OnlyReads: m.onlyReads(c), Waiting: pos.waiting, Retrying: failure, Throttled: throttled,
			Outstanding: m.outstanding(c),
		}, nil
	}
}

// done returns the progress of a finished operation.
func (m *machine[C]) done(req provider.Request, pos position, live Live) provider.Progress {
	if pos.Operation == opDelete {
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}
	}
	var effective map[string]any
	if pos.Kept != nil {
		effective = collections.Merge(req.Properties, pos.Kept)
	}
	return provider.Progress{Done: true, PhysicalID: pos.ID, Attributes: live.Attributes, Observed: live.Properties, Unread: live.unread, Mark: live.mark,
		Unstable: pos.Unstable, Warning: pos.Notes[warningNote], WrittenCode: pos.Notes[codeNote], NotInForce: pos.NotInForce, Stopped: pos.Stopped, Effective: effective}
}

// step makes the API calls of the operation's current phase, and moves pos to the next phase when this one is finished. If wait is
// positive, the operation continues after that delay.
func (m *machine[C]) step(ctx context.Context, c *Call[C], pos *position) (live Live, wait time.Duration, err error) {
	switch pos.Phase {
	case phaseCreate:
		id, err := m.kind.Create(ctx, c)
		if err != nil {
			return live, 0, err
		}
		pos.created(id)
	case phaseUnknownOutcome:
		wait, err = m.findCreated(ctx, c, pos)
	case phaseUnmark:
		wait, err = m.unmark(ctx, c, pos)
	case phaseWritable:
		wait, err = m.awaitWritable(ctx, c, pos)
	case phaseSetup:
		err = m.setUp(ctx, c, pos)
	case phaseStable:
		var level Level
		if level, err = m.level(ctx, c); err != nil {
			return live, 0, err
		}
		if level < Usable {
			return live, m.nextPoll(c.Request, pos), nil
		}
		pos.Phase = phaseFacets
		if level >= needed(c.Wait) && !m.pending(c, *pos) {
			// The resource has stabilized as far as required, and no properties are left to apply.
			pos.Unstable = level < Settled && !m.onlyTags(c, *pos)
			pos.Phase = phaseRead
		}
	case phaseFacets:
		return live, 0, m.facets(ctx, c, pos)
	case phaseAwait:
		var level Level
		if level, err = m.level(ctx, c); err != nil {
			return live, 0, err
		}
		if level < needed(c.Wait) {
			// The resource has not stabilized yet. Restart the timer that limits how long reads may return the values from before the
			// update (readBackTimeout), because that limit applies only to a stable resource.
			delete(pos.Notes, staleNote)
			return live, m.nextPoll(c.Request, pos), nil
		}
		pos.Unstable = level < Settled && !m.onlyTags(c, *pos)
		pos.Phase = phaseRead
	case phaseRead:
		if live, err = m.read(ctx, c); err != nil {
			return live, 0, err
		}
		if wait, err = m.readBack(c, live); err != nil {
			return live, 0, err
		}
		pos.Phase = phaseDone
		if wait > 0 {
			pos.Phase = phaseAwait
		}
	case phasePrepare:
		if err := m.kind.Prepare(ctx, c); err != nil {
			return live, 0, err
		}
		pos.Written = true
		pos.Phase = phaseDelete
	case phaseDelete:
		gone, err := m.deleteOrConfirm(ctx, c)
		if err != nil {
			return live, 0, err
		}
		pos.Phase = phaseDone
		if !gone && (m.kind.Gone != nil || m.holdsName(c)) {
			pos.Phase = phaseGone
		}
	case phaseGone:
		gone, err := m.gone(ctx, c)
		if err != nil {
			return live, 0, err
		}
		if !gone {
			return live, m.nextPoll(c.Request, pos), nil
		}
		pos.Phase = phaseDone
	default:
		err = &provider.Error{Kind: provider.KindFailed, Code: "UnknownHandle", Message: fmt.Sprintf("there is no phase %q", pos.Phase)}
	}
	return live, wait, err
}

func (m *machine[C]) level(ctx context.Context, c *Call[C]) (Level, error) {
	if m.kind.Stable == nil {
		return Settled, nil
	}
	return m.kind.Stable(ctx, c)
}

func (m *machine[C]) read(ctx context.Context, c *Call[C]) (Live, error) {
	c.skipped = map[string]bool{}
	if c.Preview && c.Known(resourcetype.Of(c.Type).Name.Property) != nil {
		c.AlsoRead = append(slices.Clip(c.AlsoRead), tagProperty(c.Type))
	}
	live, err := m.kind.Read(ctx, c)
	if err != nil {
		return Live{}, err
	}
	if c.Preview {
		live.mark = TagsOf(live.Properties[tagProperty(c.Type)])[markKey]
	}
	live.Properties = withoutMark(m.kind.Type, live.Properties)
	for _, name := range slices.Sorted(maps.Keys(c.skipped)) {
		if c.Schema().Properties[name] != nil && live.Properties[name] == nil {
			live.unread = append(live.unread, name)
		}
	}
	return live, nil
}

// afterFailure decides how the operation continues after a failed call. It returns either a delay or the error that ends the operation.
func (m *machine[C]) afterFailure(ctx context.Context, c *Call[C], pos *position, failure *provider.Error) (time.Duration, error) {
	if ctx.Err() != nil {
		return 0, &provider.Error{Kind: provider.KindUnavailable, Code: "Interrupted", Message: "the call was cut off", Err: errors.Join(ctx.Err(), failure)}
	}
	wait := max(pause(pos.Stumbles), failure.RetryAfter)
	if failure.Kind == provider.KindConflict {
		wait = scattered(wait, c.Token, pos.Stumbles)
	}
	switch pos.Phase {
	case phaseCreate:
		switch {
		case failure.Kind == provider.KindAlreadyExists && m.kind.Identity == ByName && m.kind.Find != nil && !pos.Taken:
			pos.Phase = phaseUnknownOutcome
			pos.Taken = true
			return 0, nil
		case failure.Kind == provider.KindUnavailable && pos.UnknownCreates < maxUnknownCreates:
			// The service may have created the resource.
			pos.Phase = phaseUnknownOutcome
			pos.UnknownSince = m.clock.Now()
			pos.UnknownCreates++
			return wait, nil
		case failure.Kind == provider.KindUnavailable:
			undecided := *failure
			undecided.Undecided = true
			return 0, &undecided
		case failure.Kind == provider.KindPropagation:
			// Nothing has been created yet, so there is no progress to keep. The deploy engine decides how long to retry.
			return 0, failure
		case failure.Kind == provider.KindAccessDenied && taggingAction(failure) != "":
			return 0, m.untaggable(c, pos, failure)
		}
	case phasePrepare, phaseGone:
		if failure.Kind == provider.KindNotFound {
			if pos.Phase == phasePrepare {
				// A NotFound error during the preparation may refer to some other resource. Go on to the delete, which shows whether this
				// resource is gone.
				pos.Phase = phaseDelete
			} else {
				pos.Phase = phaseDone
			}
			return 0, nil
		}
	}
	tooEarly := pos.hasWritten() && rejected(failure) && provider.MayPass(failure)
	if pos.Stumbles >= maxUnrecognized && provider.Unrecognized(failure, []string{physical.Last(c.PhysicalID)}) {
		tooEarly = false
	}
	if (transient(failure.Kind) || tooEarly) && pos.Stumbles < maxTries {
		return wait, nil
	}
	if awscall.Unanswered(failure) || (transient(failure.Kind) && m.inconclusive(c, failure)) {
		// Nothing says that the operation has failed, so the engine must not delete a new resource or start over.
		undecided := *failure
		undecided.Undecided = true
		return 0, &undecided
	}
	return 0, failure
}

// rejected reports whether an error is the service's response to a call, and not the provider's own verdict, such as a failed status.
func rejected(failure *provider.Error) bool {
	_, responded := errors.AsType[smithy.APIError](failure)
	return responded || failure.Kind == provider.KindNotFound
}

// transient reports whether the provider itself retries a call that failed with this kind of error, continuing where the operation left
// off. For any other error, the deploy engine decides whether to retry. An example is a name that a deleted resource has not released yet.
func transient(k provider.Kind) bool {
	switch k {
	case provider.KindThrottled, provider.KindUnavailable, provider.KindConflict, provider.KindPropagation:
		return true
	}
	return false
}

func needed(mode provider.WaitMode) Level {
	switch mode {
	case provider.WaitNone:
		return Usable
	case provider.WaitFull:
		return Settled
	}
	return Ready
}

// pause returns the delay before a failed call or a lookup is repeated. It grows from one second to ten.
func pause(tries int) time.Duration {
	d := time.Second
	for range tries {
		if d = d * 3 / 2; d > 10*time.Second {
			return 10 * time.Second
		}
	}
	return d
}

func orElse(d, standard time.Duration) time.Duration {
	if d > 0 {
		return d
	}
	return standard
}
