package remote_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

const bob = "AIDABOB"

// withRule returns the test's admission policy (who may deploy which stacks) with one more rule, which applies to the user bob.
func withRule(rule string) string {
	return strings.Replace(rules, `"rules":[`, `"rules":[{"principals":["`+bob+`"],`+rule+`},`, 1)
}

// nextRollout switches the test to a new rollout. Its request is a copy of the previous request, with a new ID and without Retry and
// Revert. The `change` callback can modify the copy.
func (s *staging) nextRollout(change func(*spec.Order)) {
	next := *s.order
	next.ID = spec.NewID(time.Now())
	next.CreatedAt = time.Now()
	next.Retry = nil
	next.Revert = nil
	s.order = &next
	change(s.order)
}

// retryOrRevert starts a retry or a revert. Neither has its own assembly or parameters.
func (s *staging) retryOrRevert(who string, retry *spec.Retry, revert *spec.Revert) error {
	s.nextRollout(func(o *spec.Order) {
		o.Retry = retry
		o.Revert = revert
	})
	return s.rolloutsAs(who).Begin(s.ctx, s.order, spec.Secrets{}, nil)
}

// rejected sets up a rollout by ann that deployed to staging and was then rejected. Only the production environment has a secret.
func rejected(t *testing.T) *staging {
	s := newStaging(t, toStaging, approval, toProduction)
	s.must(s.begin(ann))
	s.advanceTo("WAITING", 1)
	s.must(s.rolloutsAs(boss).Decide(s.ctx, s.order.ID, spec.Decision{Reply: "reply-1", Result: spec.Reject}))
	s.advanceTo("FAILED", 1)
	return s
}

// wantSecretIn checks which accounts have a resource with ann's secret.
func (s *staging) wantSecretIn(want ...string) {
	s.Helper()
	live, err := s.plane.Sandbox().List(s.ctx, sandbox.Filter{})
	s.must(err)
	var got []string
	for _, r := range live {
		if strings.Contains(string(toJSON(s, r)), password) {
			got = append(got, r.Account)
		}
	}
	if !slices.Equal(got, want) {
		s.Errorf("the secret is in the accounts %v, want %v", got, want)
	}
}

func TestPlansAreForThoseWhoMayPlanOrApprove(t *testing.T) {
	s := newStaging(t, approval, toProduction)
	s.policy(withRule(`"stacks":["web-*"],"accounts":["*"],"commands":["drift"]`))
	s.must(s.begin(ann))
	s.advanceTo("WAITING", 0)
	for who, withheld := range map[string]bool{ann: false, boss: false, bob: true, mallory: true} {
		request, err := s.queries(who).Plans(s.ctx, s.order.ID)
		s.must(err)
		text := string(toJSON(t, request))
		if len(request.Plans) != 1 || request.Plans[0].Withheld != withheld || request.Plans[0].Summary != "2 to create" ||
			strings.Contains(text, "AWS::SNS::Topic") == withheld || strings.Contains(text, password) {
			t.Errorf("%s gets %s", who, text)
		}
	}
	_, err := s.queries("AIDANOBODY").Plans(s.ctx, s.order.ID)
	s.refused(err, "no rule of this control plane's policy is for")
}

// An approval step must work even if the admission policy does not allow the plan command. Policies written for release 0.2.0 may lack that
// command, because that release computed no plan for an approval.
func TestAnApprovalNeedsNoRuleForPlans(t *testing.T) {
	s := newStaging(t, approval, toProduction, strings.Replace(approval, "}", `,"reason":"Remove it?"}`, 1), strings.Replace(toProduction, "deploy", "destroy", 1))
	s.policy(`{"version":1,"rules":[{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["*"],"commands":["deploy","destroy","approve"]}]}`)
	s.must(s.begin(ann))
	for stacks, want := range []string{"2 to create", "2 to delete"} {
		s.advanceTo("WAITING", stacks)
		request, err := s.queries(ann).Plans(s.ctx, s.order.ID)
		s.must(err)
		if len(request.Plans) != 1 || request.Plans[0].Summary != want {
			t.Fatalf("the plans are %+v, want %s", request.Plans, want)
		}
		s.must(s.rolloutsAs(ann).Decide(s.ctx, s.order.ID, spec.Decision{Reply: request.Reply, Result: spec.Approve}))
	}
	s.advanceTo("SUCCEEDED", 0)
}

func TestCallersSeeTheVersionsOfTheirOwnStacks(t *testing.T) {
	s := newStaging(t, `{"type":"com.slipway.steps.deploy","environments":["staging","production"]}`)
	s.policy(withRule(`"stacks":["web-*"],"accounts":["111111111111"],"commands":["drift"]`))
	s.must(s.begin(ann))
	s.advanceTo("SUCCEEDED", 2)
	for who, want := range map[string][]string{ann: {"production", "staging"}, bob: {"staging"}, mallory: nil} {
		list, err := s.queries(who).Versions(s.ctx)
		s.must(err)
		var got []string
		for _, d := range list {
			got = append(got, d.Environment)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s sees %v, want %v", who, got, want)
		}
	}
}

