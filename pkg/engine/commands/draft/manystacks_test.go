package draft_test

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (w *world) editsOf(h runlog.Header) (report tasks.EditReport) {
	w.Helper()
	w.succeeded(h)
	stored, err := run.TaskReport(w.Context(), w.engine, h.RunID)
	w.must(err)
	w.must(json.Unmarshal(stored.Body, &report))
	return report
}

// allocationsOfWrite renames each bucket of an app, and counts the allocations of the refactor that finds the entries.
func allocationsOfWrite(t *testing.T, stacks, each int) uint64 {
	w := newWorld(t)
	req := request.Request{
		Version: request.Version, RunID: run.NewRunID(w.clock.Now()), Command: tasks.Refactor, Options: w.input(tasks.RefactorInput{Write: true}),
		Submitted: request.Submitted{Region: region, CreatedAt: w.clock.Now()},
	}
	req.Options.Task.DryRun = true
	for s := range stacks {
		name := fmt.Sprint("S", s)
		rec := &state.Record{StackName: name, Region: region, Resources: map[string]*state.Resource{}}
		inApp := moves.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: name}, Path: name}
		declared := object{}
		for i := range each {
			id := strconv.Itoa(i)
			physicalID := fmt.Sprint("b", s, "-", i)
			rec.Resources["Old"+id] = &state.Resource{PhysicalID: physicalID, ResourceType: "AWS::S3::Bucket", Properties: object{"BucketName": physicalID}}
			declared["New"+id] = bucket(physicalID)
			inApp.Resources = append(inApp.Resources, moves.Resource{Stack: name, LogicalID: "New" + id, Type: "AWS::S3::Bucket"})
		}
		_, err := w.States(w.clock).Save(t.Context(), rec, "")
		w.must(err)
		req.Stacks = append(req.Stacks, w.stack(name, resources(declared)))
		req.Moves.App = append(req.Moves.App, inApp)
	}
	h, err := w.engine.Submit(t.Context(), req)
	w.must(err)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	h = w.finish(h)
	runtime.ReadMemStats(&after)

	if got := len(w.editsOf(h).Entries); got != each {
		t.Fatalf("the refactor has found %d entries, want %d", got, each)
	}
	return after.Mallocs - before.Mallocs
}

func TestTheWorkOfWritingMovesIsLinear(t *testing.T) {
	small := allocationsOfWrite(t, 5, 10)
	for name, large := range map[string]uint64{"resources": allocationsOfWrite(t, 5, 80), "stacks": allocationsOfWrite(t, 40, 10)} {
		if large > 10*small {
			t.Errorf("8 times the %s take %d times the allocations", name, large/small)
		}
	}
}

func TestAMigrationHoldsTheLockOfOwnersOnlyToSaveItsState(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	unlocked := func(while string) {
		if _, err := w.States(w.clock).ReadLock(t.Context(), lock.Owners.Name, lock.Owners.Region); !state.IsNotFound(err) {
			t.Errorf("the migration has the lock while it %s", while)
		}
	}
	w.engine.CloudFormation = withHooks{w.cfn, func() error {
		unlocked("reads the stack")
		return nil
	}}
	w.cfn.Intercept = func(_ intercept.Call, do func() error) error {
		unlocked("changes the stack")
		return do()
	}

	w.succeeded(w.task(tasks.Migrate, tasks.HandoverInput{}, w.app()))
}

func TestAMigrationWaitsForTheLockOfOwnersWithoutReadingItsStackAgain(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	rival, err := w.States(w.clock).Acquire(t.Context(), lock.Owners.Name, lock.Owners.Region, "rival", "migrate")
	w.must(err)

	free := w.clock.Now().Add(20 * time.Second)
	release := sync.OnceValue(func() error { return rival.Release(t.Context()) })
	w.Intercept = func(_ intercept.Call, do func() error) error {
		if w.clock.Now().After(free) && release() != nil {
			t.Error(release())
		}
		return do()
	}
	reads := 0
	w.engine.CloudFormation = withHooks{w.cfn, func() error {
		reads++
		return nil
	}}

	w.succeeded(w.task(tasks.Migrate, tasks.HandoverInput{}, w.app()))
	if reads != 1 {
		t.Errorf("the migration has read the stack %d times, want once", reads)
	}
}

