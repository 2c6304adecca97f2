package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/pagedlist"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

const bucketAccount = "111111111111"

// farBucket is a plane with the run log of --direct. Each request takes a second of virtual time while a command runs.
type farBucket struct {
	plane.Plane
	t       *testing.T
	objects objectstore.Store
	far     atomic.Bool
	// created is the creation time of the newest run.
	created time.Time
}

func newFarBucket(t *testing.T) *farBucket {
	b := &farBucket{t: t, created: time.Now().Add(-24 * time.Hour)}
	paged := pagedlist.Objects{Objects: &memory.Objects{}, OnPage: b.request}
	b.objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name != "list" {
			b.request()
		}
		return do(paged)
	})
	return b
}

func (b *farBucket) request() {
	if b.far.Load() {
		time.Sleep(time.Second)
	}
}

func (b *farBucket) Log() runlog.Store { return &objects.Store{Objects: b.objects} }

func (b *farBucket) States() *state.Store {
	return &state.Store{Objects: b.objects, Account: bucketAccount}
}

func (*farBucket) Capabilities() plane.Capabilities { return plane.Capabilities{} }
func (*farBucket) Close() error                     { return nil }

func (b *farBucket) Identity(context.Context) (account, region string, err error) {
	return bucketAccount, "eu-west-1", nil
}

func (b *farBucket) PlanViews(context.Context, string) ([]plan.StackView, error) {
	b.request()
	return nil, nil
}

func (b *farBucket) must(_ any, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// deployed stores the state of a stack, and returns the stack.
func (b *farBucket) deployed(account, name string) addrs.StackRef {
	states := b.States()
	if account != bucketAccount {
		states = states.OfAccount(account)
	}
	b.must(states.SaveWithSidecar(b.t.Context(), state.Save{
		Record: &state.Record{StackName: name, Region: "eu-west-1", Resources: map[string]*state.Resource{}, Outputs: map[string]any{"Url": "u"}},
		Next:   state.Generation{Account: account},
	}))
	return addrs.StackRef{Account: account, Region: "eu-west-1", Name: name}
}

// add stores a deployment and the runs of its stacks, which have the IDs "{id}-{stack}".
func (b *farBucket) add(id string, command runlog.Command, result runlog.Result, stacks ...addrs.StackRef) {
	for _, stack := range slices.Concat([]addrs.StackRef{{}}, stacks) {
		b.created = b.created.Add(time.Second)
		h := runlog.Header{
			RunID: id, Root: id, Kind: runlog.KindDeployment, Command: command, Stack: stack, Status: runlog.StatusClosed, Result: result,
			CreatedAt: b.created, StartedAt: b.created, FinishedAt: b.created.Add(time.Minute), Audit: &runlog.Audit{Name: "ann"},
		}
		if result == "" {
			h.Status = runlog.StatusOpen
			h.FinishedAt = time.Time{}
		}
		if stack.Name != "" {
			h.RunID += "-" + stack.Name
			h.Kind = runlog.KindStack
			h.Parent = id
			h.Audit = nil
			h.Counts.Created = 1
		}
		b.must(b.Log().CreateRun(b.t.Context(), h))
	}
}

func (b *farBucket) addMany(prefix string, n int, command runlog.Command, stacks ...addrs.StackRef) {
	for i := range n {
		b.add(fmt.Sprint(prefix, i), command, runlog.ResultSucceeded, stacks...)
	}
}

func runOn(t *testing.T, p plane.Plane, stdout, stderr io.Writer, line string) int {
	return Run(t.Context(), &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: stdout}, Err: views.Stream{Writer: stderr}},
		Getenv:  func(string) string { return "" },
		Clock:   clock.Real{},
		Open:    func(context.Context, GlobalFlags) (plane.Plane, error) { return p, nil },
	}, strings.Fields(line))
}

// run returns all that a command prints, and its round trips in a row.
func (b *farBucket) run(code int, line string) (out string, trips int) {
	b.t.Helper()
	b.far.Store(true)
	defer b.far.Store(false)

	var text strings.Builder
	began := time.Now()
	if got := runOn(b.t, b, &text, &text, line+" --direct"); got != code {
		b.t.Fatalf("%s exits with %d, want %d:\n%s", line, got, code, &text)
	}
	return text.String(), int(time.Since(began) / time.Second)
}

// rows returns the rows of `runs list`.
func (b *farBucket) rows(arguments string) (rows []views.RunEntry) {
	b.t.Helper()
	var text strings.Builder
	runOn(b.t, b, &text, io.Discard, "runs list --json --direct "+arguments)
	b.must(nil, json.Unmarshal([]byte(text.String()), &rows))
	return rows
}

func (b *farBucket) wantRows(arguments string, want ...string) {
	b.t.Helper()
	var got []string
	for _, e := range b.rows(arguments) {
		got = append(got, e.RunID)
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("runs list %s has %v, want %v", arguments, got, want)
	}
}

