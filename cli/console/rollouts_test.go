package console

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// queries is a fake plane.RolloutQueries that returns fixed responses and records the requests.
type queries struct {
	request  spec.Review
	board    board.Board
	err      error
	requests []string
}

func (q *queries) Plans(_ context.Context, id string) (spec.Review, error) {
	q.requests = append(q.requests, "plans of "+id)
	return q.request, q.err
}

func (q *queries) Versions(context.Context) ([]versions.Deployed, error) {
	q.requests = append(q.requests, "versions")
	return nil, q.err
}

func (q *queries) Board(context.Context) (board.Board, error) {
	q.requests = append(q.requests, "board")
	return q.board, q.err
}

func get[T any](w *world, path string) (value T) {
	w.t.Helper()
	response := w.send("GET "+path, "")
	if err := json.Unmarshal(response.Body.Bytes(), &value); err != nil || response.Code != http.StatusOK {
		w.t.Fatalf("GET %s: %d %s: %v", path, response.Code, response.Body, err)
	}
	return value
}

func TestPlansPutTheRiskiestChangesFirst(t *testing.T) {
	grant := diff.Broadening{LogicalID: "Role1A", Allows: "s3:*"}
	stacks := []plan.StackView{
		{
			Stack: "Web", Broadened: []diff.Broadening{grant},
			Changes: []diff.Change{
				{LogicalID: "Same", Action: diff.ActionNone},
				{
					LogicalID: "Role1A", Action: diff.ActionUpdate, Origin: construct.NewOrigin("Web/Role/Resource", ""),
					Changes: []diff.PropertyChange{{Path: "Size", Old: json.Number("9007199254740993"), Unknown: true}},
				},
				{LogicalID: "Topic", Action: diff.ActionDelete},
			},
			Outputs: []diff.OutputChange{{Name: "Url", Kind: "modify", New: "b", Withheld: true}},
		},
		{Stack: "Data", Changes: []diff.Change{
			{LogicalID: "Table", Action: diff.ActionReplace, Stateful: true, Changes: []diff.PropertyChange{{Path: "Name", New: "b", Replacement: schema.ReplaceAlways}}},
			{LogicalID: "Bucket", Action: diff.ActionDelete, Stateful: true, Retain: true},
			{LogicalID: "Database", Type: "AWS::RDS::DBInstance", Action: diff.ActionDelete, Stateful: true, DeletionPolicy: "Snapshot"},
		}},
		{Stack: "Idle", Outputs: []diff.OutputChange{{Name: "Arn", Kind: "modify", Unknown: true}}},
		{Stack: "Later", Undecided: "it imports from Data"},
	}
	w := newWorld(t, false)
	w.server.can.RolloutQueries = &queries{request: spec.Review{Reply: "a", Plans: []spec.Plan{
		{Step: rollout.Data{Environment: "eu"}, Stacks: stacks, Stale: []string{"a hotfix"}, Warnings: diag.Diagnostics{{Summary: "it is slow", Next: "Wait."}}},
		{Error: "no credentials"},
		{Summary: "1 to create", Version: "7", Withheld: true},
	}}}
	want := approvalPlans{Reply: "a", Plans: []stepPlan{
		{
			Step: rollout.Data{Environment: "eu"}, Stale: []string{"a hotfix"},
			Warnings: []string{"The changes of Later are not known before the deploy: it imports from Data", "it is slow. Wait."},
			Destructive: []change{
				{
					Stack: "Data", Name: "Database", LogicalID: "Database", Type: "AWS::RDS::DBInstance", Action: "delete", Destructive: true,
					Data: "It is deleted after a final snapshot, along with its automated backups unless DeleteAutomatedBackups is false.",
				},
				{
					Stack: "Data", Name: "Table", LogicalID: "Table", Action: "replace", Destructive: true,
					Data:       "It is replaced, and the old resource is deleted with its data.",
					Properties: []difference{{Path: "Name", New: `"b"`, Effect: "forces replacement"}},
				},
				{
					Stack: "Data", Name: "Bucket", LogicalID: "Bucket", Action: "retain", Destructive: true,
					Data: "It leaves the stack and stays in AWS.", Notes: []string{"stays in AWS: DeletionPolicy"},
				},
				{Stack: "Web", Name: "Topic", LogicalID: "Topic", Action: "delete", Destructive: true},
			},
			Permissions: []permission{{"Web", "Role", "gains", diff.AccessChange{LogicalID: "Role1A", Gains: true, Who: []string{"Role"}, Actions: []string{"s3:*"}}}},
			Others: []change{
				{
					Stack: "Web", Name: "Role", LogicalID: "Role1A", Action: "update",
					Properties: []difference{{Path: "Size", Old: "9007199254740993", New: "(known after deploy)"}},
				},
				{Stack: "Web", Name: "Url", Type: "output", Action: "update", Properties: []difference{{Path: "Value", Old: "(withheld: it may be a secret)", New: `"b"`}}},
			},
		},
		{Error: "no credentials"},
		{Summary: "1 to create", Version: "7", Withheld: true},
	}}
	if d := cmp.Diff(want, get[approvalPlans](w, "/api/rollouts/1/plans")); d != "" {
		t.Errorf("the plans (-want +got):\n%s", d)
	}
}

