package remote_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const previewRule = `{"principals": ["AROAWEB:*"], "stacks": ["web-*"], "commands": ["deploy", "destroy"], "previews": {"maxLife": "2d", "maxCount": 2}}`

func policyOf(rules ...string) string {
	return `{"version": 1, "rules": [` + strings.Join(rules, ",") + `]}`
}

func previewOf(name string, days int64) stackgroup.Spec {
	return stackgroup.Spec{Name: name, Preview: true, Seconds: days * 24 * 60 * 60}
}

// inGroup runs a command on an app with the named stacks. The command must fail for the given reason, or succeed if the reason is empty.
func (w *world) inGroup(who string, command runlog.Command, group stackgroup.Spec, names, reason string) runlog.Header {
	w.Helper()
	stacks := collections.Map(strings.Fields(names), func(name string) testfiles.Stack { return testfiles.Stack{ID: name, Template: "t.json"} })
	asm := w.synthesized(map[string]string{
		"manifest.json": testfiles.Manifest(stacks...),
		"t.json":        `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}}}`,
	})
	caller := w.as(who)
	id, err := caller.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: command, Options: request.Options{Group: group}})
	var h runlog.Header
	if err == nil {
		h = w.header(id)
		err = h.Diagnostics.Err()
	}
	if (h.Result == runlog.ResultSucceeded) != (reason == "") || !strings.Contains(fmt.Sprint(err), reason) {
		w.Fatalf("%s of %s in %+v ended as %q with %v, want the refusal %q", command, names, group, h.Result, err, reason)
	}
	return h
}

