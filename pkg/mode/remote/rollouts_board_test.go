package remote_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const (
	auditor = "AIDAAUDITOR"

	comingFreeze = `{"reason":"the winter sale","from":"2998-01-01T00:00:00Z","until":"2999-01-01T00:00:00Z","stacks":["web-*"],` +
		`"accounts":["` + productionAccount + `"],"except":["AROAONCALL:*"]}`
	endedFreeze = `{"reason":"the summer sale","until":"2020-01-01T00:00:00Z"}`
	herFreeze   = `{"reason":"her audit","until":"2999-01-01T00:00:00Z","stacks":["he?s"],"accounts":["` + productionAccount + `"]}`
)

// teamsPolicy stores the pipeline's rules with those of mallory's team and of an auditor, and with the given freezes.
func (p *pipeline) teamsPolicy(freezes ...string) {
	p.Helper()
	p.policy(strings.Replace(mergeRules, `"rules":[`, `"freezes":[`+strings.Join(freezes, ",")+`],"rules":[
		{"principals":["`+mallory+`"],"stacks":["hers"],"accounts":["*"]},
		{"principals":["`+auditor+`"],"stacks":["*"],"accounts":["*"],"commands":["plan"]},`, 1))
}

// mergeHers rolls out mallory's app with the previous flow.
func (p *pipeline) mergeHers() *merge {
	p.Helper()
	asm := p.synthesized(map[string]string{
		"manifest.json":     testfiles.Manifest(testfiles.Stack{ID: "web", Name: "hers", Template: "web.template.json"}),
		"web.template.json": `{"Resources":{"Jobs":{"Type":"AWS::SQS::Queue"}}}`,
	})
	p.nextRollout(func(o *spec.Order) { o.Stacks = spec.StacksOf(asm) })
	p.must(p.rolloutsAs(mallory).Begin(p.ctx, p.order, spec.Secrets{}, asm))
	return p.follow()
}

func (p *pipeline) caller(who string) *remote.Plane {
	caller := p.as(who)
	caller.StartRollout = p.staging
	return caller
}

func (p *pipeline) boardOf(caller *remote.Plane) board.Board {
	p.Helper()
	b, err := caller.Capabilities().RolloutQueries.Board(p.ctx)
	p.must(err)
	return b
}

