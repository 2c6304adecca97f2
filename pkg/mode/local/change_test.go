package local

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// kinds says how many resources of an assembly a deploy creates, updates, replaces and deletes.
type kinds struct{ created, updated, replaced, deleted int }

// changes lists the expected counts of {created, updated, replaced, deleted} resources for each test app, with one entry per deploy. The
// first entry is the initial deploy. An app with three versions is deployed in the order 1, 2, 3, 2, 1.
var changes = map[string][]kinds{
	// The queue is updated in place, replaced because its name changes, and given a new logical ID. Then these changes are reversed.
	"one-queue": {{1, 0, 0, 0}, {0, 1, 0, 0}, {0, 0, 1, 0}, {1, 0, 0, 1}, {1, 0, 0, 1}, {0, 0, 1, 0}, {0, 1, 0, 0}},
	// The middle resource of the chain is replaced, which updates the two resources that use its name. Then the first resource's value
	// changes. The second resource is unaffected, because it uses only the first resource's name.
	"chain-10":          {{10, 0, 0, 0}, {0, 2, 1, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}, {0, 2, 1, 0}},
	"diamond":           {{4, 0, 0, 0}, {1, 1, 0, 0}, {0, 1, 0, 1}},
	"fan-out-80":        {{80, 0, 0, 0}, {5, 0, 0, 10}, {10, 0, 0, 5}},
	"substitute":        {{10, 0, 0, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}},
	"conditions":        {{4, 0, 0, 0}, {1, 3, 0, 1}, {1, 3, 0, 1}},
	"mappings":          {{5, 0, 0, 0}, {0, 2, 0, 0}, {0, 2, 0, 0}},
	"parameters":        {{9, 0, 0, 0}, {0, 2, 0, 0}, {0, 2, 0, 0}},
	"deletion-policies": {{5, 0, 0, 0}, {0, 0, 0, 3}, {3, 0, 0, 0}},
	// The role has no tags of its own, and inherits the stack's tags.
	"tags":            {{6, 0, 0, 0}, {0, 6, 0, 0}, {0, 6, 0, 0}},
	"unicode":         {{4, 0, 0, 0}, {0, 2, 0, 0}, {0, 2, 0, 0}},
	"deep-properties": {{5, 0, 0, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}},
	"outputs":         {{1, 0, 0, 0}, {}, {}},
	"fixed-names":     {{7, 0, 0, 0}, {0, 0, 7, 0}, {0, 0, 7, 0}},
	"custom-resource": {{7, 0, 0, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}},
	// The function's code and the route's path are updated. The permission can't be updated, so it is replaced.
	"http-api": {{8, 0, 0, 0}, {0, 2, 1, 0}, {0, 2, 1, 0}},
	"workflow": {{10, 0, 0, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}},
	// Returning to the first version removes an export together with its last import.
	"two-stacks": {{5, 0, 0, 0}, {0, 1, 0, 0}, {0, 1, 0, 0}},
}

func TestGeneratedAssembliesChangeAsExpectedBetweenVersions(t *testing.T) {
	sample.Slow(t)
	specs := must(gen.Assemblies(t.TempDir()))(t)
	for _, spec := range sample.Few(t, specs) {
		if spec.Versions < 2 {
			continue
		}
		t.Run(spec.Name, func(t *testing.T) {
			versions := upAndDown(spec.Versions)
			want := changes[spec.Name]
			if len(want) != len(versions) {
				t.Fatalf("the kinds of %d deploys are stated, %d are made", len(want), len(versions))
			}
			p := openPlane(t, Options{Dir: t.TempDir()})
			var asm *assembly.Assembly
			for i, v := range versions {
				asm = variant(t, spec.Name, v)
				before := liveKeys(t, p)
				h := submit(t, p, asm, run.Submission{
					Command: runlog.CommandDeploy, Options: request.Options{ForceStatefulRecreation: true},
				})
				where := fmt.Sprintf("deploy %d, of version %d", i+1, v)
				if h.Result != runlog.ResultSucceeded {
					t.Fatalf("%s: got %s, want SUCCEEDED: %s", where, h.Result, describeRun(t, p, h))
				}
				if got := kindsOf(h); got != want[i] || h.Counts.Failed+h.Counts.Skipped != 0 {
					t.Errorf("%s: counts %+v, want %+v", where, h.Counts, want[i])
				}
				after := liveKeys(t, p)
				gone, come := without(before, after), without(after, before)
				if g, c := want[i].deleted+want[i].replaced, want[i].created+want[i].replaced; len(gone) != g || len(come) != c {
					t.Errorf("%s: %d resources have gone and %d have come, want %d and %d:\n%s\n%s",
						where, len(gone), len(come), g, c, strings.Join(gone, "\n"), strings.Join(come, "\n"))
				}
				checkDeployed(t, p, asm, where)
				unchanged(t, p, asm, where)
			}
			destroyAll(t, p, asm)
		})
	}
}

func kindsOf(h runlog.Header) kinds {
	return kinds{h.Counts.Created, h.Counts.Updated, h.Counts.Replaced, h.Counts.Deleted}
}

// upAndDown counts from 1 to n and back.
func upAndDown(n int) []int {
	var out []int
	for v := 1; v <= n; v++ {
		out = append(out, v)
	}
	for v := n - 1; v >= 1; v-- {
		out = append(out, v)
	}
	return out
}

// variant reads one version of a generated assembly.
func variant(t *testing.T, name string, v int) *assembly.Assembly {
	t.Helper()
	spec := must(gen.Variant(filepath.Join(t.TempDir(), fmt.Sprintf("%s-%d", name, v)), name, v))(t)
	return readAssembly(t, spec.Dir)
}

