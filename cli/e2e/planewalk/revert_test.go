//go:build !localonly

package planewalk

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (w *walk) versionsIn(e environment) (list []views.StackVersions) {
	o := w.command(developer, "", "revert", "--list", "--account", e.account, "--json")
	w.check(o.err())
	w.check(json.Unmarshal([]byte(o.stdout), &list))
	return list
}

// consentIn returns the flags that end the holds of an environment.
func (w *walk) consentIn(e environment) (flags []string) {
	for _, stack := range w.versionsIn(e) {
		if stack.HeldBy != "" {
			flags = append(flags, "--allow-change", "revert="+stack.HeldBy)
		}
	}
	return flags
}

// revertStacks runs `slipway revert`. judgeBoard then compares the cloud with the commit of each restored version.
func (w *walk) revertStacks() {
	e := choose(w, []environment{development, production, production})
	listed := w.versionsIn(e)
	if len(listed) == 0 {
		return
	}

	args := []string{"revert", "**"}
	if stack := choose(w, listed); len(stack.Versions) > 0 && w.chance(30) {
		args = append(args, "--to", choose(w, stack.Versions).ID)
	}
	if w.chance(20) {
		args[1] = choose(w, listed).Stack
	}
	if w.chance(70) {
		args = append(args, "--force-stateful-recreation")
	}
	if w.chance(25) {
		w.risk(w.commits[choose(w, slices.Sorted(maps.Keys(w.commits)))], e)
	}
	w.change(nil, e, args...)
}

// judgeHold follows the holds through the runs of a stack.
func (w *walk) judgeHold(h runlog.Header, outcome string) {
	audit := w.header(h.Root).Audit
	changed := h.Counts.Changes()
	switch {
	case h.Command == runlog.CommandDestroy:
		delete(w.held, h.Stack)
	case h.Command != runlog.CommandDeploy || outcome == cleanedUp:
	case h.Provenance.Reversal != nil:
		w.held[h.Stack] = w.held[h.Stack] || (changed && outcome != rolledBack && !h.Provenance.Reversal.Automatic)
	case audit.Revert == nil:
		named := slices.ContainsFunc(audit.AllowChange, func(value string) bool { return strings.HasPrefix(value, "revert=") })
		if w.held[h.Stack] && changed && !named && len(audit.Reviews) == 0 {
			w.broken(staysBack, "run %s has changed %s", h.Root, h.Stack)
		}
		if h.Result != runlog.ResultFailed {
			delete(w.held, h.Stack)
		}
	}
}

// inProduction deploys some versions to production, and returns the last.
func (w *walk) inProduction(count int) (v *version) {
	w.putPolicy(false, nil)
	for range count {
		v = w.commit()
		v.topic = "topic"
		for _, template := range templates {
			v.values[template] = v.name
		}
		for file, text := range w.app.assembly(v) {
			testfiles.Write(w, filepath.Join(w.dir, v.name), file, text)
		}

		w.change(v, production, append([]string{"deploy"}, w.selectors(production, stacks)...)...)
		w.pause()
	}
	return v
}

func (w *walk) newestRun() runlog.Header {
	all, err := w.runs.ListRuns(w.Context(), runlog.Filter{})
	w.check(err)
	return all[slices.IndexFunc(all, func(h runlog.Header) bool { return h.Kind == runlog.KindDeployment && tasks.Changes(h.Command) })]
}

func (w *walk) wantInProduction(name string) {
	w.Helper()
	if got := w.cloud.valuesIn(production, web)["InnerSecond"]; got != name {
		w.Fatalf("production runs %s, want %s", got, name)
	}
}

func TestOneApprovalCoversARevertDuringAFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWalk(t, 1)
		w.inProduction(2)
		w.putPolicy(true, []string{`{"reason": "the sale", "until": "2100-01-01T00:00:00Z", "stacks": ["*"]}`})

		w.change(nil, production, "revert", "**")
		waiting := w.run(developer, nil, "runs", "watch", w.newestRun().RunID, "--until-approval")
		clitest.Output(t, waiting.stdout).Has("NEEDS APPROVAL")
		w.wantInProduction("v2")

		w.check(w.run(approver, nil, "runs", "approve", w.newestRun().RunID, "--yes").err())
		w.pause()
		w.wantInProduction("v1")
	})
}

func TestARuleForRevertAllowsNoDeploy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWalk(t, 1)
		newest := w.inProduction(2)
		policy := fmt.Sprintf(`{"version": 1, "rules": [{"principals": [%q], "stacks": ["*"], "accounts": [%q], "commands": ["revert"], "roles": [%q]}]}`,
			string(developer), production.account, production.role())
		_, err := w.engine.Objects.Put(t.Context(), layout.PolicyKey, []byte(policy), objectstore.Condition{})
		w.check(err)

		w.check(w.run(developer, nil, "revert", "**", "--dry-run").err())
		w.change(nil, production, "revert", "**")
		w.pause()
		w.wantInProduction("v1")

		w.change(newest, production, slices.Concat([]string{"deploy"}, w.selectors(production, stacks), w.consentIn(production))...)
		w.pause()
		if h := w.newestRun(); !h.Failure.HasCode(codes.NotAdmitted) {
			t.Errorf("the deploy has ended with %+v", h.Failure)
		}
	})
}

func TestAnUploadCannotPassForARevert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWalk(t, 1)
		w.inProduction(2)

		id := w.uploadVersion(w.commit(), map[string]any{
			"version": 1, "stacks": w.selectors(production, stacks), "role": production.role(), "region": production.region,
			"options": map[string]any{"revert": map[string]any{}},
		}, nil)
		w.pause()

		if h := w.header(id); !h.Failure.HasCode("invalid_submission") {
			t.Errorf("the upload has ended with %+v", h.Failure)
		}
		w.wantInProduction("v2")
	})
}

func TestTheRollbackOfAHealthyStackAsksNobodyAndNamesRevert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWalk(t, 1)
		w.inProduction(1)
		w.putPolicy(true, nil)

		o := w.run(developer, nil, "rollback", w.app.stack(production, web).Name, "--account", production.account, "--region", production.region, "--yes")

		w.check(o.err())
		clitest.Output(t, o.stdout+o.stderr).Has("There is nothing to roll back", "slipway revert").Lacks("approv")
	})
}
