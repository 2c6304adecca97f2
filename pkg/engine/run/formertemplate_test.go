package run_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// templateDigests returns the template digests in the sidecars of App and of the nested stacks of webApp, outermost first.
func (w *world) templateDigests(depth int) (digests []string) {
	w.Helper()
	name := "App"
	for range depth + 1 {
		sidecar, _, err := w.states.LoadSidecar(w.Context(), name, region)
		if err != nil {
			w.Fatal(err)
		}
		digests = append(digests, sidecar.Next.TemplateDigest)
		name += "~Kid"
	}
	return digests
}

func (w *world) failHalfway(s appStack) {
	w.Helper()
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})))
}

func TestACompleteRollbackRestoresTheDigestOfTheTemplate(t *testing.T) {
	for depth := range 3 {
		t.Run(fmt.Sprint(depth, " nested stacks"), func(t *testing.T) {
			w := newWorld(t)
			w.succeeded(w.deployAll(w.webApp("good", depth, false)))
			good := w.templateDigests(depth)

			w.failed(w.deployAll(w.webApp("bad", depth, true)))
			same(w, "the digests after an automatic rollback", good, w.templateDigests(depth))

			w.failHalfway(w.webApp("half", depth, true))
			half := w.templateDigests(depth)
			if half[0] == good[0] {
				t.Error("a half-deployed stack has the digest of its earlier template")
			}
			w.failed(w.deployAll(w.webApp("worse", depth, true)))
			same(w, "the digests after a rollback to a half-deployed version", half, w.templateDigests(depth))

			w.failHalfway(w.webApp("worst", depth, true))
			w.succeeded(w.rollBackApp())
			same(w, "the digests after a rollback of all deploys", good, w.templateDigests(depth))
		})
	}
}

func TestTheRollbackOfAnEarlierReleasesPlanLeavesTheTemplateUnknown(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.webApp("good", 0, false)))
	w.failHalfway(w.webApp("bad", 0, true))

	key := "slipway/runs/" + w.sidecar().Next.RunID + "/plan.json"
	stored, err := w.objects.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(stored.Body), `"formerTemplate"`) {
		t.Fatalf("the plan lacks the former template: %s", stored.Body)
	}
	w.putRaw(key, strings.Replace(string(stored.Body), `"formerTemplate"`, `"unknown"`, 1))

	w.succeeded(w.rollBackApp())
	same(w, "the digests", []string{""}, w.templateDigests(0))
}
