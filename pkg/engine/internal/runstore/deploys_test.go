package runstore

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func minute(n int) time.Time { return time.Date(2027, 1, 1, 0, n, 0, 0, time.UTC) }

func waitingDeploy(submitted, admitted int, stacks ...string) PlannedDeploy {
	h := runlog.Header{RunID: state.DeploymentRunID(minute(submitted), 1), CreatedAt: minute(admitted)}
	d := NewPlannedDeploy(h, collections.Map(stacks, func(name string) addrs.StackRef { return addrs.StackRef{Name: name} }))
	d.WaitsUntil = minute(10_000)
	return d
}

func TestTheLatestDeployDoesNotDependOnTheOrderOfPlanning(t *testing.T) {
	for name, test := range map[string]struct {
		older, newer PlannedDeploy
		superseded   bool
	}{
		"the newer has more stacks":  {waitingDeploy(1, 1, "web"), waitingDeploy(2, 2, "web", "db"), true},
		"the newer lacks a stack":    {waitingDeploy(1, 1, "web", "db"), waitingDeploy(2, 2, "web", "api"), false},
		"the older is admitted late": {waitingDeploy(1, 3, "web"), waitingDeploy(2, 2, "web"), true},
		"the older's clock is ahead": {waitingDeploy(9, 1, "web"), waitingDeploy(2, 2, "web"), true},
	} {
		var want []string
		if test.superseded {
			want = []string{test.older.RunID}
		}
		for _, order := range [][2]PlannedDeploy{{test.older, test.newer}, {test.newer, test.older}} {
			var list LatestDeploys
			list.Add(order[0], minute(5))
			outdated, successor := list.Add(order[1], minute(5))
			if !slices.Equal(outdated, want) || (test.superseded && successor != test.newer.RunID) || len(list.Deploys) != 2-len(want) {
				t.Errorf("%s: %s supersedes %v and leaves %v, want it to supersede %v", name, successor, outdated, list.Deploys, want)
			}
		}
	}
}

func TestTheLatestDeploysAreBoundedAndKeepThoseThatWait(t *testing.T) {
	var list LatestDeploys
	waiting := waitingDeploy(0, 0, "web")
	list.Add(waiting, minute(0))
	for n := 1; n < 300; n++ {
		d := waitingDeploy(n, n, fmt.Sprint("stack", n))
		d.WaitsUntil = time.Time{}
		list.Add(d, minute(n))
	}
	outdated, _ := list.Add(waitingDeploy(300, 300, "web"), minute(300))
	if len(list.Deploys) != maxPastDeploys+1 || !slices.Equal(outdated, []string{waiting.RunID}) {
		t.Errorf("the list has %d deploys, and %v are outdated", len(list.Deploys), outdated)
	}
}
