package board

import (
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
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
	started := eventlog.Event{Type: eventlog.Started, Sequence: id, Version: id, Steps: steps}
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
			deployed := versions.Deployed{Environment: "development", Account: "development", Stacks: []string{"web"}, Version: "1"}

			b, err := Read(t.Context(), Source{Log: log, Versions: []versions.Deployed{deployed}, Now: now})
			if err != nil {
				t.Fatal(err)
			}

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
			b, err := Read(t.Context(), Source{Viewer: Viewer{Covers: test.covers}, Log: log, Now: now})
			if err != nil {
				t.Fatal(err)
			}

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
