package local

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testworld/machines"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	stores "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// firstRelease is the commit of release 0.1.0. The script testdata/releases/make.sh describes that release's test data. The data of later
// releases is in internal/testsupport/releases.
const firstRelease = "2baf932"

// unpacked returns a directory with the data that a release wrote.
func unpacked(t *testing.T, name string) string {
	t.Helper()
	packed := must(os.Open(filepath.Join("testdata", "releases", name+".tar.gz")))(t)
	defer packed.Close()
	plain := must(gzip.NewReader(packed))(t)
	dir := t.TempDir()
	for files := tar.NewReader(plain); ; {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		if err != nil {
			t.Fatal(err)
		}
		if file.Typeflag != tar.TypeReg {
			continue
		}
		body, err := io.ReadAll(files)
		path := filepath.Join(dir, filepath.FromSlash(file.Name))
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, body, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// releasedApp returns the assembly that the earlier releases deployed, limited to the named stacks.
func releasedApp(t *testing.T, names ...string) *assembly.Assembly {
	t.Helper()
	asm := must(assembly.Read(filepath.Join("testdata", "releases", "app")))(t)
	var chosen []*assembly.Stack
	for _, s := range asm.Stacks {
		for _, name := range names {
			if s.Name == name {
				chosen = append(chosen, s)
			}
		}
	}
	if len(chosen) != len(names) {
		t.Fatalf("of %v the app has %d", names, len(chosen))
	}
	asm.Stacks = chosen
	return asm
}

func TestTheFolderOfAnEarlierReleaseStillWorks(t *testing.T) {
	p := openPlane(t, Options{Dir: unpacked(t, firstRelease)})
	for _, step := range []struct {
		name    string
		command runlog.Command
		stacks  []string
		want    runlog.Counts
	}{
		{"what is deployed has no changes", runlog.CommandDeploy, []string{"steady"}, runlog.Counts{Unchanged: 3}},
		{"the run in flight was followed to its end, and the rest of it is deployed", runlog.CommandDeploy, []string{"cut"}, runlog.Counts{Created: 1, Unchanged: 3}},
		{"an interrupted deploy is undone by its journal", runlog.CommandRollback, []string{"halted"}, runlog.Counts{Deleted: 2}},
		{"so is one that has failed", runlog.CommandRollback, []string{"stuck"}, runlog.Counts{Deleted: 1}},
		{"an interrupted one is deployed anew", runlog.CommandDeploy, []string{"halted"}, runlog.Counts{Created: 3}},
		{"everything is destroyed", runlog.CommandDestroy, []string{"halted", "steady", "undone", "stuck", "cut"}, runlog.Counts{Deleted: 10}},
	} {
		h := submit(t, p, releasedApp(t, step.stacks...), run.Submission{Command: step.command, Options: request.Options{DeleteRetained: true}})
		if h.Result != runlog.ResultSucceeded || h.Counts != step.want {
			t.Fatalf("%s: got %+v %s; want SUCCEEDED with %+v", step.name, h.Counts, describeRun(t, p, h), step.want)
		}
	}
	left, err := p.Sandbox().List(t.Context(), sandbox.Filter{})
	if err != nil || len(left) > 0 {
		t.Errorf("%d resources are left, %v", len(left), err)
	}
	runs := must(p.Log().ListRuns(t.Context(), runlog.Filter{}))(t)
	for _, h := range runs {
		if h.Status != runlog.StatusClosed {
			t.Errorf("run %s of %q is %s", h.RunID, h.Stack.Name, h.Status)
		}
		if _, err := p.Log().Events(t.Context(), h.RunID, ""); err != nil {
			t.Error(err)
		}
	}
}

// upgraded simulates a control plane just after an upgrade. It runs the current code, but its state bucket and its simulated AWS resources
// were written by an earlier release.
type upgraded struct {
	*run.Engine
	asl.Functions
	executor *asl.Executor
	sandbox  *sandbox.Sandbox
}

const (
	machinePrefix = "arn:aws:states:us-east-1:123456789012:stateMachine:"
	runsOf        = "arn:aws:states:us-east-1:123456789012:execution:run:"
)

func newUpgraded(t *testing.T) *upgraded {
	t.Helper()
	db := must(localdb.Open(filepath.Join(t.TempDir(), "bucket.db")))(t)
	t.Cleanup(func() { _ = db.Close() })
	bucket := must(stores.New(db, clock.Real{}))(t)
	files := os.DirFS(unpacked(t, firstRelease+"-bucket"))
	if err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		body, err := fs.ReadFile(files, name)
		if err == nil {
			_, err = bucket.Put(t.Context(), name, body, objectstore.Condition{})
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	box := must(sandbox.Open(t.Context(), unpacked(t, firstRelease), sandbox.Options{}))(t)
	t.Cleanup(func() { _ = box.Close() })
	endpoint := must(box.Serve())(t)
	clk := clock.Scaled{}
	account := facts{sandbox: box}
	u := &upgraded{sandbox: box, Engine: &run.Engine{
		Commands: commands.All{},
		Objects:  bucket, Log: &logs.Store{Objects: bucket}, Clock: clk, Outside: clock.Real{}, States: &state.Store{Objects: bucket, Clock: clk},
		Providers: simulated.Registry(endpoint, sandbox.NewHTTPClient(), clk, nil), Facts: account,
		Lookups: run.Lookups{Attributes: account, TypeSchemas: account, Inventory: account},
	}}
	u.Functions = machines.Handlers{Engine: u.Engine}
	u.executor = machines.New(t, machines.ARNs{Run: machinePrefix + "run", Settle: machinePrefix + "settle"}, u, clk)
	u.Executions = u
	return u
}

// Running implements run.Executions.
func (u *upgraded) Running(ctx context.Context, name string) (bool, error) {
	return machines.Running(ctx, u.executor, runsOf+name)
}

// HolderAlive implements run.Executions.
func (u *upgraded) HolderAlive(context.Context, string) bool { return false }

// resume continues an unfinished run from the point that it last recorded, and waits for the run to end.
func (u *upgraded) resume(t *testing.T, h runlog.Header) runlog.Header {
	t.Helper()
	if x := u.execute(t, h); x.Status != asl.StatusSucceeded {
		t.Fatalf("run %s: %s %s %s", h.RunID, x.Status, x.Error, x.Cause)
	}
	return must(u.Log.Header(t.Context(), h.RunID))(t)
}

func (u *upgraded) execute(t *testing.T, h runlog.Header) asl.Execution {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	x, err := u.executor.Start(ctx, machinePrefix+"run", h.Execution, fmt.Appendf(nil, `{"runId":%q,"decision":%d}`, h.RunID, h.Decision+1))
	if err == nil {
		x, err = u.executor.Wait(ctx, x.ARN)
	}
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// inFlight returns the two runs that the earlier release left unfinished: a deployment, and its child run for one stack.
func (u *upgraded) inFlight(t *testing.T) (stack, deployment runlog.Header) {
	t.Helper()
	open, err := u.Log.ListRuns(t.Context(), runlog.Filter{Open: true})
	if err != nil || len(open) != 2 {
		t.Fatalf("%d runs are in flight, %v", len(open), err)
	}
	if open[0].Kind == runlog.KindStack {
		return open[0], open[1]
	}
	return open[1], open[0]
}

func TestARunOfAnEarlierReleaseIsResumed(t *testing.T) {
	u := newUpgraded(t)
	stack, deployment := u.inFlight(t)
	if h := u.resume(t, stack); h.Result != runlog.ResultSucceeded || h.Counts.Created != 4 {
		t.Fatalf("the stack's run: %s %+v %v", h.Result, h.Counts, h.Failure)
	}
	if h := u.resume(t, deployment); h.Result != runlog.ResultSucceeded || h.Status != runlog.StatusClosed {
		t.Fatalf("the deployment's run: %s %s %v", h.Status, h.Result, h.Failure)
	}
	rec, _, err := u.States.Load(t.Context(), "cut", "us-east-1")
	if err != nil {
		t.Fatal(err)
	}
	if db := rec.Resources["Database"]; len(rec.Resources) != 4 || db == nil || !strings.HasPrefix(db.PhysicalID, "db-") {
		t.Errorf("the record has %v", rec.Resources)
	}
}