// send submits the rollout request unchanged. It bypasses the client, which would reset the request's Origin field.
func (s *staging) send(who string) {
	s.Helper()
	key := admission.RolloutKey(who, s.order.ID)
	s.bucket.Store(key, toJSON(s, spec.Message{Version: spec.Documents.Newest, Rollout: s.order.ID, Order: s.order}))
	s.must(s.StartExecution(s.ctx, "", toJSON(s, map[string]string{"upload": key})))
}

func TestAnOrderCannotClaimAnotherRolloutsVersionOrUpload(t *testing.T) {
	s := rejected(t)
	first, err := s.admitter.Engine.Order(s.ctx, s.order.ID)
	s.must(err)
	s.policy(withRule(`"stacks":["web-*"],"accounts":["333333333333"]`))
	claim := func(o *spec.Order) {
		s.must(format.Unmarshal([]byte(`{"environments":{"production":{"account":"333333333333"}},
			"flow":{"environments":{"production":{"services":{"web":{}}}},"steps":[`+toProduction+`]}}`), o))
		o.Start = spec.Start{Version: first.ID, Rank: "9999"}
		o.Origin = spec.Origin{Upload: first.Origin.Upload, FirstUpload: first.Origin.Upload, Assembly: first.Origin.Assembly}
	}
	s.order.Flow, s.order.Environments = nil, nil

	// Bob has not uploaded this assembly.
	s.nextRollout(claim)
	s.send(bob)
	_, err = s.admitter.Engine.Order(s.ctx, s.order.ID)
	s.refused(err, "there is no rollout")

	// When Bob uploads his own assembly, the rollout uses his parameters. The control plane uses the start time to decide which rollout is
	// newer, and ignores the Rank field that Bob has forged.
	s.nextRollout(claim)
	s.must(s.rolloutsAs(bob).Begin(s.ctx, s.order, spec.Secrets{}, s.synthesized(webApp())))
	s.advanceTo("SUCCEEDED", 2)
	if stored, err := s.admitter.Engine.Order(s.ctx, s.order.ID); err != nil || stored.Version() != stored.ID || stored.Rank() == "9999" {
		t.Errorf("the control plane has stored %s: %v", toJSON(t, stored), err)
	}

	// A retry inherits the steps and the environments of the failed rollout. The admission policy does not allow Bob to deploy to those
	// environments.
	s.nextRollout(claim)
	s.order.Retry = &spec.Retry{Of: first.ID, AllowStale: true}
	s.send(bob)
	s.advanceTo("allows deploy in account", 2)
	s.wantSecretIn()
}

func TestARetryNeedsItsOwnCallersPermission(t *testing.T) {
	s := rejected(t)
	retry := &spec.Retry{Of: s.order.ID}
	s.must(s.retryOrRevert(mallory, retry, nil))
	s.advanceTo("is for stack web-app", 1)

	s.policy(withRule(`"stacks":["web-*"],"accounts":["*"]`))
	s.must(s.retryOrRevert(bob, retry, nil))
	s.advanceTo("WAITING", 1)
	s.refused(s.approve(bob), "allows approve")
	s.must(s.approve(boss))
	events := s.advanceTo("SUCCEEDED", 2)
	s.wantSecretIn("222222222222")
	for _, e := range events {
		if e.Run != "" && s.header(e.Run).Audit.Principal != bob {
			t.Errorf("run %s has the audit record %+v", e.Run, s.header(e.Run).Audit)
		}
	}
}

func TestARevertNeedsItsOwnCallersPermission(t *testing.T) {
	s := newStaging(t, toProduction)
	s.must(s.begin(ann))
	s.advanceTo("SUCCEEDED", 1)
	s.nextRollout(func(*spec.Order) {})
	s.must(s.rolloutsAs(ann).Begin(s.ctx, s.order, spec.Secrets{Parameters: map[string]map[string]map[string]string{"production": {"web": {"Secret": "second"}}}}, s.synthesized(webApp())))
	s.advanceTo("SUCCEEDED", 1)
	s.wantSecretIn()

	revert := &spec.Revert{Environments: []string{"production"}}
	s.policy(withRule(`"stacks":["web-*"],"accounts":["111111111111"]`))
	for who, why := range map[string]string{mallory: "is for stack web-app", boss: "allows revert or deploy", bob: "in account 222222222222"} {
		s.refused(s.retryOrRevert(who, nil, revert), why)
	}

	// The admission policy is checked again when the revert deploys, so a permission that is withdrawn in the meantime stops the revert.
	allowed := withRule(`"stacks":["web-*"],"accounts":["*"]`)
	s.policy(allowed)
	s.must(s.retryOrRevert(bob, nil, &spec.Revert{Environments: revert.Environments, Review: true}))
	s.advanceTo("WAITING", 1)
	decision := spec.Decision{Reply: "revert", Result: spec.Approve}
	s.refused(s.rolloutsAs(mallory).Decide(s.ctx, s.order.ID, decision), "is for stack web-app")
	s.policy(rules)
	s.must(s.rolloutsAs(boss).Decide(s.ctx, s.order.ID, decision))
	s.advanceTo("policy is for "+bob, 1)
	s.wantSecretIn()

	s.policy(allowed)
	s.must(s.retryOrRevert(bob, nil, revert))
	s.advanceTo("SUCCEEDED", 1)
	s.wantSecretIn("222222222222")
}