func TestFindingARunOrAStackTakesFewRoundTripsAfterALongHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFarBucket(t)
		var stacks []addrs.StackRef
		for n := range 30 {
			stacks = append(stacks, b.deployed(bucketAccount, fmt.Sprint("S", n)))
		}
		b.addMany("d", 100, runlog.CommandDeploy, stacks...)

		// The identity would take one more round trip.
		for _, c := range []struct {
			line, has string
			most      int
		}{
			{"runs list", "d80", 2},
			{"runs list S1", "d80-S1", 4},
			{"runs show S1", "d99-S1", 5},
			{"runs show latest", "d99", 9},
			{"events S1", "d94-S1", 6},
			{"diagnose S1", "d99-S1", 6},
			{"outputs S1", "Url", 3},
			{"state show S1", "S1", 3},
		} {
			out, trips := b.run(ExitDone, c.line)
			clitest.Output(t, out).Has(c.has)
			if trips > c.most {
				t.Errorf("%s takes %d round trips in a row, want at most %d", c.line, trips, c.most)
			}
		}

		if row := b.rows("")[0]; !slices.Equal(row.Stacks[:3], []string{"S0", "S1", "S2"}) || len(row.Stacks) != 30 {
			t.Errorf("a row has the stacks %v, want all 30 in their order", row.Stacks)
		}
	})
}

func TestAnOldRunInAnotherAccountKeepsANameAmbiguous(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFarBucket(t)
		b.addMany("theirs", 1, runlog.CommandDeploy, b.deployed("222222222222", "Web"))
		b.addMany("ours", 40, runlog.CommandDeploy, b.deployed(bucketAccount, "Web"))

		for _, line := range []string{"runs show Web", "events Web", "cancel Web"} {
			out, _ := b.run(ExitFailed, line)
			clitest.Output(t, out).Has("is in several accounts")
		}
	})
}

func TestNewerRunsHideNeitherAnOpenRunNorTheLastChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFarBucket(t)
		web := b.deployed(bucketAccount, "Web")
		api := b.deployed(bucketAccount, "Api")
		b.add("open", runlog.CommandDeploy, "", web)
		b.add("failed", runlog.CommandDeploy, runlog.ResultFailed, api)
		b.addMany("d", 40, runlog.CommandDeploy, web)
		b.addMany("drift", 40, tasks.Drift, api)

		for line, want := range map[string]string{"runs show Web": "open-Web", "runs show Api": "failed-Api", "events Api": "failed-Api"} {
			out, _ := b.run(ExitDone, line)
			clitest.Output(t, out).Has(want)
		}

		b.wantRows("--limit 2", "d39", "d38")
		b.wantRows("--status failed", "failed")
		b.wantRows("Api", "failed-Api")
		for arguments, want := range map[string]string{"": "open", "Web": "open-Web"} {
			if last := b.rows(arguments)[defaultListedRuns]; last.RunID != want || last.Counts.Created != 1 {
				t.Errorf("runs list %s ends with %s and %+v, want %s with its stack's counts", arguments, last.RunID, last.Counts, want)
			}
		}
	})
}

func TestTheRowOfAnOpenDeploymentAddsUpItsStacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFarBucket(t)
		b.add("open", runlog.CommandDeploy, "", b.deployed(bucketAccount, "Web"), b.deployed(bucketAccount, "Api"))

		if row := b.rows("--limit 1")[0]; row.Counts.Created != 2 {
			t.Errorf("the row has the counts %+v, want those of both stacks", row.Counts)
		}
	})
}

func TestAListOfSeveralStacksHasNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFarBucket(t)
		busy := b.deployed(bucketAccount, "Shop-Busy")
		b.addMany("quiet", 5, runlog.CommandDeploy, b.deployed(bucketAccount, "Shop-Quiet"))
		b.addMany("busy", 2, runlog.CommandDeploy, busy)
		b.addMany("drift", 15, tasks.Drift, busy)

		b.wantRows("--stack Shop-* --limit 3", "busy1-Shop-Busy", "busy0-Shop-Busy", "quiet4-Shop-Quiet")
	})
}

// listingsOfAPlane is a control plane that counts its listings of runs, and refuses each submission.
type listingsOfAPlane struct {
	*farBucket
	listings, atSubmit atomic.Int32
}

func (p *listingsOfAPlane) Capabilities() plane.Capabilities {
	return plane.Capabilities{Reports: struct{ plane.Reports }{}, Queries: struct{ plane.Queries }{}}
}

func (p *listingsOfAPlane) Log() runlog.Store {
	return intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		if c.Name == "list runs" {
			p.listings.Add(1)
		}
		return do(p.farBucket.Log())
	})
}

func (p *listingsOfAPlane) Submit(context.Context, *assembly.Assembly, []*assembly.Stack, run.Submission) (string, error) {
	p.atSubmit.CompareAndSwap(0, p.listings.Load())
	return "", io.ErrClosedPipe
}

func TestACommandListsTheRunsOfItsStackOnceOnAControlPlane(t *testing.T) {
	for _, line := range []string{"outputs Web Url", "drift Web", "rollback Web --yes"} {
		p := &listingsOfAPlane{farBucket: newFarBucket(t)}
		p.addMany("d", 3, runlog.CommandDeploy, p.deployed(bucketAccount, "Web"))

		var text strings.Builder
		runOn(t, p, &text, &text, line)

		if n := p.atSubmit.Load(); n != 1 {
			t.Errorf("%s lists the runs %d times before it submits, want once:\n%s", line, n, &text)
		}
	}
}
