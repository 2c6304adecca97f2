package remote_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const stillMissing = "still missing context when it was synthesized: ssm:db-host"

func appWithMissingContext() map[string]string {
	files := webApp()
	files["manifest.json"] = strings.Replace(files["manifest.json"], "{", `{"missing": [{"key": "ssm:db-host", "provider": "ssm", "props": {}}],`, 1)
	return files
}

func TestEveryEntranceRefusesMissingContext(t *testing.T) {
	s := newStaging(t, toStaging)
	asm := s.synthesized(appWithMissingContext())
	s.order.Stacks = spec.StacksOf(asm)
	s.refused(s.rolloutsAs(ann).Begin(s.ctx, s.order, spec.Secrets{}, asm), stillMissing)

	s.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"]}]}`)
	x := inboxExecution(s.world, "web", "app.zip", zipped(t, appWithMissingContext()))
	s.startUpload(x)
	s.failed(x.RunID, stillMissing)

	// Every mode prepares the requests of its commands in this way.
	prepare := func(sub run.Submission) error {
		_, err := submit.Desk{Engine: s.plane.Engine, Account: sandbox.DefaultAccount, Region: sandbox.DefaultRegion}.Prepare(s.ctx, asm, asm.Stacks, sub)
		return err
	}
	s.refused(prepare(run.Submission{Command: runlog.CommandDeploy}), stillMissing)
	s.refused(prepare(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}), stillMissing)
	s.must(prepare(run.Submission{Command: runlog.CommandRollback}))
	if left := s.stateKeys(); len(left) != 0 {
		t.Errorf("state was written: %v", left)
	}
}

func TestARevertReturnsToAStoredVersionWithMissingContext(t *testing.T) {
	s := newStaging(t, toProduction)
	first := s.order.ID
	store := versions.StoreOf(s.plane.Engine)
	s.must(store.PutAssembly(s.ctx, first, s.synthesized(appWithMissingContext()), nil)) // as an earlier release could
	s.must(s.begin(ann))
	s.advanceTo("SUCCEEDED", 1)
	dir := t.TempDir()
	_, err := store.Extract(s.ctx, first, dir, false)
	s.must(err)
	stored, err := assembly.Read(dir)
	s.must(err)
	s.refused(stored.CheckContext(), stillMissing)

	s.nextRollout(func(*spec.Order) {})
	s.must(s.rolloutsAs(ann).Begin(s.ctx, s.order, spec.Secrets{Parameters: map[string]map[string]map[string]string{"production": {"web": {"Secret": "second"}}}}, s.synthesized(webApp())))
	s.advanceTo("SUCCEEDED", 1)
	s.must(s.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	s.advanceTo("SUCCEEDED", 1)
	s.wantSecretIn("222222222222")
}

func TestALookupOrAnEqualNameOfAnotherStackDoesNotStopACaller(t *testing.T) {
	stack := func(id, name, account string) string {
		return `"` + id + `": {"type": "aws:cloudformation:stack", "environment": "aws://` + account + `/us-east-1",
			"properties": {"stackName": "` + name + `", "templateFile": "template.json"}}`
	}
	stacks := []string{stack("Blue", "api", sandbox.DefaultAccount), stack("Green", "api", sandbox.DefaultAccount), stack("Prod", "prod", "222222222222")}
	dir := testfiles.Dir(t, map[string]string{
		"template.json": valueTemplate(`"v"`, false),
		"manifest.json": `{"version": "55.0.0", "artifacts": {` + strings.Join(stacks, ",") + `},
			"missing": [{"key": "ssm:db-host", "provider": "ssm", "props": {"account": "222222222222", "region": "us-east-1"}}]}`,
	})

	for _, c := range []struct {
		stacks  []string
		prunes  bool
		refusal string
	}{
		{stacks: []string{"Blue"}},
		{stacks: []string{"Prod"}, refusal: stillMissing},
		{stacks: []string{"Blue", "Green"}, refusal: "two stacks have one name"},
		{stacks: []string{"Blue"}, prunes: true, refusal: "two stacks have one name"},
	} {
		w := newWorld(t)

		// The caller has not confined the assembly, so only the control plane checks it.
		asm, err := assembly.ReadPartial(dir)
		if err != nil {
			t.Fatal(err)
		}

		sub := run.Submission{Command: runlog.CommandDeploy}
		if c.prunes {
			sub.Options.Group = stackgroup.Spec{Name: "shop", Prune: true}
		}

		selected := slices.DeleteFunc(slices.Clone(asm.Stacks), func(s *assembly.Stack) bool { return !slices.Contains(c.stacks, s.ID) })

		id, err := w.as(ann).Submit(w.ctx, asm, selected, sub)
		if err != nil {
			t.Fatal(err)
		}

		if c.refusal != "" {
			w.failed(id, c.refusal)
		} else if h := w.header(id); h.Result != runlog.ResultSucceeded {
			t.Errorf("the deploy of %v has ended as %s: %v", c.stacks, h.Result, h.Diagnostics)
		}
	}
}