func TestAMigrationCanBeCancelledWhileItWaitsForTheLockOfOwners(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	_, err := w.States(w.clock).Acquire(t.Context(), lock.Owners.Name, lock.Owners.Region, "rival", "migrate")
	w.must(err)
	h := w.submit(tasks.Migrate, w.input(tasks.HandoverInput{}), w.app())
	w.engine.CloudFormation = withHooks{w.cfn, func() error { return w.engine.Cancel(t.Context(), h.RunID, "ann") }}

	began := w.clock.Now()
	w.refused(w.finish(h), "cancelled")

	if took := w.clock.Now().Sub(began); took > time.Second {
		t.Errorf("the cancellation took %s", took)
	}
}

func TestTheDryRunOfAMigrationNamesTheImportersThatMustComeFirst(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation().Exports = []string{"name"}
	w.cfn.ImportedBy = map[string][]string{"name": {"Reader-Inner"}}
	options := w.input(tasks.HandoverInput{All: true, After: []string{"Other", "Reader"}})
	options.Task.DryRun = true

	report := w.editsOf(w.finish(w.submit(tasks.Migrate, options, w.app())))

	if want := []string{"Reader"}; !slices.Equal(report.After, want) {
		t.Errorf("the stack comes after %q, want %q", report.After, want)
	}
}

func TestAMigrationReportsItsSteps(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	h := w.task(tasks.Migrate, tasks.HandoverInput{}, w.app())

	events, err := w.Log.Events(t.Context(), h.RunID, "")
	w.must(err)
	runlog.InOrder(events)
	var got []string
	for _, e := range events {
		if e.Type == runlog.TaskProgress {
			got = append(got, e.Message)
		}
	}
	if want := []string{"making CloudFormation retain the resources of App", "deleting the CloudFormation stack of App"}; !slices.Equal(got, want) {
		t.Errorf("the progress is %q, want %q", got, want)
	}
}

// withHooks is CloudFormation with a callback for the listing of Hooks, which is the last read of a stack's check.
type withHooks struct {
	cfn.Service
	list func() error
}

func (s withHooks) CloudFormation(context.Context, func(context.Context, []byte) (string, error)) cfn.Service {
	return s
}

func (s withHooks) Hooks(context.Context) ([]string, error) { return nil, s.list() }

// checkFive checks five stacks, and returns the number of their findings.
func checkFive(t *testing.T, listHooks func() error) (findings int) {
	w := newWorld(t)
	w.engine.CloudFormation = withHooks{w.cfn, listHooks}
	var stacks []request.Stack
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		w.addBuckets(name)
		w.cfn.Add(name, w.encode(resources(object{"Data": bucket(name)})), ids{"Data": name})
		stacks = append(stacks, request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: name}})
	}

	for _, checked := range migration.CheckStacks(t.Context(), w.engine, stacks, func(string) {}) {
		findings += len(checked.Findings)
	}
	return findings
}

func TestStacksAreCheckedConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		checkFive(t, func() error {
			time.Sleep(time.Second)
			return nil
		})

		if took := time.Since(began); took != time.Second {
			t.Errorf("five checks of one second take %s", took)
		}
	})
}

func TestChecksThatThrottleEachOtherAreRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := checkFive(t, func() error { return nil })

		var listing atomic.Int32
		got := checkFive(t, func() error {
			alone := listing.Add(1) == 1
			defer listing.Add(-1)
			time.Sleep(time.Second)
			if !alone {
				return awscall.ErrThrottled
			}
			return nil
		})

		if got != want {
			t.Errorf("the throttled checks have %d findings, want %d", got, want)
		}
	})
}