func TestAFailingQueryIsReported(t *testing.T) {
	for _, path := range []string{"/api/rollouts/1/plans", "/api/board"} {
		w, q := newWorld(t, false), &queries{}
		w.server.can.RolloutQueries = q
		q.err = errors.New("throttled")
		if got := w.send("GET "+path, ""); got.Code != http.StatusBadGateway || !strings.Contains(got.Body.String(), "throttled") {
			t.Errorf("GET %s: %d %s, want the plane's error", path, got.Code, got.Body)
		}
	}
}

func TestARequestWithoutPlansHasAnEmptyList(t *testing.T) {
	w := newWorld(t, false)
	w.server.can.RolloutQueries = &queries{}

	const want = `{"reply":"","plans":[]}`
	if got := string(get[json.RawMessage](w, "/api/rollouts/1/plans")); got != want {
		t.Errorf("the plans are %s, want %s", got, want)
	}
}

func TestTheBoardHasTheTimeOfThePlanesClock(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	q := &queries{board: board.Board{Tables: []board.Table{{Environments: []string{"eu"}}}}}
	w := newWorld(t, false)
	w.server.can.RolloutQueries = q
	w.server.can.Clock = clocktest.NewFake(now)

	want := timedBoard{Board: q.board, Now: now.UnixMilli()}
	if d := cmp.Diff(want, get[timedBoard](w, "/api/board")); d != "" {
		t.Errorf("the board (-want +got):\n%s", d)
	}
}

func TestPollsReportAnExpiredRequestAndSendNoQuery(t *testing.T) {
	w, q, now := newWorld(t, false), &queries{}, clocktest.NewFake(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	w.server.can.RolloutQueries, w.server.can.Clock = q, now
	err := eventlog.Log{Store: &w.log}.Append(t.Context(), "1",
		eventlog.Event{Number: 1, Type: eventlog.Started, Time: now.Now()},
		eventlog.Event{Number: 2, Type: rollout.ApprovalRequested, Time: now.Now(), Until: now.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{eventlog.Waiting, eventlog.Expired} {
		one, listed := get[eventlog.Summary](w, "/api/rollouts/1"), get[[]eventlog.Summary](w, "/api/rollouts")[0]
		if one.Status != want || listed.Status != want {
			t.Errorf("the status is %s, and %s in the list, want %s", one.Status, listed.Status, want)
		}
		now.Advance(2 * time.Hour)
	}
	if len(q.requests) > 0 {
		t.Errorf("the polls have asked for %v", q.requests)
	}
}
