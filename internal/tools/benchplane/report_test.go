package main

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestEachMomentCountsForOneActor(t *testing.T) {
	began := time.Unix(1e9, 0)
	at := func(from, to int, actor, kind string) span {
		return span{start: began.Add(time.Duration(from) * time.Second), end: began.Add(time.Duration(to) * time.Second), actor: actor, kind: kind}
	}
	d := deployed{began: began, ended: began.Add(20 * time.Second), spans: []span{
		at(0, 1, caller, "s3"),
		// this Step Functions execution ends at 30 s, after the deploy command has ended at 20 s
		at(2, 30, stepFunctions, spanExecution),
		at(3, 8, "planner#1", spanHandler),
		at(4, 5, "planner#1", "dynamodb"),
		at(6, 12, "provisioner#1", spanHandler),
		at(7, 10, "provisioner#2", spanHandler),
		at(8, 9, "provisioner#2", "s3"),
	}}
	d.schedule.Resources = 4
	r := d.row(scenario{}, warm)
	if r.InWorkers != 6 || r.InPlanner != 3 || r.InStepFunctions != 9 || r.InCaller != 2 {
		t.Errorf("the time is divided as %+v", r)
	}
	if r.PerResource != 0.5 || r.CallerRequests != 1 || r.PlannerInvocations != 1 || r.OtherInvocations != 2 {
		t.Errorf("the counts are %+v", r)
	}
}

func TestTheFiguresHaveTheGoalsOfTheirScenarios(t *testing.T) {
	var got []string
	for _, f := range figuresOf([]row{
		{Scenario: "large", Mode: warm, Time: 15, Ideal: 10, Goal: 13, Changed: 40, PerResource: 11},
		{Scenario: "small", Mode: warm, Time: 3, Ideal: 1, Changed: 4, PerResource: 50, Uploaded: 2, UploadGoal: 1},
		{Scenario: "large", Mode: cold, Time: 16, Ideal: 10, Changed: 40, PerResource: 50},
	}) {
		got = append(got, fmt.Sprintf("%s %g, goal %g", f.Name, f.Value, f.Goal))
	}
	want := []string{
		"large, warm: seconds over the ideal 5, goal 3",
		"large, warm: requests per resource 11, goal 10",
		"small, warm: seconds over the ideal 2, goal 0",
		"small, warm: requests per resource 50, goal 0",
		"small, warm: MB uploaded 2, goal 1",
		"large, cold: seconds over the ideal 6, goal 0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the figures are\n%q, want\n%q", got, want)
	}
}