func TestOnlyARuleForPreviewsAllowsThemAndItAllowsNothingElse(t *testing.T) {
	w := newWorld(t)
	w.inGroup(ann, "deploy", stackgroup.Spec{}, "web-prod", "")
	w.inGroup(ann, "deploy", previewOf("a", 1), "web-a", "allows previews")
	w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "accounts": ["*"], "options": ["*"]}`))
	w.inGroup(ann, "deploy", previewOf("a", 1), "web-a", "allows previews")

	w.policy(policyOf(previewRule, strings.NewReplacer("AROAWEB:*", mallory, "web-*", "other-*").Replace(previewRule)))
	w.inGroup(ann, "deploy", previewOf("a", 3), "web-a", "expires after 72h")
	w.inGroup(ann, "deploy", previewOf("a", -1), "web-a", "must expire")
	w.inGroup(ann, "deploy", previewOf("a", 1), "db-a", "is for stack db-a")
	w.inGroup(ann, "deploy", stackgroup.Spec{}, "web-a", "outside a preview")
	w.inGroup(ann, "destroy", stackgroup.Spec{}, "web-prod", "outside a preview")
	w.inGroup(ann, "destroy", previewOf("a", 0), "web-prod", "does not belong to preview a")

	w.inGroup(ann, "deploy", previewOf("a", 2), "web-a", "")
	w.inGroup(mallory, "deploy", previewOf("a", 2), "other-a", "the name a is taken")
	w.inGroup(mallory, "deploy", previewOf("z", 2), "other-z", "")
	w.inGroup(ann, "deploy", previewOf("b", 2), "web-b", "")
	w.inGroup(ann, "deploy", previewOf("c", 2), "web-c", "no further preview")
	w.inGroup(ann, "deploy", previewOf("b", 2), "web-b web-b2", "")
	w.inGroup(ann, "destroy", previewOf("a", 0), "web-a", "")
	w.inGroup(ann, "deploy", previewOf("c", 2), "web-c", "")
}

func TestAPrunedStackNeedsARuleForItsDestroy(t *testing.T) {
	const deploys = `{"principals": ["*"], "stacks": ["*"]}`
	w := newWorld(t)
	w.policy(policyOf(deploys))
	shop := stackgroup.Spec{Name: "shop", Prune: true}
	w.inGroup(ann, "deploy", shop, "api cron", "")
	w.inGroup(ann, "deploy", shop, "api", "allows destroy")
	w.policy(policyOf(deploys, `{"principals": ["*"], "stacks": ["cron"], "commands": ["destroy"]}`))
	h := w.inGroup(ann, "deploy", shop, "api", "")
	if got := w.stateKeys(); len(got) != 1 || len(h.Audit.Stacks) != 2 || !slices.Contains(h.Audit.Options, "prune") {
		t.Errorf("the states are %q and the audit record is %+v, want one state and a record of the prune", got, h.Audit)
	}
}

func TestAnExpiredPreviewIsAnnouncedAndItsDestroyIsRetried(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(previewRule))
	w.inGroup(ann, "deploy", previewOf("a", 2), "web-a", "")
	e := w.plane.Engine
	e.Start = w.StartExecution
	announced := 0
	previews := schedule.Previews{Engine: e, Announce: func(context.Context, schedule.Expiring) error {
		announced++
		return nil
	}}
	index := stackgroup.Index{Objects: e.Objects, States: stackstate.New(e.States, e.Log)}
	// sweep runs the cleanup of expired preview environments as if `after` had passed. It simulates that by backdating their timestamps.
	sweep := func(after time.Duration, want string) []string {
		t.Helper()
		err := index.Update(w.ctx, func(all stackgroup.Groups) error {
			for name, g := range all {
				g.Deployed = g.Deployed.Add(-after)
				g.Expires = g.Expires.Add(-after)
				g.Cleanup.Started = cmp.Or(g.Cleanup.Started, g.Deployed).Add(-after)
				all[name] = g
			}
			return nil
		})
		started, failures := previews.Expire(w.ctx)
		if got := fmt.Sprintf("%d announced, %d started, %d failed, %d left", announced, len(started), len(failures), len(w.stateKeys())); err != nil || got != want {
			t.Fatalf("the sweep has %s (%v, %v), want %s", got, failures, err, want)
		}
		return started
	}
	sweep(24*time.Hour, "0 announced, 0 started, 0 failed, 1 left")
	sweep(13*time.Hour, "1 announced, 0 started, 0 failed, 1 left")
	w.policy(`{"version": 1, "rules": [], "plans": [{"name": "frozen", "cel": "false"}]}`)
	sweep(12*time.Hour, "1 announced, 1 started, 0 failed, 1 left")
	sweep(time.Minute, "1 announced, 0 started, 1 failed, 1 left")
	w.policy(policyOf())
	started := sweep(5*time.Minute, "1 announced, 1 started, 1 failed, 0 left")
	sweep(5*time.Minute, "1 announced, 0 started, 0 failed, 0 left")
	if h := w.header(started[0]); h.Audit.Principal != run.Schedule || h.Counts.Deleted != 1 {
		t.Errorf("the destroy has the audit record %+v and the counts %+v, want a delete by the schedule", h.Audit, h.Counts)
	}
}

func TestARuleForPreviewsAllowsDestroyAndRollbackOfItsStacksByName(t *testing.T) {
	w := newWorld(t)
	byName := stackgroup.Spec{}
	w.inGroup(ann, "deploy", byName, "web-prod", "")
	w.policy(policyOf(strings.Replace(previewRule, `"destroy"`, `"destroy", "rollback"`, 1)))
	w.inGroup(ann, "deploy", previewOf("a", 1), "web-a web-a2", "")
	for _, command := range []runlog.Command{"rollback", "destroy"} {
		w.inGroup(ann, command, byName, "web-prod", "outside a preview")
		w.inGroup(ann, command, byName, "web-a web-prod", "outside a preview")
		w.inGroup(mallory, command, byName, "web-a", "no rule")
		w.inGroup(ann, command, byName, "web-a", "")
	}
	w.inGroup(ann, "rollback", previewOf("a", 0), "web-prod", "don't apply to rollback")
	if got := w.stateKeys(); len(got) != 2 {
		t.Errorf("the states are %q, want those of web-a2 and web-prod", got)
	}
	w.policy(policyOf(previewRule))
	w.inGroup(ann, "rollback", byName, "web-a2", "allows rollback")

	// An index that wrongly lists a permanent stack does not open it to the rule.
	w.policy(policyOf(strings.Replace(previewRule, `"destroy"`, `"destroy", "rollback"`, 1)))
	e := w.plane.Engine
	err := stackgroup.Index{Objects: e.Objects, States: stackstate.New(e.States, e.Log)}.Update(w.ctx, func(all stackgroup.Groups) error {
		permanent := all["a"].Stacks[0]
		permanent.Name = "web-prod"
		all.Join(stackgroup.Joining{Spec: previewOf("a", 1), Stack: permanent})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []runlog.Command{"rollback", "destroy"} {
		w.inGroup(ann, command, byName, "web-prod", "does not belong to preview a")
	}
}