func readAssembly(t *testing.T, dir string) *assembly.Assembly {
	t.Helper()
	return must(assembly.Read(dir))(t)
}

// checkDeployed checks the result of a finished deploy: every reference is correct, the live resources match the state, every run is closed
// with one final event, and no lock remains.
func checkDeployed(t *testing.T, p *Plane, asm *assembly.Assembly, where string) {
	t.Helper()
	for _, s := range asm.Stacks {
		if c := checkStack(t, p, s); len(c.problems) > 0 {
			t.Errorf("%s: the live resources differ from the template:\n%s", where, strings.Join(c.problems, "\n"))
		}
	}
	checkConsistent(t, p, where)
}

// checkConsistent checks that the live resources match the state, and that no run or lock remains open.
func checkConsistent(t *testing.T, p *Plane, where string) {
	t.Helper()
	if d := liveDiffers(t, p); d != "" {
		t.Errorf("%s: the live resources differ from the state: %s", where, d)
	}
	checkRunsClosed(t, p, where)
}

// checkRunsClosed checks that every run is closed with one final event, and that no lock remains.
func checkRunsClosed(t *testing.T, p *Plane, where string) {
	t.Helper()
	ctx := context.Background()
	runs := must(p.Log().ListRuns(ctx, runlog.Filter{}))(t)
	for _, h := range runs {
		if h.Status != runlog.StatusClosed {
			t.Errorf("%s: run %s (%s of %s%s) is %s", where, h.RunID, h.Command, h.Kind, h.Stack.Name, h.Status)
			continue
		}
		events := must(p.Log().Events(ctx, h.RunID, ""))(t)
		n := 0
		for _, ev := range events {
			if ev.Type == runlog.RunFinished {
				n++
				if ev.Result != h.Result {
					t.Errorf("%s: run %s is %s, its last event says %s", where, h.RunID, h.Result, ev.Result)
				}
			}
		}
		if n != 1 {
			t.Errorf("%s: run %s (%s of %s%s) has %d events that it has finished", where, h.RunID, h.Command, h.Kind, h.Stack.Name, n)
		}
		if h.Kind == runlog.KindStack {
			if locked, err := p.States().LockedRegions(ctx, h.Stack.Name); err != nil || len(locked) > 0 {
				t.Errorf("%s: a lock of %s stands in %v (%v)", where, h.Stack.Name, locked, err)
			}
		}
	}
}

// unchanged deploys again, and checks that there are no changes.
func unchanged(t *testing.T, p *Plane, asm *assembly.Assembly, where string) {
	t.Helper()
	h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
	if c := h.Counts; h.Result != runlog.ResultSucceeded || c.Created+c.Updated+c.Replaced+c.Deleted+c.Failed+c.Skipped != 0 {
		t.Errorf("%s: a redeploy is not without changes: %+v: %s", where, c, describeRun(t, p, h))
	}
}

// destroyAll destroys the stacks of an assembly and checks that nothing is left: no resource, no state.
func destroyAll(t *testing.T, p *Plane, asm *assembly.Assembly) {
	t.Helper()
	h := submit(t, p, asm, run.Submission{Command: runlog.CommandDestroy, Options: request.Options{DeleteRetained: true}})
	if h.Result != runlog.ResultSucceeded {
		t.Errorf("destroy: %s", describeRun(t, p, h))
	}
	if left := liveKeys(t, p); len(left) != 0 {
		t.Errorf("destroy has left %s", strings.Join(left, ", "))
	}
	refs, err := p.States().List(context.Background())
	if err != nil || len(refs) != 0 {
		t.Errorf("destroy has left the records of %v (%v)", refs, err)
	}
	checkConsistent(t, p, "destroy")
}

// liveKeys lists the sandbox's resources, sorted.
func liveKeys(t *testing.T, p *Plane) []string {
	t.Helper()
	live := must(p.Sandbox().List(context.Background(), sandbox.Filter{}))(t)
	var keys []string
	for _, r := range live {
		keys = append(keys, r.Region+" "+r.Type+" "+r.Identifier)
	}
	slices.Sort(keys)
	return keys
}

// without returns the elements of a that are not in b.
func without(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}

// liveDiffers compares the sandbox's resources with the state of all stacks. It returns "" when they are the same.
func liveDiffers(t *testing.T, p *Plane) string {
	t.Helper()
	ctx := context.Background()
	live := must(p.Sandbox().List(ctx, sandbox.Filter{}))(t)
	recorded := map[string]int{}
	refs := must(p.States().List(ctx))(t)
	for _, ref := range refs {
		rec, _, err := p.States().Load(ctx, ref.Stack, ref.Region)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range rec.Resources {
			if r.ResourceType == "AWS::CloudFormation::Stack" {
				continue // Skip the nested stack itself. Its resources are counted from its own state.
			}
			recorded[ref.Region+" "+r.ResourceType+" "+r.PhysicalID]++
		}
	}
	var out []string
	for _, r := range live {
		region := r.Region
		if region == sandbox.GlobalRegion {
			// The sandbox lists a global resource under no real region, but the state lists it under its stack's region. Find that region.
			for _, ref := range refs {
				if recorded[ref.Region+" "+r.Type+" "+r.Identifier] > 0 {
					region = ref.Region
				}
			}
		}
		key := region + " " + r.Type + " " + r.Identifier
		if recorded[key] == 0 {
			out = append(out, "lives and is in no record: "+key)
		}
		recorded[key]--
	}
	for key, n := range recorded {
		if n > 0 {
			out = append(out, "is in a record and does not live: "+key)
		}
	}
	slices.Sort(out)
	return strings.Join(out, "\n")
}
