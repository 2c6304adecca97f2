package remote_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheHeaderOfALargeRefusalFitsAnItem(t *testing.T) {
	w := newWorld(t)
	w.policy(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}], "plans": [{"name": "tags", "cel": "changes.filter(c, !has(c.properties.Tags))"}]}`)
	var resources []string
	var stacks []testfiles.Stack
	for n := range 300 {
		resources = append(resources, fmt.Sprintf(`"%s%d": {"Type": "AWS::SNS::Topic"}`, strings.Repeat("Topic", 40), n))
	}
	for n := range 4 {
		stacks = append(stacks, testfiles.Stack{ID: fmt.Sprint("web-", n), Template: "t.json"})
	}
	asm := w.synthesized(map[string]string{
		"manifest.json": testfiles.Manifest(stacks...),
		"t.json":        `{"Resources": {` + strings.Join(resources, ",") + `}}`,
	})
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	h := w.header(id)
	if body, err := runlog.Encode(h); err != nil || len(body) > 350<<10 {
		t.Errorf("the header has %d bytes (%v), which is too much for a DynamoDB item", len(body), err)
	}
	w.failed(id, fmt.Sprintf("the run has %d more", 4*300-(len(h.Diagnostics)-1)))
	w.failed(id, "web-3/")
}

func TestTheAuditRecordSaysThatNobodyFollowsADetachedRun(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf())
	asm := w.synthesized(webApp())

	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Detach: true})
	if err != nil {
		t.Fatal(err)
	}

	events := w.events(id)
	end := events[len(events)-1]
	if end.Result != runlog.ResultFailed {
		t.Errorf("the run ends as %s, want a failure", end.Result)
	}
	if !slices.Contains(end.Audit.Options, audit.Detach) {
		t.Errorf("the run has the options %q, want detach among them", end.Audit.Options)
	}
}

func TestAPreviewExpiresWithTheCurrentExternalIDOfItsRole(t *testing.T) {
	const role = `"roles": [{"arn": "arn:aws:iam::123456789012:role/slipway-execution-web", "externalId": "%s", "sourceIdentity": true}], `
	previewsWith := func(id string) string {
		return strings.Replace(previewRule, `"previews"`, fmt.Sprintf(role, id)+`"previews"`, 1)
	}
	otherRule := "{" + fmt.Sprintf(role, "other") + `"principals": ["*"], "stacks": ["db"]}`
	for _, c := range []struct {
		name, policy string
		// copied is the external ID that release 0.4.0 has stored in the index of groups.
		copied, want string
	}{
		{"after a rotation", policyOf(otherRule, previewsWith("after")), "", "after"},
		{"after its rule was removed", policyOf(otherRule), "", "other"},
		{"after an upgrade and a rotation", policyOf(previewsWith("after")), "before", "after"},
		{"after an upgrade and the removal of its role", policyOf(), "before", "before"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			e := w.plane.Engine
			e.Plane = "arn:aws:states:us-east-1:123456789012:stateMachine:slipway-run"
			e.Start = func(context.Context, string, []byte) error { return nil }
			index := stackgroup.Index{Objects: e.Objects, States: stackstate.New(e.States, e.Log)}
			hasCopy := func() bool {
				stored, err := e.Objects.Get(w.ctx, layout.Groups.Key(index.States.Prefix()))
				if err != nil {
					t.Fatal(err)
				}
				return strings.Contains(string(stored.Body), "externalId")
			}
			w.policy(policyOf(previewsWith("before")))
			w.inGroup(ann, "deploy", previewOf("a", 1), "web-a", "")
			if hasCopy() {
				t.Error("the deploy has stored the external ID in the index of groups")
			}
			w.policy(c.policy)
			err := index.Update(w.ctx, func(all stackgroup.Groups) error {
				g := all["a"]
				g.Expires = g.Deployed.Add(-time.Hour)
				g.Stacks[0].Role.ExternalID = c.copied
				all["a"] = g
				return nil
			})
			started, failures := schedule.Previews{Engine: e, Announce: func(context.Context, schedule.Expiring) error { return nil }}.Expire(w.ctx)
			if err != nil || len(started) != 1 || failures != nil {
				t.Fatal(err, started, failures)
			}
			req, err := e.Request(w.ctx, started[0])
			if err != nil {
				t.Fatal(err)
			}
			needsCopy := c.want == c.copied
			if got := req.Stacks[0].Role; got.ExternalID != c.want || hasCopy() != needsCopy || (!needsCopy && got.SourceIdentity != run.Schedule) {
				t.Errorf("the destroy uses %+v, and that the index has a copy is %t; want the external ID %s", got, hasCopy(), c.want)
			}
		})
	}
}
