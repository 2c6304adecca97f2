package locate

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// agedPlane is a control plane whose run log may lack deployed stacks.
type agedPlane struct {
	Plane
	log  fixedLog
	list *countedList
}

func (p agedPlane) Log() runlog.Store { return p.log }

func (p agedPlane) Capabilities() plane.Capabilities {
	return plane.Capabilities{Queries: p.list, Reports: struct{ plane.Reports }{}}
}

type fixedLog struct {
	runlog.Store
	runs []runlog.Header
}

func (r fixedLog) ListRuns(context.Context, runlog.Filter) ([]runlog.Header, error) {
	return r.runs, nil
}

type countedList struct {
	plane.Queries
	stacks   []stacklist.Entry
	requests int
}

func (c *countedList) Stacks(context.Context) (stacklist.List, error) {
	c.requests++
	return stacklist.List{Stacks: c.stacks}, nil
}

func TestAStackIsFoundAfterItsRunsHaveExpired(t *testing.T) {
	shop := addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "Shop"}

	for name, c := range map[string]struct {
		runs     []runlog.Header
		requests int
	}{
		"its deploy has expired":   {nil, 1},
		"its deploy is in the log": {[]runlog.Header{{Stack: shop, Command: runlog.CommandDeploy}}, 0},
	} {
		list := &countedList{stacks: []stacklist.Entry{{Account: shop.Account, Region: shop.Region, Stack: "Shop"}, {Stack: "Other"}}}
		sel := Selector{Plane: agedPlane{log: fixedLog{runs: c.runs}, list: list}}

		found, err := sel.DeployedWithNames(t.Context(), []*assembly.Stack{{Account: shop.Account, Region: shop.Region, Name: "Shop"}})
		if err != nil {
			t.Fatal(err)
		}

		if !slices.Equal(found, []addrs.StackRef{shop}) {
			t.Errorf("%s: it finds %v, want %v", name, found, shop)
		}
		if list.requests != c.requests {
			t.Errorf("%s: it requests the list %d times, want %d", name, list.requests, c.requests)
		}
	}
}
