package remote_test

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	records "github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// mergeCommit is like merge, for a rollout that reports a commit, its subject and a pull request.
func (p *pipeline) mergeCommit(commit string, steps ...string) *merge {
	p.Helper()
	p.order.Origin.Commit = commit
	p.order.Origin.Subject = "Subject of " + commit
	p.order.Origin.SourceURL = "https://example.com/pull/" + commit
	return p.merge(commit, steps...)
}

// beginRevert starts `rollout revert` for an environment, and advances it until it waits or ends.
func (p *pipeline) beginRevert(environment string) *merge {
	p.Helper()
	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{environment}}))
	return p.follow()
}

func TestARejectedRevertLeavesTheRunningVersionComplete(t *testing.T) {
	sample.Slow(t)
	p := newPipeline(t, false)
	running := p.merge("second", toProduction)
	running.approve()
	running.wantStatus("SUCCEEDED")

	revert := p.beginRevert("production")
	p.wantListed("production", running.id, versions.StatusDeployed)
	p.must(revert.review(decision.Reject))
	revert.advance()
	p.wantListed("production", running.id, versions.StatusDeployed)

	next := p.merge("third", toProduction)
	p.wantListed("production", running.id, versions.StatusDeployed)
	p.must(next.review(decision.Reject))
	next.advance()
	p.wantListed("production", running.id, versions.StatusDeployed)
	p.wantLive(productionAccount, "second")
}

func TestTheRecordOfARevertDescribesTheEarlierVersion(t *testing.T) {
	p := newPipeline(t, false)
	good := p.mergeCommit("aaaaaaa", toStaging)
	bad := p.mergeCommit("bbbbbbb", toStaging)

	revert := p.beginRevert("staging")
	revert.wantStatus("SUCCEEDED")

	engine := p.plane.Engine
	all, err := records.Store{States: stackstate.New(engine.States, engine.Log)}.List(p.ctx)
	p.must(err)
	var runs records.Stack
	for _, s := range all {
		if s.Account == stagingAccount {
			runs = s
		}
	}
	if runs.Has() == nil || runs.Record.Reverted == nil {
		t.Fatalf("the stacks are %s, want a reverted one in staging", toJSON(t, all))
	}

	has := *runs.Has()
	want := records.Source{
		Commit: "aaaaaaa", Subject: "Subject of aaaaaaa", SourceURL: "https://example.com/pull/aaaaaaa",
		Run: has.Run, Rollout: revert.id, Version: good.id, Time: has.Time,
		Revert: &runlog.Reversal{Version: good.id, Undoes: bad.id},
	}
	if !reflect.DeepEqual(has, want) {
		t.Errorf("the stack has %+v, want %+v", has, want)
	}
	if got := runs.Record.Reverted.Version; got != bad.id {
		t.Errorf("the reverted version is %s, want %s", got, bad.id)
	}
	if got := runs.Record.Environment; got != "staging" {
		t.Errorf("the environment is %q, want staging", got)
	}

	list, err := p.as(ann).Capabilities().Queries.Stacks(p.ctx)
	p.must(err)
	for _, e := range list.Stacks {
		if e.Account == stagingAccount && e.Commit != "aaaaaaa" {
			t.Errorf("the list of stacks has %+v, want the commit aaaaaaa", e)
		}
	}
}
