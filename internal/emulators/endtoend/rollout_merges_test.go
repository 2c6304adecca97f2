//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	cwprovider "github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// merges rolls out the versions of an app to a production whose deploys need an approval. Its stack, parameter and alarm are called name.
type merges struct {
	*rolloutFixture
	name string
}

func TestEachMergeIsRolledOut(t *testing.T) {
	m := merges{newRolloutFixture(t), "Merged" + randomHex(3)}
	m.setPolicy(`{"version":1,"rules":[{"principals":["*"],"stacks":["Merged*"],"approval":{"by":["*"]},
		"roles":[{"arn":"arn:aws:iam::` + account + `:role/` + install.RoleName(m.prefix, region) + `"}]}]}`)

	m.threeNeedOneApproval()
	m.oneDuringABakeWaitsForItsRevert()
}

func (m merges) threeNeedOneApproval() {
	var ids []string
	for _, version := range []string{"one", "two", "three"} {
		id := m.start(version, "")
		m.waitingRun(id)
		ids = append(ids, id)
	}

	for _, id := range ids[:2] {
		if s := m.ends(id, 2); !eventlog.HasReason(s.Failure, codes.Superseded) {
			m.Errorf("rollout %s has ended for %+v, want it to be superseded", id, s.Failure)
		}
	}

	m.approve(ids[2])
	m.ends(ids[2], 0)
	m.productionHas("three")
}

func (m merges) oneDuringABakeWaitsForItsRevert() {
	alarms := cwprovider.NewClient(m.cfg)
	m.must(errorOf(alarms.PutMetricAlarm(m.Context(), &cloudwatch.PutMetricAlarmInput{
		AlarmName: &m.name, Namespace: new("shop"), MetricName: new("Errors"), Statistic: "Sum", Period: new(int32(60)),
		EvaluationPeriods: new(int32(1)), Threshold: new(1.0), ComparisonOperator: "GreaterThanThreshold",
	})))
	setAlarm := func(to types.StateValue) {
		m.must(errorOf(alarms.SetAlarmState(m.Context(), &cloudwatch.SetAlarmStateInput{AlarmName: &m.name, StateValue: to, StateReason: new("test")})))
	}
	setAlarm(types.StateValueOk)

	bad := m.start("bad", `, {type: bake, environment: production, seconds: 3600, interval: 5, alarms: [`+m.name+`]}`)
	m.approve(bad)
	m.awaitEvent(bad, "has deployed", func(e eventlog.Event) bool { return e.Type == rollout.StepSucceeded })
	next := m.start("next", "")
	m.awaitEvent(next, "waits for the bake", func(e eventlog.Event) bool { return strings.Contains(e.Message, "slipway cancel "+bad) })

	setAlarm(types.StateValueAlarm)
	m.approve(bad)
	m.ends(bad, 1)
	m.productionHas("three")

	m.approve(next)
	m.ends(next, 0)
	m.productionHas("next")
}

func (m merges) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

// start starts the rollout of a version, and returns its ID. moreSteps follow the deploy in its stage.
func (m merges) start(version, moreSteps string) string {
	m.Helper()
	app := assemblyDir(m.T, m.name, `{"Resources":{"Version":{"Type":"AWS::SSM::Parameter",
		"Properties":{"Name":"`+m.name+`","Type":"String","Value":"`+version+`"}}}}`)
	flow := m.file("merge.yaml", `{supersede: true, environments: {production: {}},
		steps: [{type: stage, name: live, on_failure: revert, steps: [{type: deploy, environment: production}`+moreSteps+`]}]}`)
	return m.rollout("RUNNING", "run", flow, "--app", app, "--detach").ID
}

// watch polls a rollout's events until done returns true. It fails if the rollout ends first.
func (m merges) watch(id, what string, done func(context.Context, []eventlog.Event) (bool, error)) {
	m.Helper()
	m.until("rollout "+id+" "+what, func(ctx context.Context) (bool, error) {
		events, err := eventlog.Log{Store: m.plane.Engine.Log}.Events(ctx, id, 0)
		if err != nil {
			return false, err
		}

		var s eventlog.Summary
		s.Add(events...)
		if s.Over() {
			m.Fatalf("rollout %s has ended as %s before it %s: %+v", id, s.Status, what, s.Failure)
		}
		return done(ctx, events)
	})
}

func (m merges) awaitEvent(id, what string, matches func(eventlog.Event) bool) {
	m.Helper()
	m.watch(id, what, func(_ context.Context, events []eventlog.Event) (bool, error) {
		return slices.ContainsFunc(events, matches), nil
	})
}

// waitingRun waits until a run of the rollout needs an approval, and returns the run's ID.
func (m merges) waitingRun(id string) string {
	m.Helper()
	var wait *eventlog.RunWait
	m.watch(id, "needs an approval", func(ctx context.Context, events []eventlog.Event) (_ bool, err error) {
		wait, err = eventlog.Log{Store: m.plane.Engine.Log}.RunWait(ctx, events)
		return wait != nil && wait.For == runlog.ForApproval, err
	})
	return wait.RunID
}

// approve approves the next run of a rollout as another principal, and waits for that run's end.
func (m merges) approve(id string) {
	m.Helper()
	runID := m.waitingRun(id)
	m.must(errorOf(m.caller.Capabilities().Queries.Review(m.Context(), runID, "approver", approval.Decision{Verdict: approval.Approve})))
	m.wait(runID)
}

// ends follows a rollout to its end, and checks the exit code.
func (m merges) ends(id string, wantCode int) (s eventlog.Summary) {
	m.Helper()
	out, errOut, code := slipwayIn(m.T, m.home, m.prefix, "runs", "watch", id, "--json")
	if code != wantCode {
		m.Fatalf("watching rollout %s has exited with %d, want %d:\n%s", id, code, wantCode, errOut)
	}
	m.must(json.Unmarshal(out, &s))
	return s
}

func (m merges) productionHas(want string) {
	m.Helper()
	out, err := ssm.NewFromConfig(m.cfg).GetParameter(m.Context(), &ssm.GetParameterInput{Name: &m.name})
	m.must(err)
	if got := *out.Parameter.Value; got != want {
		m.Errorf("production has the version %s, want %s", got, want)
	}
}
