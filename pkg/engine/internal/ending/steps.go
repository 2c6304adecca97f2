package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endings is a set of the ways in which a run can end. The package comment describes them.
type endings uint

const (
	done endings = 1 << iota
	cancelled
	died
	lostLock

	// withLock are the endings of a run whose stack no other run has changed.
	withLock  = done | cancelled | died
	stopped   = cancelled | died | lostLock
	recovered = died | lostLock
	always    = done | stopped
)

// step is a row of the table. It applies to some endings, and to one command or to all.
type step struct {
	on      endings
	command runlog.Command
	take    func(*closing, context.Context) error
}

// steps has all steps that end the run of a stack, in order.
var steps = []step{
	// These bring the state up to date, and decide the result.
	{on: always, take: (*closing).saveResults},
	{on: always, take: pure((*closing).judge)},
	{on: withLock, command: runlog.CommandDeploy, take: (*closing).keepRetainedByRevert},
	{on: always, take: (*closing).addNested},
	{on: withLock, take: (*closing).keepNestedOfPreview},
	{on: always, take: (*closing).keepConsent},
	{on: always, take: (*closing).reportUnrestored},
	{on: withLock, take: (*closing).startDrift},

	// One of these writes or deletes the outputs, the rollback journal and the stack's other files.
	{on: done, command: runlog.CommandDeploy, take: (*closing).finishDeploy},
	{on: stopped, command: runlog.CommandDeploy, take: (*closing).journalStoppedDeploy},
	{on: withLock, command: runlog.CommandDestroy, take: (*closing).finishDestroy},
	{on: lostLock, command: runlog.CommandDestroy, take: (*closing).finishNestedDestroy},
	{on: withLock, command: runlog.CommandRollback, take: (*closing).finishReplay},
	{on: lostLock, command: runlog.CommandRollback, take: (*closing).shortenJournal},
	{on: done, command: runlog.CommandDeploy, take: (*closing).restoreHold},
	{on: always, take: pure((*closing).noteWrites)},

	// These report what has happened.
	{on: always, take: (*closing).reportFailure},
	{on: done, take: (*closing).adviseOnFailures},                 // A stopped run may not have used up the retries of a failed operation.
	{on: recovered, take: pure((*closing).warnOfUnknownOutcomes)}, // A live run waits until it knows.
	{on: always, take: pure((*closing).warnOfOperations)},
	{on: always, take: pure((*closing).reportNotInForce)},
	{on: done, command: runlog.CommandDeploy, take: pure((*closing).reportUnseen)}, // This and the next qualify a success.
	{on: done, take: (*closing).reportUnservedRoutes},
	{on: always, take: pure((*closing).reportStale)},
	{on: always, take: pure((*closing).nameRetained)},
	{on: always, take: pure((*closing).nameUnstable)},

	// These say how to go on. After a lost lock, most of that is for the stack's later run to say.
	{on: always, command: runlog.CommandDeploy, take: (*closing).judgeRollback},
	{on: always, take: (*closing).reportUnfinished},
	{on: withLock, take: pure((*closing).warnOfOutdated)},
	{on: withLock, take: (*closing).adviseOnRest},
	{on: always, take: (*closing).adviseImport},
	{on: done, take: pure((*closing).partialUnlessInForce)},
}

// pure adapts a step that does no I/O and can't fail.
func pure(take func(*closing)) func(*closing, context.Context) error {
	return func(c *closing, _ context.Context) error {
		take(c)
		return nil
	}
}

// takeSteps takes the steps that apply to the run, and returns its result.
func (c *closing) takeSteps(ctx context.Context) (runlog.Result, error) {
	defer c.awaitDrift()

	for _, s := range steps {
		otherCommand := s.command != "" && s.command != c.header.Command
		if otherCommand || !c.ends(s.on) {
			continue
		}
		if err := s.take(c, ctx); err != nil {
			return "", err
		}
	}
	return c.result, nil
}

// ends reports whether the run's ending is one of a set.
func (c *closing) ends(set endings) bool { return c.ending&set != 0 }
