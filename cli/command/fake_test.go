package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fakePlane returns scripted responses, so that commands can be tested without the engine.
type fakePlane struct {
	// Plan is the header (the status record) of every run that only computes a plan.
	Plan runlog.Header `json:"plan"`
	// Views holds the stacks' plans that every plan run produces.
	Views []plan.StackView `json:"views"`
	// Runs are the headers of the runs that a deploy or destroy starts. The first is the parent run, which covers all the stacks.
	Runs   []runlog.Header `json:"runs"`
	Events []runlog.Event  `json:"events"`
	// Ops are the operations of runs, by run.
	Ops map[string][]runlog.Op `json:"ops"`
	// Objects are the files of the state store.
	Objects map[string]string  `json:"objects"`
	Sandbox []sandbox.Resource `json:"sandbox"`
	// SubmitError, if set, is returned for every attempt to start a run.
	SubmitError *diag.Diagnostic `json:"submitError"`

	mu sync.Mutex // guards Runs and the following fields
	// submitted lists the runs that were submitted.
	submitted []submission
	// record is the path of a file to which the submissions are written.
	record string
	// onEvents is called before every read of events.
	onEvents func()
	closed   bool
	// cancelled maps the ID of each cancelled run to the caller that cancelled it.
	cancelled map[string]string
	// ignoresCancel makes the runs continue after they are cancelled.
	ignoresCancel bool
}

type submission struct {
	Command runlog.Command  `json:"command"`
	Of      runlog.Command  `json:"of,omitempty"`
	Options request.Options `json:"options"`
	PlanRun string          `json:"planRun,omitempty"`
	Stacks  []string        `json:"stacks"`
	// Parameters holds the names of the template parameters, without their values.
	Parameters map[string][]string `json:"parameters,omitempty"`
}

const planRunID = "plan-run"

