package locate

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// growingPlane adds a run of each stack that is submitted.
type growingPlane struct {
	Plane
	log  memory.RunLog
	runs int
}

func (p *growingPlane) Log() runlog.Store { return &p.log }

func (p *growingPlane) Submit(ctx context.Context, _ *assembly.Assembly, stacks []*assembly.Stack, _ run.Submission) (string, error) {
	p.runs++
	h, err := p.log.CreateRun(ctx, runlog.Header{RunID: fmt.Sprint(p.runs), Stack: RefOf(stacks[0]), CreatedAt: time.Unix(int64(p.runs), 0)})
	return h.RunID, err
}

func TestAKeptListingHidesNoRun(t *testing.T) {
	rare := addrs.StackRef{Region: "eu-west-1", Name: "Web"}
	busy := addrs.StackRef{Region: "us-east-1", Name: "Web"}
	submit := func(p Plane, stack addrs.StackRef) string {
		id, err := p.Submit(t.Context(), nil, []*assembly.Stack{StackAt(stack)}, run.Submission{})
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	wantNewest := func(p Plane, stack addrs.StackRef, want string) {
		t.Helper()
		runs, err := p.Log().ListRuns(t.Context(), runlog.Filter{Stack: stack, Limit: 1})
		if err != nil {
			t.Fatal(err)
		}
		if len(runs) != 1 || runs[0].RunID != want {
			t.Errorf("the newest runs of %s are %+v, want only %s", stack, runs, want)
		}
	}

	inner := &growingPlane{}
	oldest := submit(inner, rare)
	var newest string
	for range ListedRuns {
		newest = submit(inner, busy)
	}

	p := ListingRunsOnce(inner)
	wantNewest(p, busy, newest)
	wantNewest(p, rare, oldest)

	own := submit(p, busy)
	wantNewest(p, busy, own)
}
