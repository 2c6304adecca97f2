package command

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// handoverPlane takes a second for each dry run, and a minute for each handover. The ID of a run is the name of its stack, with a question
// mark for a dry run.
type handoverPlane struct {
	plane.Plane
	// fails names the stack whose handover fails.
	fails string
	began time.Time

	mu sync.Mutex
	// submitted has the second in which each run was submitted.
	submitted map[string]int
}

func (p *handoverPlane) Submit(_ context.Context, _ *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	runID := stacks[0].Name
	if sub.Options.Task.DryRun {
		runID += "?"
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.submitted[runID] = int(time.Since(p.began).Seconds())
	return runID, nil
}

func (p *handoverPlane) Wait(_ context.Context, runID string) (runlog.Header, error) {
	if strings.HasSuffix(runID, "?") {
		time.Sleep(time.Second)
	} else {
		time.Sleep(time.Minute)
	}

	if runID == p.fails {
		return runlog.Header{Result: runlog.ResultFailed}, nil
	}
	return runlog.Header{Result: runlog.ResultSucceeded}, nil
}

func (*handoverPlane) Capabilities() plane.Capabilities {
	return plane.Capabilities{FollowEvery: time.Second, TaskReport: func(_ context.Context, runID string) (request.TaskReport, error) {
		if runID == "Keys?" { // Only CloudFormation knows that Jobs imports from Keys.
			return request.TaskReport{Body: []byte(`{"edits":[{}],"after":["Jobs"]}`)}, nil
		}
		return request.TaskReport{Body: []byte(`{"edits":[{}]}`)}, nil
	}}
}

func (*handoverPlane) Log() runlog.Store { return handoverLog{} }

// handoverLog has one report of progress for each run.
type handoverLog struct{ runlog.Store }

func (handoverLog) Events(_ context.Context, runID, _ string) ([]runlog.Event, error) {
	return []runlog.Event{
		{ID: "1", Type: runlog.RunStarted, Command: tasks.Migrate},
		{ID: "2", Type: runlog.TaskProgress, Command: tasks.Migrate, Message: "deleting " + runID},
	}, nil
}

// handOverApp hands over four stacks, of which Web imports from Data. It returns when each run was submitted, and standard error.
func handOverApp(t *testing.T, command runlog.Command, fails string, quiet bool) (submitted, stderr string) {
	stacks := []*assembly.Stack{
		{Name: "Web", Template: []byte(`{"Outputs":{"In":{"Value":{"Fn::ImportValue":"table"}}}}`)},
		{Name: "Jobs"},
		{Name: "Data", Template: []byte(`{"Outputs":{"Out":{"Value":"v","Export":{"Name":"table"}}}}`)},
		{Name: "Keys"},
	}
	for _, s := range stacks {
		s.DisplayName = s.Name
	}

	synctest.Test(t, func(t *testing.T) {
		var errs strings.Builder
		p := &handoverPlane{fails: fails, began: time.Now(), submitted: map[string]int{}}
		env := &Environment{Streams: &views.Streams{Err: views.Stream{Writer: &errs}, Quiet: quiet}, Getenv: func(string) string { return "" }, Clock: clock.Real{}}
		b := &backend{invocation: newInvocation(env), plane: p, selector: &locate.Selector{}}
		h := appHandover{backend: b, call: taskCall{command: command}, manager: "Slipway"}

		_, due, err := h.check(t.Context(), stacks)
		if err == nil {
			_, err = h.execute(t.Context(), due)
		}
		if err != nil {
			t.Fatal(err)
		}
		submitted = fmt.Sprint(p.submitted)
		stderr = errs.String()
	})
	return submitted, stderr
}

func TestTheOrderOfAHandoverOfSeveralStacks(t *testing.T) {
	for name, c := range map[string]struct {
		command     runlog.Command
		fails, want string
	}{
		"a stack waits only for its consumers": {tasks.Migrate, "", "map[Data:61 Data?:0 Jobs:1 Jobs?:0 Keys:61 Keys?:0 Web:1 Web?:0]"},
		"a failed check changes no stack":      {tasks.Migrate, "Data?", "map[Data?:0 Jobs?:0 Keys?:0 Web?:0]"},
		"an export takes one stack at a time":  {tasks.Export, "", "map[Data:124 Data?:2 Jobs:64 Jobs?:1 Keys:184 Keys?:3 Web:4 Web?:0]"},
		"an export stops at a failure":         {tasks.Export, "Web", "map[Data?:2 Jobs?:1 Keys?:3 Web:4 Web?:0]"},
	} {
		if got, _ := handOverApp(t, c.command, c.fails, false); got != c.want {
			t.Errorf("%s: the runs are submitted at %s, want %s", name, got, c.want)
		}
	}
}

func TestAStackIsNotMigratedAfterItsConsumerHasFailed(t *testing.T) {
	submitted, stderr := handOverApp(t, tasks.Migrate, "Web", false)

	if strings.Contains(submitted, "Data:") {
		t.Errorf("the runs are submitted at %s, want none for Data", submitted)
	}
	for _, want := range []string{"Slipway now manages Jobs.", "The command has stopped at Web."} {
		if !strings.Contains(stderr, want) {
			t.Errorf("standard error lacks %q:\n%s", want, stderr)
		}
	}
}

func TestAMigrationShowsItsProgressUnlessItIsQuiet(t *testing.T) {
	for quiet, want := range map[bool]int{false: 1, true: 0} {
		_, stderr := handOverApp(t, tasks.Migrate, "", quiet)

		if got := strings.Count(stderr, "migrate: deleting Data\n"); got != want {
			t.Errorf("with quiet %t, the progress appears %d times, want %d:\n%s", quiet, got, want, stderr)
		}
	}
}
