package eventlog

import (
	"cmp"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

func TestTheStandingOfARollout(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	asks := Event{Type: rollout.ApprovalRequested, Data: rollout.Data{Reply: "a"}, Until: now.Add(time.Hour)}
	decided := func(result string) Event { return Event{Type: ApprovalDecided, Result: result} }
	fails := func(reason string) Event { return Event{Type: rollout.StepFailed, Data: rollout.Data{Reason: reason}} }
	ends := Event{Type: Ended, Time: now, Result: "FAILED"}

	for name, c := range map[string]struct {
		events  []Event
		paused  bool
		runWait string
		want    standing.Standing
		// approve is the argument of the command that lets the rollout go on.
		approve string
	}{
		"it runs":                    {want: standing.Running},
		"it asks":                    {events: []Event{asks}, want: standing.NeedsApproval, approve: "9"},
		"its run asks":               {runWait: runlog.ForApproval, want: standing.NeedsApproval, approve: "run"},
		"its run is queued":          {runWait: runlog.ForQueue, want: standing.Queued},
		"its process has ended":      {paused: true, want: standing.Paused},
		"nobody acts on an answer":   {events: []Event{asks}, paused: true, want: standing.Paused},
		"nobody reports an expiry":   {events: []Event{{Type: asks.Type, Until: now.Add(-time.Hour)}}, want: standing.Expired},
		"its revert asks":            {events: []Event{fails(spec.ReasonPrefix + "alarm_fired"), asks}, want: standing.NeedsApproval, approve: "9"},
		"it is cancelled":            {events: []Event{fails(spec.ReasonPrefix + "cancelled"), ends}, want: standing.Cancelled},
		"a freeze refuses it":        {events: []Event{fails(spec.ReasonPrefix + "frozen"), ends}, want: standing.Refused},
		"a policy refuses it":        {events: []Event{fails(engineReasonPrefix + "policy_denied"), ends}, want: standing.Refused},
		"a driver has its own words": {events: []Event{fails("com.example.cancelled"), ends}, want: standing.Failed},
		"nobody can be asked":        {events: []Event{fails(engineReasonPrefix + "approval_unavailable"), ends}, want: standing.Failed},
		"nobody answers": {
			events: []Event{asks, decided(RequestExpired), fails(engineReasonPrefix + "approval_unavailable"), ends}, want: standing.Expired,
		},
		"a revert by command is rejected": {
			events: []Event{asks, decided(spec.Reject), fails(spec.ReasonPrefix + "revert_not_approved"), ends}, want: standing.Rejected,
		},
		"the revert of a failed stage is rejected": {
			events: []Event{fails(spec.ReasonPrefix + "alarm_fired"), asks, decided(spec.Reject), ends}, want: standing.Failed,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := Summary{ID: "9", Status: Running, Paused: c.paused}
			s.Add(c.events...)
			s.Expire(now)
			if c.runWait != "" {
				s.RunWait = &RunWait{RunID: "run", For: c.runWait}
			}

			if got := StandingOf(s); got != c.want {
				t.Errorf("the standing is %s, want %s", got, c.want)
			}
			if got := cmp.Or(PendingOf(s), &standing.Pending{}).ID(); got != c.approve {
				t.Errorf("the pending approval is that of %q, want %q", got, c.approve)
			}
		})
	}
}
