package autoscaling

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// stopAt runs an update whose calls have Request.Stop from the given one on. It returns the last progress and all sentences.
func stopAt(t *testing.T, stop int, req provider.Request, respond func(call, sent string) (int, string), onStop func()) (progress provider.Progress, said string) {
	t.Helper()
	clk := clocktest.NewFake(time.Unix(1e9, 0))
	p := sdktest.Provider(t, Service(), req.Type, clk, func(_ *http.Request, sent string) (int, string) {
		return respond(sdktest.Field(sent, "Action"), sent)
	})

	for n := 0; !progress.Done; n++ {
		if n == stop {
			req.Stop = true
			onStop()
		}
		var err error
		if n == 0 {
			progress, err = p.Update(t.Context(), req)
		} else {
			_, _ = p.Poll(t.Context(), req, *progress.Handle) // A process crashes before it has saved this result.
			progress, err = p.Poll(t.Context(), req, *progress.Handle)
		}
		if err != nil {
			t.Fatal(err)
		}
		said += progress.Waiting
		clk.Advance(progress.RetryAfter)
	}
	return progress, said
}

func rollingUpdate(from, to, policy string) provider.Request {
	return provider.Request{
		Type: "AWS::AutoScaling::AutoScalingGroup", PhysicalID: "g", Previous: launching(from), Properties: launching(to),
		UpdatePolicy: sdktest.Object(`{"AutoScalingRollingUpdate": ` + policy + `}`),
	}
}

func TestAStoppedRollingUpdateKeepsTheOldInstancesUntilTheNextRun(t *testing.T) {
	for _, inService := range []int{1, 4} {
		for _, stop := range []int{0, 1, 2, 4, 6} {
			for _, next := range []string{"1", "2", "3"} {
				t.Run(fmt.Sprintf("%d in service, call %d, then version %s", inService, stop, next), func(t *testing.T) {
					policy := fmt.Sprintf(`{"MinInstancesInService": %d, "PauseTime": "PT1S", "SuspendProcesses": ["AZRebalance"]}`, inService)
					f := newFleet(4)
					old := 0
					progress, _ := stopAt(t, stop, rollingUpdate("1", "2", policy), f.respond, func() { old = strings.Count(f.versions(), "1") })
					if !progress.Stopped {
						t.Fatal("the update has not stopped")
					}
					if strings.Count(f.versions(), "1") != old {
						t.Errorf("the versions are %s, want %d old instances", f.versions(), old)
					}
					if got := fmt.Sprint(f.suspended, f.minSize, f.size); got != "false 1 4" {
						t.Errorf("the suspension and the sizes are %s", got)
					}

					req := rollingUpdate("2", next, policy)
					req.Unfinished = &provider.Unfinished{Spreading: true}
					stopAt(t, -1, req, f.respond, nil)
					if f.versions() != strings.Repeat(next, 4) {
						t.Errorf("the next update leaves the versions %s", f.versions())
					}
					if f.minHealthy < inService {
						t.Errorf("only %d instances were in service", f.minHealthy)
					}
				})
			}
		}
	}
}

func TestAnUnfinishedChangeThatNoInstanceShowsReplacesThemAll(t *testing.T) {
	f := newFleet(2)
	req := rollingUpdate("1", "1", "{}")
	req.Unfinished = &provider.Unfinished{Spreading: true}
	stopAt(t, -1, req, f.respond, nil)
	if f.terminated != 2 {
		t.Errorf("%d instances were replaced", f.terminated)
	}
}

func TestAFailedRollingUpdateLeavesTheGroupUnfinished(t *testing.T) {
	f := newFleet(2)
	f.broken = "2"
	failure, ok := errors.AsType[*provider.Error](f.update(t, "1", "2", `{"WaitOnResourceSignals": true, "PauseTime": "PT1M"}`, false))
	if !ok {
		t.Fatal("the update has not failed")
	}
	if mark := failure.Unfinished; mark == nil || !mark.Spreading {
		t.Errorf("the mark is %+v", mark)
	}
}

func TestAStoppingRunCancelsItsRefreshOrStartsNone(t *testing.T) {
	for stop, want := range []string{"[]", "[]", "[Cancelled]", "[Cancelled]"} {
		var f refresher
		if progress, _ := stopAt(t, stop, refreshing(plainRefresh), f.respond, func() {}); !progress.Stopped {
			t.Errorf("call %d: the update has not stopped", stop)
		}
		if got := fmt.Sprint(f.statuses); got != want {
			t.Errorf("call %d: the refreshes are %s, want %s", stop, got, want)
		}
	}
}

func TestARefreshThatMayNotBeCancelledIsAwaited(t *testing.T) {
	f := refresher{denied: "CancelInstanceRefresh"}
	progress, said := stopAt(t, 2, refreshing(plainRefresh), f.respond, func() {})
	if progress.Stopped {
		t.Error("the update counts as stopped")
	}
	if !strings.Contains(said, "autoscaling:CancelInstanceRefresh is denied") {
		t.Errorf("the wait says %q", said)
	}
}

func TestTheFixCancelsARefreshThatAForcedUnlockHasLeft(t *testing.T) {
	f := refresher{statuses: []string{"InProgress"}}
	req := refreshing(plainRefresh)
	req.Unfinished = &provider.Unfinished{Spreading: true, Partial: true}
	stopAt(t, -1, req, f.respond, nil)
	if got := fmt.Sprint(f.statuses); got != "[Cancelled Successful]" {
		t.Errorf("the refreshes are %s", got)
	}
}

func TestTheFieldsThatAWSAddsToALaunchTemplateStartNoRefresh(t *testing.T) {
	var f refresher
	req := refreshing(plainRefresh)
	req.Unfinished = &provider.Unfinished{}
	req.Previous["LaunchTemplate"] = sdktest.Object(`{"LaunchTemplateId": "lt-1", "LaunchTemplateName": "web", "Version": "2"}`)
	stopAt(t, -1, req, f.respond, nil)
	if len(f.started) > 0 {
		t.Error("a refresh was started")
	}
}

func TestARollingUpdateGoesOnWhenItsPreviousValuesAreReadAgain(t *testing.T) {
	f := newFleet(2)
	req := rollingUpdate("1", "2", "{}")
	stopAt(t, -1, req, func(call, sent string) (int, string) {
		req.Previous["LaunchTemplate"] = launching(f.version)["LaunchTemplate"]
		return f.respond(call, sent)
	}, nil)
	if f.versions() != "22" {
		t.Errorf("the versions are %s", f.versions())
	}
}