// readFake loads a fake plane from a file. It returns an empty one if the file does not exist.
func readFake(path string) (*fakePlane, error) {
	f := &fakePlane{}
	body, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if err == nil {
		if err := json.Unmarshal(body, f); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return f, nil
}

func (f *fakePlane) Identity(context.Context) (string, string, error) {
	return "111111111111", "eu-west-1", nil
}

func (f *fakePlane) Submit(_ context.Context, _ *assembly.Assembly, stacks []*assembly.Stack, req run.Submission) (string, error) {
	s := submission{Command: req.Command, Of: req.Of, Options: req.Options, PlanRun: req.PlanRun}
	for _, st := range stacks {
		s.Stacks = append(s.Stacks, st.Name)
	}
	for id, values := range req.Parameters {
		if s.Parameters == nil {
			s.Parameters = map[string][]string{}
		}
		s.Parameters[id] = slices.Sorted(maps.Keys(values))
	}
	f.submitted = append(f.submitted, s)
	if f.record != "" {
		body, err := json.Marshal(f.submitted)
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(f.record, body, 0o600); err != nil {
			return "", err
		}
	}
	if f.SubmitError != nil {
		return "", diag.Diagnostics{*f.SubmitError}
	}
	if req.Command == runlog.CommandPlan {
		return planRunID, nil
	}
	if len(f.Runs) == 0 {
		return "", fmt.Errorf("the script has no runs")
	}
	return f.Runs[0].RunID, nil
}

// Wait returns at once for a plan run. It blocks for other runs, because the test decides when those runs end.
func (f *fakePlane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	if runID == planRunID {
		return f.Log().Header(ctx, runID)
	}
	<-ctx.Done()
	return runlog.Header{}, ctx.Err()
}

// Cancel marks every scripted run as cancelled.
func (f *fakePlane) Cancel(_ context.Context, runID, by string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cancelled == nil {
		f.cancelled = map[string]string{}
	}
	f.cancelled[runID] = by
	for i := range f.Runs {
		h := &f.Runs[i]
		if h.RunID == runID && h.Status == runlog.StatusClosed {
			return fmt.Errorf("cancelling run %s: it has ended as %s: %w", runID, h.Result, run.ErrEnded)
		}
	}
	for i := range f.Runs {
		h := &f.Runs[i]
		if h.Status != runlog.StatusClosed && !f.ignoresCancel {
			h.Status, h.Result = runlog.StatusClosed, runlog.ResultFailed
			h.Failure = &runlog.Failure{Code: codes.Cancelled, Summary: "the run was cancelled by " + by}
		}
	}
	return nil
}

func (f *fakePlane) PlanViews(context.Context, string) ([]plan.StackView, error) { return f.Views, nil }

func (f *fakePlane) Log() runlog.Store { return fakeLog{plane: f} }

func (f *fakePlane) States() *state.Store {
	account, _, _ := f.Identity(context.Background())
	return &state.Store{Objects: fakeObjects{f.Objects}, Account: account}
}

// Capabilities returns the capabilities of --local mode, which has a simulated AWS.
func (f *fakePlane) Capabilities() plane.Capabilities {
	noReport := func(context.Context, string) ([]byte, error) { return nil, nil }
	return plane.Capabilities{DriftReport: noReport, Simulation: &plane.Simulation{
		List: func(_ context.Context, by sandbox.Filter) ([]sandbox.Resource, error) {
			return slices.DeleteFunc(slices.Clone(f.Sandbox), func(r sandbox.Resource) bool {
				return by.Type != "" && by.Type != r.Type || by.Identifier != "" && by.Identifier != r.Identifier || by.Region != "" && by.Region != r.Region
			}), nil
		},
		StartOver: func(context.Context) error { f.Sandbox = nil; return nil },
	}}
}

func (f *fakePlane) Close() error { f.closed = true; return nil }

// fakeLog is a fake of the store of runs and their events. It implements only the methods that the commands call.
type fakeLog struct {
	runlog.Store
	plane *fakePlane
}

func (l fakeLog) Header(_ context.Context, runID string) (runlog.Header, error) {
	l.plane.mu.Lock()
	defer l.plane.mu.Unlock()
	if runID == planRunID {
		h := l.plane.Plan
		h.RunID, h.Root, h.Status = planRunID, planRunID, runlog.StatusClosed
		if h.Result == "" {
			h.Result = runlog.ResultSucceeded
		}
		return h, nil
	}
	for _, h := range l.plane.Runs {
		if h.RunID == runID {
			return h, nil
		}
	}
	return runlog.Header{}, fmt.Errorf("run %s: %w", runID, runlog.ErrNotFound)
}

func (l fakeLog) ListRuns(_ context.Context, f runlog.Filter) ([]runlog.Header, error) {
	l.plane.mu.Lock()
	defer l.plane.mu.Unlock()
	var list []runlog.Header
	for _, h := range slices.Backward(l.plane.Runs) {
		if (f.Root == "" || h.Root == f.Root) && (f.Stack.Name == "" || h.Stack.Name == f.Stack.Name) && (f.Stack.Region == "" || h.Stack.Region == f.Stack.Region) &&
			(!f.Open || h.Status != runlog.StatusClosed) {
			list = append(list, h)
		}
	}
	return list, nil
}

func (l fakeLog) Events(_ context.Context, runID, after string) ([]runlog.Event, error) {
	l.plane.mu.Lock()
	defer l.plane.mu.Unlock()
	if l.plane.onEvents != nil {
		l.plane.onEvents()
	}
	var list []runlog.Event
	for _, e := range l.plane.Events {
		if e.RunID == runID && e.ID > after {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(a, b runlog.Event) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

func (l fakeLog) Ops(_ context.Context, runID string) ([]runlog.Op, error) {
	return l.plane.Ops[runID], nil
}

// fakeObjects is a read-and-delete object store over a map.
type fakeObjects struct{ m map[string]string }

func (o fakeObjects) info(key string) objectstore.Info {
	return objectstore.Info{Key: key, ETag: `"1"`, Size: int64(len(o.m[key])), LastModified: time.UnixMilli(0)}
}

func (o fakeObjects) Get(_ context.Context, key string) (objectstore.Object, error) {
	body, ok := o.m[key]
	if !ok {
		return objectstore.Object{}, objectstore.ErrNotFound
	}
	return objectstore.Object{Info: o.info(key), Body: []byte(body)}, nil
}

func (o fakeObjects) Head(ctx context.Context, key string) (objectstore.Info, error) {
	obj, err := o.Get(ctx, key)
	return obj.Info, err
}

func (o fakeObjects) Put(context.Context, string, []byte, objectstore.Condition) (string, error) {
	return "", errors.New("a command wrote to the state store")
}

func (o fakeObjects) Delete(_ context.Context, key string, _ objectstore.Condition) error {
	delete(o.m, key)
	return nil
}

func (o fakeObjects) List(_ context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	var list []objectstore.Info
	for key := range o.m {
		if strings.HasPrefix(key, prefix) {
			list = append(list, o.info(key))
		}
	}
	slices.SortFunc(list, func(a, b objectstore.Info) int { return strings.Compare(a.Key, b.Key) })
	return bounds.Apply(prefix, list), nil
}

func (fakeObjects) Versioning() objectstore.Versioned { return nil }

var (
	_ plane.Plane       = (*fakePlane)(nil)
	_ objectstore.Store = fakeObjects{}
)
