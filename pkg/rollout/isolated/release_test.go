package isolated_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestMain(m *testing.M) {
	isolated.Serve()
	os.Exit(m.Run())
}

func TestRolloutsOfEachReleaseReplayWithItsProgram(t *testing.T) {
	const data = "../../../internal/testsupport/releases/testdata"
	versions, err := releases.Versions(data)
	must(t, err)
	for _, version := range versions {
		dir := t.TempDir()
		_, err := releases.Unpack(data, version, releases.ControlPlane, dir)
		must(t, err)
		cloud, err := fakeaws.Load(filepath.Join(dir, "aws.json"))
		must(t, err)
		objects := map[string][]byte{}
		cloud.With(func(c *fakeaws.Contents) {
			for _, bucket := range c.Buckets {
				for key, object := range bucket {
					objects[key] = object.Body()
				}
			}
		})
		keys := slices.Sorted(maps.Keys(objects))
		replayed := 0
		for _, key := range keys {
			if !strings.HasPrefix(key, "slipway/rollouts/") || path.Base(key) != "order.json" {
				continue
			}
			var order spec.Order
			must(t, spec.Documents.Decode(key, objects[key], &order))
			job, ok := isolated.JobFor(order.Hash, order.Drivers)
			if !ok || !hasProgram(job.Release, order) {
				t.Fatalf("%s of release %s selects the release %q, %t", key, version, job.Release, ok)
			}
			job.Arguments = order.Arguments()
			for _, pageKey := range keys {
				if strings.HasPrefix(pageKey, path.Dir(key)+"/journal/") {
					var page struct {
						Entries []durable.ReplayEntry `json:"entries"`
					}
					must(t, spec.Documents.Decode(pageKey, objects[pageKey], &page))
					for _, e := range page.Entries {
						job.Recorded = append(job.Recorded, e.Record)
					}
				}
			}
			err := isolated.Run(t.Context(), job, rollout.Replay(nil), func(string) {})
			if hasEnded(objects[key], job.Recorded) && len(job.Recorded) > 0 { // A revert has recorded no calls.
				must(t, err)
			} else if waiting, ok := errors.AsType[*rollout.Waiting](err); !ok || waiting.Call.Seq != len(job.Recorded) {
				t.Errorf("the replay of %s ends with %v, want it to wait at call %d", key, err, len(job.Recorded))
			}
			replayed += len(job.Recorded)
		}
		if replayed == 0 {
			t.Errorf("the data of release %s has no recorded calls", version)
		}
	}
}

// hasEnded reports whether the generator has let a rollout run to its end. It does so for some environments and stacks, and a rejection
// ends one too.
func hasEnded(order []byte, calls []rollout.Record) bool {
	hasName := func(name string) bool { return strings.Contains(string(order), `"`+name+`"`) }
	isRejection := func(call rollout.Record) bool { return strings.Contains(fmt.Sprint(call.Answer), "result:reject") }
	return slices.ContainsFunc([]string{"trial", "vault", "race", "elsewhere", "flowing"}, hasName) || slices.ContainsFunc(calls, isRejection)
}

// hasProgram reports whether the program with the given name is the one that started a rollout. The current program has no name.
func hasProgram(name string, order spec.Order) bool {
	release, kept := rollout.ReleaseNamed(name)
	return kept && release.Hash(release.Drivers(order.Drivers)) == order.Hash
}

func TestAnUnknownProgramIsNotRun(t *testing.T) {
	if job, ok := isolated.JobFor("0123", nil); ok {
		t.Errorf("an unknown hash selects the release %q", job.Release)
	}
	err := isolated.Here(t.Context(), isolated.Job{Release: "0.0.1"}, rollout.Replay(nil), nil)
	if failure, ok := errors.AsType[*isolated.Failure](err); !ok || failure.Code != "program_changed" {
		t.Errorf("the job of an unknown release ends with %v", err)
	}
}

func TestTheErrorOfADriverWithoutDeployIsRecognizedAcrossProcesses(t *testing.T) {
	job := isolated.Job{Drivers: []rollout.Driver{{Name: "empty", Source: "x = 1\n"}}}
	if err := isolated.Run(t.Context(), job, rollout.Replay(nil), nil); !errors.Is(err, rollout.ErrNoDeploy) {
		t.Errorf("the job ends with %v, want %v", err, rollout.ErrNoDeploy)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