// wantBoard checks a board, with one line for each cell and each freeze.
func (p *pipeline) wantBoard(b board.Board, want ...string) {
	p.Helper()
	var lines []string
	for _, t := range b.Tables {
		for _, app := range t.Apps {
			for i, cell := range app.Cells {
				line := fmt.Sprint(app.Stacks, " ", t.Environments[i], ":")
				for _, v := range cell.Running {
					line += strings.TrimRight(" "+v.Version+" "+string(v.Mark), " ")
				}
				for _, a := range cell.Activity {
					line += strings.TrimRight("; "+strings.TrimSpace(a.Version+" "+a.Text)+" "+a.Next, " ")
				}
				lines = append(lines, line)
			}
		}
	}
	for _, f := range b.Freezes {
		lines = append(lines, fmt.Sprint(f.Reason, " ", f.Stacks, f.Environments, " current=", f.Current))
	}

	if got := strings.Join(lines, "\n"); got != strings.Join(want, "\n") {
		p.Errorf("the board is\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}

func TestTheBoardOfATeamAndOfAnAuditor(t *testing.T) {
	p := newPipeline(t, true)
	first := p.order.ID
	p.teamsPolicy(comingFreeze, endedFreeze, herFreeze)

	second := p.merge("second", toStaging, toProduction)
	second.approve()
	second.wantStatus("SUCCEEDED")
	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	revert := p.follow()
	revert.approve()
	revert.wantStatus("SUCCEEDED")
	third := p.merge("third", toStaging, toProduction)
	hers := p.mergeHers()
	hers.wantStatus("FAILED frozen")

	webStaging := "[web-app] staging: " + third.id
	webProduction := "[web-app] production: " + first + "; " + second.id + " was reverted; " +
		third.id + " waits for an approval slipway runs approve " + third.launched[0].RunID + "; is a revert, so the next deploy needs consent"
	herStaging := "[hers] staging: " + hers.id
	herProduction := "[hers] production:; " + hers.id + " was refused by a freeze"
	coming := "the winter sale [web-app] [production] current=false"
	current := "her audit [hers] [production] current=true"

	anns := p.boardOf(p.caller(ann))
	audited := p.boardOf(p.caller(auditor))
	p.wantBoard(anns, webStaging, webProduction, coming)
	p.wantBoard(p.boardOf(p.caller(mallory)), herStaging, herProduction, current)
	p.wantBoard(audited, herStaging, herProduction, webStaging, webProduction, current, coming)

	for _, hidden := range []string{"hers", hers.id, "her audit"} {
		if strings.Contains(string(toJSON(t, anns)), hidden) {
			t.Errorf("the team's board has %q of the other team", hidden)
		}
	}
	for _, hidden := range []string{"web-*", "he?s", "AROAONCALL"} {
		if strings.Contains(string(toJSON(t, audited)), hidden) {
			t.Errorf("the board has the selector or exception %q", hidden)
		}
	}

	p.teamsPolicy()
	p.wantBoard(p.boardOf(p.caller(mallory)), herStaging, herProduction+" slipway rollout retry "+hers.id)
	p.must(p.retryOrRevert(mallory, &spec.Retry{Of: hers.id}, nil))
	p.follow().wantStatus("SUCCEEDED")
	p.wantBoard(p.boardOf(p.caller(mallory)), herStaging, "[hers] production: "+hers.id)
}

func TestAnApproverWithoutARuleGetsOnlyTheBoardOfTheStacksThatItApproves(t *testing.T) {
	const reviewer = "AIDAREVIEWER"
	p := newPipeline(t, false)
	first := p.order.ID
	p.teamsPolicy()
	m := p.merge("next", toStaging, toProduction)
	p.mergeHers().wantStatus("SUCCEEDED")
	p.policy(strings.Replace(mergeRules, `"by":[`, `"by":["`+reviewer+`",`, 1))

	p.wantBoard(p.boardOf(p.caller(reviewer)),
		"[web-app] production: "+first+"; "+m.id+" waits for an approval slipway runs approve "+m.launched[0].RunID)

	_, versionsErr := p.caller(reviewer).Capabilities().RolloutQueries.Versions(p.ctx)
	_, strangerErr := p.caller("AIDASTRANGER").Capabilities().RolloutQueries.Board(p.ctx)
	for what, err := range map[string]error{
		"the approver's query for versions": versionsErr,
		"the approver's revert":             p.retryOrRevert(reviewer, nil, &spec.Revert{Environments: []string{"production"}}),
		"a stranger's query for the board":  strangerErr,
	} {
		if err == nil || !strings.Contains(err.Error(), "no rule of this control plane's policy is for") {
			t.Errorf("%s has ended with %v, want a denial", what, err)
		}
	}
}

func TestARevertThatWaitsOrIsRejectedLeavesTheRunningVersionUnmarked(t *testing.T) {
	p := newPipeline(t, false)
	second := p.merge("second", toStaging, toProduction)
	second.approve()
	staging := "[web-app] staging: " + second.id
	production := "[web-app] production: " + second.id

	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	revert := p.follow()
	p.wantBoard(p.boardOf(p.caller(ann)), staging, production+"; a revert waits for an approval slipway runs approve "+revert.launched[0].RunID)

	p.must(revert.review(decision.Reject))
	revert.advance()
	p.wantBoard(p.boardOf(p.caller(ann)), staging, production+"; a revert was rejected")

	third := p.merge("third", toProduction)
	p.must(third.review(decision.Reject))
	third.advance()
	p.wantBoard(p.boardOf(p.caller(ann)), staging, production+"; "+third.id+" was rejected")
}

func TestAStacksDetailsHaveItsRecordAndItsFreezes(t *testing.T) {
	p := newPipeline(t, false)
	p.teamsPolicy(comingFreeze, endedFreeze, herFreeze)
	stack := p.order.Targets()[slices.IndexFunc(p.order.Targets(), func(t spec.Target) bool { return t.Environment == "production" })].Place

	response, err := p.caller(ann).Capabilities().Queries.View(p.ctx, stackview.Query{Subject: stackview.Details, Stacks: []addrs.StackRef{stack}})
	p.must(err)

	if got := response.Details.Record.Has.Version; got != p.order.ID {
		t.Errorf("the stack runs version %s, want %s", got, p.order.ID)
	}
	const want = `[{"reason":"the winter sale","from":"2998-01-01T00:00:00Z","until":"2999-01-01T00:00:00Z","current":false}]`
	if got := strings.TrimSpace(string(toJSON(t, response.Details.Freezes))); got != want {
		t.Errorf("the freezes are %s, want %s", got, want)
	}
}

func TestTheBoardAdvisesNoApprovalThatAFreezeWouldRefuse(t *testing.T) {
	sample.Slow(t)
	const freeze = `{"reason":"the sale","until":"2999-01-01T00:00:00Z","accounts":["` + productionAccount + `"],"except":["%s"]}`
	for name, test := range map[string]struct {
		steps   []string
		except  string
		advises bool
	}{
		"the approval of a rule":        {[]string{toStaging, toProduction}, "AROAONCALL:*", false},
		"an approval step":              {[]string{toStaging, approval, toProduction}, "AROAONCALL:*", false},
		"a later step that it releases": {[]string{approval, toStaging, toProduction}, "AROAONCALL:*", false},
		"the approver is exempt":        {[]string{toStaging, toProduction}, boss, false},
		"the requester is exempt":       {[]string{toStaging, toProduction}, "AROAWEB:*", true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, false)
			m := p.merge("next", test.steps...)
			p.teamsPolicy(fmt.Sprintf(freeze, test.except))

			activity := p.boardOf(p.caller(boss)).ActivitiesOf(m.id)
			if len(activity) != 1 || activity[0].Standing != standing.NeedsApproval {
				t.Fatalf("the board has %+v, want the approval", activity)
			}
			if advises := activity[0].Next != ""; advises != test.advises {
				t.Fatalf("the advice is %q", activity[0].Next)
			}
			if test.advises {
				m.approve()
				m.wantStatus("SUCCEEDED")
			}
		})
	}
}

func TestTheBoardFollowsABakeAndItsRevertDuringAFreeze(t *testing.T) {
	p := newPipeline(t, false)
	first := p.order.ID
	bad := p.baking()
	staging := "[web-app] staging: " + first
	p.wantBoard(p.boardOf(p.caller(ann)), staging, "[web-app] production: "+bad.id+"; "+bad.id+" is baking")

	p.freeze(productionAccount)
	frozen := "the winter sale [web-app] [production] current=true"
	p.firing = true
	bad.advance()
	waits := " has failed, and its revert waits for an approval slipway runs approve " + bad.launched[0].RunID
	p.wantBoard(p.boardOf(p.caller(ann)), staging, "[web-app] production: "+bad.id+"; "+bad.id+waits, frozen)

	bad.approve()
	p.wantBoard(p.boardOf(p.caller(ann)), staging, "[web-app] production: "+first+"; "+bad.id+" has failed, and was reverted", frozen)
}

func TestTheBoardTellsAStepsEnvironmentsApart(t *testing.T) {
	p := newPipeline(t, false)
	first := p.order.ID
	p.freeze(productionAccount)
	m := p.merge("next", toBoth)
	m.wantStatus("FAILED frozen")

	p.wantBoard(p.boardOf(p.caller(ann)), "[web-app] staging: "+m.id, "[web-app] production: "+first+"; "+m.id+" was refused by a freeze",
		"the winter sale [web-app] [production] current=true")
}

func TestTheBoardAdvisesNoApprovalOfAnOvertakenRollout(t *testing.T) {
	p := newPipeline(t, false)
	first := p.order.ID
	older := p.merge("older", approval, toStaging)
	newer := p.merge("newer", toStaging)

	p.wantBoard(p.boardOf(p.caller(ann)), "[web-app] staging: "+newer.id+"; "+older.id+" waits for an approval, but was overtaken",
		"[web-app] production: "+first)
}

func TestAListedRolloutHasItsStacksAndTheRoleThatThePolicyNames(t *testing.T) {
	p := newPipeline(t, false)
	p.policy(strings.Replace(mergeRules, `"`+ann+`"`, `/* arn:aws:iam::111111111111:role/web-deploy */ "AROAWEB:*"`, 1))
	unnamed := p.follow().events()
	named := p.merge("next", toStaging).events()

	for want, events := range map[string][]eventlog.Event{"[web-app] ": unnamed, "[web-app] web-deploy/ann": named} {
		listed := eventlog.ListedOf(eventlog.Summary{}, events)
		if got := fmt.Sprint(listed.Stacks, " ", listed.Requester); got != want {
			t.Errorf("the list has %q, want %q", got, want)
		}
	}
}

// countedLog counts the reads of a run log. It denies what the rollout function's role may not do.
type countedLog struct {
	runlog.Store
	requests *atomic.Int64
}

func (l countedLog) Events(ctx context.Context, run, after string) ([]runlog.Event, error) {
	l.requests.Add(1)
	return l.Store.Events(ctx, run, after)
}

func (l countedLog) Header(ctx context.Context, run string) (runlog.Header, error) {
	l.requests.Add(1)
	return l.Store.Header(ctx, run)
}

func (countedLog) ListRuns(context.Context, runlog.Filter) ([]runlog.Header, error) {
	return nil, errors.New("the rollout function may not query the table's indexes")
}

type countedObjects struct {
	objectstore.Store
	requests *atomic.Int64
}

func (s countedObjects) Get(ctx context.Context, key string) (objectstore.Object, error) {
	s.requests.Add(1)
	return s.Store.Get(ctx, key)
}

// List also counts the keys, because a longer list needs more pages.
func (s countedObjects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	infos, err := s.Store.List(ctx, prefix, bounds)
	s.requests.Add(int64(1 + len(infos)))
	return infos, err
}

func (p *pipeline) requestsOfBoard() int64 {
	p.Helper()
	var requests atomic.Int64
	engine := p.plane.Engine
	log := engine.Log
	objects := engine.Objects
	engine.Log = countedLog{log, &requests}
	engine.Objects = countedObjects{objects, &requests}

	p.boardOf(p.caller(ann))
	engine.Log = log
	engine.Objects = objects
	return requests.Load()
}

func TestTheBoardsRequestsDoNotGrowWithTheFinishedRollouts(t *testing.T) {
	p := newPipeline(t, false)
	waiting := p.merge("waiting", toProduction)
	p.merge("next", toStaging).wantStatus("SUCCEEDED")
	before := p.requestsOfBoard()

	for i := range 6 {
		p.merge(fmt.Sprint("merge-", i), toStaging).wantStatus("SUCCEEDED")
	}

	if after := p.requestsOfBoard(); after != before {
		t.Errorf("the board has made %d requests, and makes %d after six more rollouts", before, after)
	}
	if got := string(toJSON(t, p.boardOf(p.caller(ann)))); !strings.Contains(got, "slipway runs approve "+waiting.launched[0].RunID) {
		t.Errorf("the board lacks the older rollout that still waits: %s", got)
	}
}

// olderLog stores a rollout's first event as release 0.10.0 did, without its environments.
type olderLog struct{ runlog.Store }

func (l olderLog) Append(ctx context.Context, events ...runlog.Event) error {
	for i, e := range events {
		if e.Type != eventlog.Started {
			continue
		}
		var started eventlog.Event
		if err := spec.Documents.Decode(e.ID, []byte(e.Message), &started); err != nil {
			return err
		}

		started.Environments = nil
		body, err := spec.Documents.Encode(started)
		if err != nil {
			return err
		}
		events[i].Message = string(body)
	}
	return l.Store.Append(ctx, events...)
}

func TestTheBoardOfTheRolloutsOfAnEarlierRelease(t *testing.T) {
	p := newPipeline(t, false)
	first := p.order.ID
	p.teamsPolicy(comingFreeze)
	p.plane.Engine.Log = olderLog{p.plane.Engine.Log}
	next := p.merge("next", toStaging, toProduction)
	p.nextRollout(func(o *spec.Order) {
		var steps any
		p.must(format.Unmarshal([]byte("["+approval+","+toStaging+"]"), &steps))
		o.Flow = map[string]any{"environments": spec.Members(o.Flow, "environments"), "steps": steps}
	})
	hers := p.mergeHers()

	staging := "[web-app] staging: " + next.id
	production := "[web-app] production: " + first + "; " + next.id + " waits for an approval"
	p.wantBoard(p.boardOf(p.caller(auditor)),
		"[hers] staging:; "+hers.id+" waits for an approval slipway runs approve "+hers.id,
		staging, production+" slipway runs approve "+next.launched[0].RunID, "the winter sale [web-app] [production] current=false")
}
