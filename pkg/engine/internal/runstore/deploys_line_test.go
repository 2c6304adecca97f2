package runstore

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeployPassesAnotherInTheLineOnlyIfAllClocksAgree(t *testing.T) {
	deploy := func(submitted, admitted int64) PlannedDeploy {
		h := runlog.Header{RunID: state.DeploymentRunID(time.Unix(submitted, 0), 1), CreatedAt: time.Unix(admitted, 0)}
		return NewPlannedDeploy(h, []addrs.StackRef{{Name: "Shop"}})
	}

	for name, c := range map[string]struct {
		listed, arriving PlannedDeploy
		passes           bool
	}{
		"a later submission":                {deploy(10, 11), deploy(20, 21), false},
		"a slow upload":                     {deploy(10, 11), deploy(5, 21), true},
		"the first caller's clock is ahead": {deploy(90, 11), deploy(20, 21), false},
		"the planner's clock is behind":     {deploy(10, 11), deploy(20, 5), false},
	} {
		t.Run(name, func(t *testing.T) {
			var list LatestDeploys
			list.Join(c.listed)

			list.Join(c.arriving)

			if passes := len(list.Earlier(c.arriving.RunID)) == 0; passes != c.passes {
				t.Errorf("it has passed the listed deploy: %t, want %t", passes, c.passes)
			}
		})
	}
}
