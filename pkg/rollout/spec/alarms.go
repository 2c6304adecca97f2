package spec

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// The states of an alarm.
const (
	AlarmOK     = "OK"
	AlarmFiring = "ALARM"
	AlarmNoData = "INSUFFICIENT_DATA"
)

// Alarm is a metric alarm or a composite alarm.
type Alarm struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Reason explains the state.
	Reason string `json:"reason,omitempty"`
	// Fired is true if the alarm is in the ALARM state now, or was in it at any point since the time that was passed to the AlarmReader.
	Fired bool `json:"-"`
	// Raised is true if the alarm entered the ALARM state after the time that was passed to the AlarmReader. If Fired is true and Raised is
	// false, the alarm was already firing at that time.
	Raised bool `json:"-"`
	// Assumed is true for a simulated alarm whose state was never set and is assumed to be OK.
	Assumed bool `json:"-"`
}

// AlarmReader reads the alarms with the given names in one account and region. It omits alarms that don't exist. If access is denied, the
// error is a diag.Diagnostics.
type AlarmReader func(ctx context.Context, names []string, since time.Time) ([]Alarm, error)

// SimulatedAlarms stores the alarms of the sandbox (the simulated AWS of --local). The sandbox has no metrics, so every alarm is OK until
// Set changes its state.
type SimulatedAlarms struct {
	Objects objectstore.Store
	Clock   clock.Clock
}

// storedAlarm is a simulated alarm. Entered and Cleared are the times at which the alarm last entered and left the state ALARM.
type storedAlarm struct {
	Alarm
	Entered time.Time `json:"entered,omitzero"`
	Cleared time.Time `json:"cleared,omitzero"`
	// AfterDeploy is true if the alarm simulates a bad deploy: it always appears to have started firing after the latest deploy.
	AfterDeploy bool `json:"afterDeploy,omitempty"`
}

func alarmKey(account, region, name string) string {
	return layout.SandboxAlarm.Key(account, region, url.QueryEscape(name))
}

func (s SimulatedAlarms) read(ctx context.Context, account, region, name string) (storedAlarm, error) {
	a := storedAlarm{Alarm: Alarm{Name: name, State: AlarmOK}}
	obj, err := s.Objects.Get(ctx, alarmKey(account, region, name))
	if errors.Is(err, objectstore.ErrNotFound) {
		a.Assumed = true
		return a, nil
	}
	if err != nil {
		return a, fmt.Errorf("reading the simulated alarm %s: %w", name, err)
	}
	err = Documents.Decode(obj.Key, obj.Body, &a)
	return a, err
}

// Set changes the state of an alarm, as CloudWatch's SetAlarmState does. If the new state is ALARM and to.Raised is true, the alarm
// simulates a bad deploy: it always appears to have started firing after the latest deploy.
func (s SimulatedAlarms) Set(ctx context.Context, account, region string, to Alarm) error {
	a, err := s.read(ctx, account, region, to.Name)
	if err != nil {
		return err
	}
	if a.State == AlarmFiring {
		a.Cleared = s.Clock.Now().UTC()
	} else if to.State == AlarmFiring {
		a.Entered = s.Clock.Now().UTC()
	}
	a.Alarm = to
	a.AfterDeploy = to.Raised && to.State == AlarmFiring
	body, err := Documents.Encode(a)
	if err == nil {
		_, err = s.Objects.Put(ctx, alarmKey(account, region, to.Name), body, objectstore.Condition{})
	}
	return err
}

// In returns the AlarmReader for an account and a region.
func (s SimulatedAlarms) In(account, region string) AlarmReader {
	return func(ctx context.Context, names []string, since time.Time) (list []Alarm, _ error) {
		for _, name := range names {
			a, err := s.read(ctx, account, region, name)
			if err != nil {
				return nil, err
			}
			a.Fired = a.State == AlarmFiring || a.Cleared.After(since)
			a.Raised = a.AfterDeploy || !a.Entered.IsZero() && !a.Entered.Before(since)
			list = append(list, a.Alarm)
		}
		return list, nil
	}
}
