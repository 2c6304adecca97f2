package board

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var now = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

// steps deploy development, and then wait in its stage. An approval precedes the stage of production.
var steps = []rollout.Data{
	{Position: []int{0, 0}, Stage: "dev", StepType: spec.DeployType, Environment: "development"},
	{Position: []int{0, 1}, Stage: "dev", StepType: spec.WaitType},
	{Position: []int{1}, StepType: spec.ApprovalType},
	{Position: []int{2, 0}, Stage: "prod", StepType: spec.DeployType, Environment: "production"},
}

// addRollout stores a rollout of the given stacks, with the events that follow its start.
func addRollout(t *testing.T, log eventlog.Log, id string, stacks []string, events ...eventlog.Event) {
	t.Helper()
	started := eventlog.Event{Type: eventlog.Started, Sequence: id, Version: id, Commit: "c" + id, Steps: steps}
	for _, name := range []string{"development", "production"} {
		e := eventlog.Environment{Name: name}
		for _, stack := range stacks {
			e.Stacks = append(e.Stacks, addrs.StackRef{Account: name, Name: stack})
		}
		started.Environments = append(started.Environments, e)
	}

	events = append([]eventlog.Event{started}, events...)
	for i := range events {
		events[i].Number = i + 1
		events[i].Time = now
	}
	if err := log.Append(t.Context(), id, events...); err != nil {
		t.Fatal(err)
	}
}

