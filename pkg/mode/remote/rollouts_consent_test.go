package remote_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	bossApproves = `{"principals": ["` + boss + `"], "stacks": ["web*"], "accounts": ["*"], "commands": ["approve"]}`
	asksAboutIt  = "The deploy in staging would lose data"
)

// stagingWith returns a control plane whose first rollout has deployed an app.
func stagingWith(t *testing.T, rules string, files map[string]string, step string) *staging {
	s := newStaging(t)
	s.policy(policyOf(rules))
	s.must(s.beginApp(files, step))
	s.advanceTo("SUCCEEDED", len(files)-1)
	return s
}

// decide answers the rollout's open request as the boss.
func (s *staging) decide(result string) {
	s.Helper()
	review, err := s.queries(boss).Plans(s.ctx, s.order.ID)
	s.must(err)
	s.must(s.rolloutsAs(boss).Decide(s.ctx, s.order.ID, spec.Decision{Reply: review.Reply, Result: result}))
}

func (s *staging) wantJobs(want bool) {
	s.Helper()
	if has := strings.Contains(s.states(), "AWS::SQS::Queue"); has != want {
		s.Fatalf("it is %t that a stack has the queue, want %t: %s", has, want, s.states())
	}
}

func TestAStepAsksAboutALossAndARetryAsksAgain(t *testing.T) {
	s := stagingWith(t, annDeploys+"},"+bossApproves, appWith(jobsQueue), toStaging)
	s.must(s.beginApp(appWith(), toStaging))
	s.advanceTo(asksAboutIt, 1)
	s.decide(spec.Approve)
	s.crashes = []string{"States.Runtime"}
	s.advanceTo("FAILED", 1)

	s.must(s.retryOrRevert(ann, &spec.Retry{Of: s.order.ID}, nil))
	s.advanceTo(asksAboutIt, 1)
	s.wantJobs(true)

	s.decide(spec.Approve)
	s.advanceTo("SUCCEEDED", 1)
	s.wantJobs(false)
}

func TestTheApprovalOfOneEnvironmentsLossDoesNotCoverTheNext(t *testing.T) {
	s := stagingWith(t, annDeploys+"},"+bossApproves, appWith(jobsQueue), toStaging)
	s.must(s.beginApp(appWith(jobsQueue), toProduction))
	s.advanceTo("SUCCEEDED", 2)
	s.must(s.beginApp(appWith(), toStaging, toProduction))
	s.advanceTo(asksAboutIt, 2)
	s.decide(spec.Approve)

	s.advanceTo("The deploy in production would lose data", 2)

	s.decide(spec.Reject)
	s.advanceTo("FAILED", 2)
	s.wantJobs(true)
}

func TestAStepThatNobodyMayApproveAdvisesItsOption(t *testing.T) {
	otherStacks := strings.Replace(bossApproves, "web*", "api*", 1)
	s := stagingWith(t, annDeploys+"},"+otherStacks, appWith(jobsQueue), toStaging)
	s.must(s.beginApp(appWith(), toStaging))
	s.advanceTo(`allowChange: [\"stateful=web/Jobs\"]`, 1)
	s.wantJobs(true)

	s.must(s.beginApp(appWith(), `{"type": "com.slipway.steps.deploy", "environment": "staging", "options": {"allowChange": ["stateful=web/Jobs"]}}`))
	s.advanceTo("SUCCEEDED", 1)
	s.wantJobs(false)
}

func TestAStepLeavesItsLossToTheApprovalOfARule(t *testing.T) {
	s := stagingWith(t, annDeploys+ifBroadening+"},"+bossApproves, appWith(jobsQueue), toStaging)
	s.must(s.beginApp(appWith(), toStaging))
	s.execute(s.nextRun()) // the step's plan

	s.approveRun(s.nextRun())

	s.advanceTo("SUCCEEDED", 1)
	s.wantJobs(false)
}

func TestAStepAsksAboutALossThatAnOlderRolloutHasCaused(t *testing.T) {
	s := newStaging(t)
	s.must(s.beginNext(true, approval, toStaging))
	s.advanceTo("WAITING", 0)
	older := *s
	s.must(s.beginNext(false, toStaging))
	s.execute(s.nextRun()) // This plan only creates resources.
	older.must(older.approve(boss))
	older.advanceTo("SUCCEEDED", 1)

	s.advanceTo(asksAboutIt, 1)
}

func TestAStepThatHasAskedAboutALossIsBoundToItsPlan(t *testing.T) {
	s := stagingWith(t, annDeploys+"},"+bossApproves, appWith(jobsQueue), toStaging)
	s.must(s.beginApp(appWith(jobsQueue, `"Alerts": {"Type": "AWS::SNS::Topic"}`), approval, toStaging))
	s.advanceTo("WAITING", 1)
	older := *s
	s.must(s.beginApp(appWith(), toStaging))
	s.advanceTo(asksAboutIt, 1)
	older.decide(spec.Approve)
	older.advanceTo("SUCCEEDED", 1)

	s.decide(spec.Approve)

	s.advanceTo("after the plan for the approval was made", 1)
	s.wantJobs(true)
}

// waitingToPrune returns a rollout whose step was approved, and that waits for another approval before it prunes a stack with a queue.
func waitingToPrune(t *testing.T) *staging {
	const prunes = `{"type": "com.slipway.steps.deploy", "environment": "staging", "options": {"group": "shop", "prune": true}}`
	both := appWith()
	both["web-data.json"] = appWith(jobsQueue)["web.json"]
	both["manifest.json"] = testfiles.Manifest(testfiles.Stack{ID: "web"}, testfiles.Stack{ID: "web-data"})
	s := newStaging(t)
	s.policy(policyOf(annDeploys + "}," + bossApproves))
	services := spec.Members(spec.Members(spec.Members(s.order.Flow, "environments"), "staging"), "services")
	services["web-data"] = map[string]any{}
	s.must(s.beginApp(both, prunes))
	s.advanceTo("SUCCEEDED", 2)

	delete(services, "web-data")
	s.must(s.beginApp(appWith(), prunes, approval))
	s.advanceTo(asksAboutIt, 2)
	s.decide(spec.Approve)
	s.advanceTo("WAITING", 2)
	return s
}

func TestTheConsentOfAStepCoversItsLaterPrune(t *testing.T) {
	s := waitingToPrune(t)

	s.decide(spec.Approve)

	s.advanceTo("SUCCEEDED", 1)
	s.wantJobs(false)
}

func TestAPruneThatAnEarlierReleaseHasPostponedHasConsentForItsPlan(t *testing.T) {
	s := waitingToPrune(t)
	// In release 0.11.0 the step did not ask, so its prune has no plan.
	pages, err := s.plane.Engine.Objects.List(s.ctx, layout.RolloutJournal.Prefix(s.order.ID), objectstore.Bounds{})
	s.must(err)
	key := pages[len(pages)-1].Key
	stored, err := s.plane.Engine.Objects.Get(s.ctx, key)
	s.must(err)
	var page map[string]any
	s.must(json.Unmarshal(stored.Body, &page))
	delete(spec.Members(page, "head")["prunes"].([]any)[0].(map[string]any), "approved")
	_, err = s.plane.Engine.Objects.Put(s.ctx, key, toJSON(s, page), objectstore.Condition{})
	s.must(err)

	s.decide(spec.Approve)

	s.advanceTo("SUCCEEDED", 1)
	s.wantJobs(false)
}