// read builds the board of a source, whose log may be unset.
func read(t *testing.T, src Source) Board {
	t.Helper()
	if src.Log.Store == nil {
		src.Log.Store = &memory.RunLog{}
	}
	src.Now = now

	var err error
	if src.Index, err = src.Log.Index(t.Context()); err != nil {
		t.Fatal(err)
	}
	b, err := Read(t.Context(), src)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// wantCells checks a board, with one line for each cell.
func wantCells(t *testing.T, b Board, want ...string) {
	t.Helper()
	var lines []string
	for _, table := range b.Tables {
		for _, app := range table.Apps {
			for i, cell := range app.Cells {
				words := []string{fmt.Sprint(app.Stacks), app.Place, table.Environments[i] + ":"}
				for _, v := range cell.Running {
					words = append(words, v.Name, string(v.Mark))
				}
				for _, a := range cell.Activity {
					words = append(words, "|", a.Name, a.Text, a.Next)
				}
				lines = append(lines, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
			}
		}
	}

	if got := strings.Join(lines, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("the board is\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}

// stack returns a stack whose record describes its state.
func stack(account, name string, record deployed.Record) deployed.Stack {
	record.StateETag = "etag"
	return deployed.Describe(&record, observed(account, name))
}

func observed(account, name string) deployed.Observed {
	return deployed.Observed{StateAddress: addrs.StateAddress{StackRef: addrs.StackRef{Account: account, Name: name}}, StateETag: "etag"}
}

func byRollout(id string) *deployed.Source {
	return &deployed.Source{Commit: "c" + id, Run: "run" + id, Rollout: id, Version: id, Time: now.Add(-time.Minute)}
}

// byDeploy returns the source of a plain deploy, which has ended some time after the test's rollouts.
func byDeploy(commit string, after time.Duration) *deployed.Source {
	return &deployed.Source{Commit: commit, Run: "run-of-" + commit, Time: now.Add(after)}
}

var succeeded = []eventlog.Event{{Type: rollout.RolloutSucceeded}, {Type: eventlog.Ended, Result: string(runlog.ResultSucceeded)}}

func failedAt(step rollout.Data, reason string) []eventlog.Event {
	step.Reason = reason
	return []eventlog.Event{{Type: rollout.StepFailed, Data: step}, {Type: eventlog.Ended, Result: string(runlog.ResultFailed)}}
}

func TestAnActivityIsInTheEnvironmentOfItsStep(t *testing.T) {
	for name, test := range map[string]struct {
		events []eventlog.Event
		want   string
	}{
		"a deploy without a run":      {[]eventlog.Event{{Type: rollout.StepStarted, Data: steps[0]}}, "[[waits to deploy] []]"},
		"a wait in a deploy's stage":  {[]eventlog.Event{{Type: rollout.StepStarted, Data: steps[1]}}, "[[waits] []]"},
		"an approval step":            {[]eventlog.Event{{Type: rollout.ApprovalRequested, Data: steps[2]}}, "[[] [waits for an approval]]"},
		"a policy's approval":         {[]eventlog.Event{{Type: rollout.ApprovalRequested, Data: rollout.Data{Position: []int{2}, Stage: "prod"}}}, "[[] [waits for an approval]]"},
		"an approval that has lapsed": {[]eventlog.Event{{Type: rollout.ApprovalRequested, Data: steps[2], Until: now.Add(-time.Hour)}}, "[[] [was not approved in time]]"},
		"a rejection":                 {failedAt(steps[2], "com.gitlab.cd.reason.approval_denied"), "[[] [was rejected]]"},
		"a rule's refusal":            {failedAt(steps[3], "com.slipway.reason.not_allowed"), "[[] [was refused by a rule]]"},
		"a cancellation":              {failedAt(steps[1], "com.slipway.reason.cancelled"), "[[was cancelled] []]"},
		"a superseded rollout":        {failedAt(steps[3], "com.slipway.reason.superseded"), "[[] []]"},
	} {
		t.Run(name, func(t *testing.T) {
			log := eventlog.Log{Store: &memory.RunLog{}}
			addRollout(t, log, "1", []string{"web"}, test.events...)

			b := read(t, Source{Log: log, Stacks: []deployed.Stack{stack("development", "web", deployed.Record{Has: byRollout("1")})}})

			texts := make([][]string, 2)
			for i, cell := range b.Tables[0].Apps[0].Cells {
				for _, a := range cell.Activity {
					texts[i] = append(texts[i], a.Text)
				}
			}
			if got := fmt.Sprint(texts); got != test.want {
				t.Errorf("the cells have %s, want %s", got, test.want)
			}
		})
	}
}

func TestRolloutsThatShareAStackAreOneApp(t *testing.T) {
	log := eventlog.Log{Store: &memory.RunLog{}}
	for id, stacks := range map[string][]string{"1": {"data"}, "2": {"other"}, "3": {"shop"}, "4": {"data", "shop"}} {
		addRollout(t, log, id, stacks, failedAt(steps[0], "com.slipway.reason.run_failed")...)
	}

	for name, test := range map[string]struct {
		covers func(addrs.StackRef) bool
		want   string
	}{
		"all stacks":      {nil, "[development production][data shop][other]"},
		"one stack":       {func(s addrs.StackRef) bool { return s.Name == "shop" }, "[development production][shop]"},
		"one environment": {func(s addrs.StackRef) bool { return s.Account == "development" }, "[development][data shop][other]"},
	} {
		t.Run(name, func(t *testing.T) {
			b := read(t, Source{Viewer: Viewer{Covers: test.covers}, Log: log})

			got := fmt.Sprint(b.Tables[0].Environments)
			for _, app := range b.Tables[0].Apps {
				got += fmt.Sprint(app.Stacks)
			}
			if got != test.want {
				t.Errorf("the board has %s, want %s", got, test.want)
			}
		})
	}
}

func TestATeamThatOnlyDeploysHasABoard(t *testing.T) {
	app := addrs.StackRef{Account: "1", Name: "Prod-Api"}
	unnamed := &deployed.Source{Run: "20270104T120000000Z-0c898b11", Time: now}
	b := read(t, Source{Stacks: []deployed.Stack{
		stack("1", "Prod-Api", deployed.Record{App: app, Stage: "Prod", Has: byDeploy("aaa", 0), Partly: byDeploy("bbb", 1)}),
		stack("2", "Dev-Api", deployed.Record{App: app, Stage: "Dev", Has: byDeploy("bbb", 0)}),
		stack("2", "Shared", deployed.Record{App: app, Has: unnamed}),
		stack("1", "Tool", deployed.Record{Has: byDeploy("0123456789abcdef-dirty", 0)}),
		deployed.Describe(nil, observed("2", "Tool")),
	}})

	wantCells(t, b,
		"[Dev-Api Prod-Api Shared] default: run …898b11",
		"[Dev-Api Prod-Api Shared] Dev: bbb",
		"[Dev-Api Prod-Api Shared] Prod: aaa incomplete | bbb is deployed in part",
		"[Tool] 1 default: 01234567-dirty",
		"[Tool] 2 default: unknown not confirmed")
}

func TestWhatACellSaysAfterItsRolloutHasFailed(t *testing.T) {
	revert := &deployed.Source{Commit: "c1", Rollout: "4", Version: "1", Time: now.Add(time.Hour)}
	for name, test := range map[string]struct {
		record deployed.Record
		want   string
	}{
		"the version still runs":          {deployed.Record{Has: byRollout("2")}, "c2 | c2 has failed"},
		"a hotfix has followed":           {deployed.Record{Has: byDeploy("fix", time.Hour)}, "fix"},
		"a revert has followed":           {deployed.Record{Has: revert, Reverted: byRollout("2")}, "c1 | c2 was reverted"},
		"a hotfix was reverted":           {deployed.Record{Has: revert, Reverted: byDeploy("fix", time.Minute)}, "c1 | fix was reverted"},
		"the revert has kept the version": {deployed.Record{Has: revert, Reverted: byRollout("1")}, "c1"},
	} {
		t.Run(name, func(t *testing.T) {
			log := eventlog.Log{Store: &memory.RunLog{}}
			addRollout(t, log, "1", []string{"web"}, succeeded...)
			addRollout(t, log, "2", []string{"web"}, failedAt(steps[3], "com.slipway.reason.alarm_fired")...)
			addRollout(t, log, "3", []string{"web"}, failedAt(steps[0], "com.slipway.reason.cancelled")...)

			b := read(t, Source{Log: log, Stacks: []deployed.Stack{stack("production", "web", test.record)}})

			wantCells(t, b, "[web] development: | c3 was cancelled", "[web] production: "+test.want)
		})
	}
}

func TestALaterDeployHidesTheLineOfAnEndedRollout(t *testing.T) {
	for after, want := range map[time.Duration]string{-time.Hour: "fix | c1 was rejected", time.Hour: "fix"} {
		log := eventlog.Log{Store: &memory.RunLog{}}
		addRollout(t, log, "1", []string{"web"}, failedAt(steps[2], "com.gitlab.cd.reason.approval_denied")...)

		b := read(t, Source{Log: log, Stacks: []deployed.Stack{stack("production", "web", deployed.Record{Has: byDeploy("fix", after)})}})

		wantCells(t, b, "[web] development:", "[web] production: "+want)
	}
}

func TestAStackWithoutARecordHasItsNewestCompleteVersionUnconfirmed(t *testing.T) {
	web := deployed.Describe(nil, observed("1", "web"))
	in := spec.Target{Environment: "production"}
	record := &versions.Record{Versions: []versions.Version{
		{ID: "2", Commit: "c2", Target: in}, {ID: "1", Commit: "c1", Target: in, DeployedAt: now},
	}}

	b := read(t, Source{Stacks: []deployed.Stack{web}, Versions: map[addrs.StackRef]*versions.Record{web.StackRef: record}})

	wantCells(t, b, "[web] production: c1 not confirmed")
}

func TestTwoVersionsOfOneCommitDiffer(t *testing.T) {
	app := addrs.StackRef{Name: "web"}
	in := func(environment, version string) deployed.Stack {
		has := &deployed.Source{Commit: "abc", Rollout: version, Version: version}
		return stack(environment, "web", deployed.Record{App: app, Environment: environment, Has: has})
	}

	b := read(t, Source{Stacks: []deployed.Stack{in("eu", "270104000000111111"), in("us", "270104000000222222")}})

	wantCells(t, b, "[web] eu: abc (…111111)", "[web] us: abc (…222222)")
}

func TestAppsThatHaveSharedAStackPart(t *testing.T) {
	log := eventlog.Log{Store: &memory.RunLog{}}
	addRollout(t, log, "1", []string{"blog", "data"}, succeeded...)
	addRollout(t, log, "2", []string{"shop", "data"}, succeeded...)
	addRollout(t, log, "3", []string{"blog"}, succeeded...)
	in := func(name, first, version string) deployed.Stack {
		return stack("production", name, deployed.Record{App: addrs.StackRef{Account: "production", Name: first}, Has: byRollout(version)})
	}

	b := read(t, Source{Log: log, Stacks: []deployed.Stack{in("blog", "blog", "3"), in("data", "shop", "2"), in("shop", "shop", "2")}})

	wantCells(t, b, "[blog] development:", "[blog] production: c3", "[data shop] development:", "[data shop] production: c2")
}

func TestANewerFlowOrdersOnlyItsOwnEnvironments(t *testing.T) {
	for flows, want := range map[string]string{
		"test prod; prod":               "test prod",
		"prod; test prod":               "test prod",
		"test; prod; test":              "test prod",
		"test prod; test stage prod":    "test stage prod",
		"test eu us; us eu":             "test us eu",
		"test prod; test prod far; far": "test prod far",
	} {
		var order []string
		for flow := range strings.SplitSeq(flows, ";") {
			order = mergeOrder(order, strings.Fields(flow))
		}

		if got := strings.Join(order, " "); got != want {
			t.Errorf("after the flows %q the columns are %q, want %q", flows, got, want)
		}
	}
}

func TestACheckBelongsToTheDeployThatItChecks(t *testing.T) {
	const probe = rollout.StacksSteps + "probe"
	staging := rollout.Data{StepType: spec.DeployType, Environment: "staging"}
	production := rollout.Data{StepType: spec.DeployType, Environment: "production"}
	inStage := func(stage string, step rollout.Data) rollout.Data {
		step.Stage = stage
		return step
	}
	check := rollout.Data{StepType: probe}

	for name, test := range map[string]struct {
		flow []rollout.Data
		want string
	}{
		"without stages":          {[]rollout.Data{staging, check, production}, "staging"},
		"in a stage of its own":   {[]rollout.Data{staging, inStage("verify", check), production}, "staging"},
		"before the first":        {[]rollout.Data{check, staging, production}, "staging"},
		"after an approval":       {[]rollout.Data{staging, {StepType: spec.ApprovalType}, check, production}, "production"},
		"in the next one's stage": {[]rollout.Data{staging, inStage("prod", check), inStage("prod", production)}, "production"},
	} {
		t.Run(name, func(t *testing.T) {
			var at rollout.Data
			for i := range test.flow {
				test.flow[i].Position = []int{i}
				if test.flow[i].StepType == probe {
					at = test.flow[i]
				}
			}

			got := followed{events: []eventlog.Event{{Steps: test.flow}}}.environmentsAt(at)

			if fmt.Sprint(got) != "["+test.want+"]" {
				t.Errorf("the check stands under %v, want %s", got, test.want)
			}
		})
	}
}

func TestTheApprovalOfOneStacksRunIsOnTheBoard(t *testing.T) {
	store := &memory.RunLog{}
	log := eventlog.Log{Store: store}
	addRollout(t, log, "1", []string{"web"},
		eventlog.Event{Type: rollout.StepStarted, Data: steps[3]}, eventlog.Event{Type: eventlog.RunStarted, Data: steps[3], Run: "deployment"})
	for _, h := range []runlog.Header{
		{RunID: "deployment", Root: "deployment", Kind: runlog.KindDeployment, Status: runlog.StatusOpen},
		{RunID: "stack", Root: "deployment", Kind: runlog.KindStack, Status: runlog.StatusNew, Waiting: &runlog.Waiting{For: runlog.ForApproval}},
	} {
		if _, err := store.CreateRun(t.Context(), h); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := store.PutOp(t.Context(), "deployment", runlog.StatusOpen, runlog.Op{OpID: "web", ChildRun: "stack"}); err != nil {
		t.Fatal(err)
	}

	wantCells(t, read(t, Source{Log: log}), "[web] development:", "[web] production: | c1 waits for an approval slipway runs approve stack")
}

func TestACellLinksToTheRetryThatHasDeployedItsVersion(t *testing.T) {
	retried := &deployed.Source{Run: "run", Rollout: "2", Version: "1"}

	b := read(t, Source{Stacks: []deployed.Stack{stack("1", "web", deployed.Record{Has: retried})}})

	want := Origin{Name: "1", Rollout: "2", Version: "1"}
	if got := b.Tables[0].Apps[0].Cells[0].Running[0].Origin; got != want {
		t.Errorf("the cell has %+v, want %+v", got, want)
	}
}

func TestARevertThatHasFailedInOnePlaceAndGoesOnIsOnTheBoard(t *testing.T) {
	log := eventlog.Log{Store: &memory.RunLog{}}
	production := eventlog.Environment{Name: "production", Stacks: []addrs.StackRef{{Account: "production", Name: "Api"}}}
	err := log.Append(t.Context(), "2",
		eventlog.Event{Number: 1, Time: now, Type: eventlog.Started, Sequence: "2", Environments: []eventlog.Environment{production}},
		eventlog.Event{Number: 2, Time: now, Type: eventlog.RevertFailed, Data: rollout.Data{Environment: "production", Reason: spec.ReasonPrefix + "run_failed"}},
	)
	if err != nil {
		t.Fatal(err)
	}

	api := stack("production", "Api", deployed.Record{Has: byRollout("1"), Environment: "production"})
	b := read(t, Source{Log: log, Stacks: []deployed.Stack{api}})

	wantCells(t, b, "[Api] production: c1 | a revert has failed")
}

// countedLog counts the events that it returns.
type countedLog struct {
	runlog.Store
	events atomic.Int32
}

func (l *countedLog) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	events, err := l.Store.Events(ctx, runID, after)
	l.events.Add(int32(len(events)))
	return events, err
}

func TestTheBoardReadsOneEventOfARolloutThatHasSucceeded(t *testing.T) {
	counted := &countedLog{Store: &memory.RunLog{}}
	log := eventlog.Log{Store: counted}
	events := append(slices.Repeat([]eventlog.Event{{Type: eventlog.Printed}}, 20), succeeded...)
	addRollout(t, log, "1", []string{"Web"}, events...)

	b := read(t, Source{Log: log, Stacks: []deployed.Stack{stack("production", "Web", deployed.Record{Has: byRollout("1")})}})

	wantCells(t, b, "[Web] development:", "[Web] production: c1")
	if n := counted.events.Load(); n != 2 {
		t.Errorf("it reads %d events, want the entry of the index and the end", n)
	}

	all, err := log.Events(t.Context(), "1", 0)
	if err != nil {
		t.Fatal(err)
	}
	if len(all) != 1+len(events) {
		t.Errorf("the rollout has %d events, want %d", len(all), 1+len(events))
	}
}
