package durable

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// defaultBakeInterval is the interval at which a bake step reads its alarms, unless the step sets another interval.
const defaultBakeInterval = 30 * time.Second

// watched is a list of CloudWatch alarms to monitor. They are in the account and region of the stack "at".
type watched struct {
	at    spec.Target
	names []string
}

// bake executes a bake step, which monitors alarms for a set time after a deploy. The time is measured from the start of call c. Until it
// has elapsed, the error is a *step that tells the state machine to wait. The error is a *spec.Failure as soon as an alarm has fired. bake
// also reads the alarms' history, so it detects an alarm that fired while no process was running.
func (t *turn) bake(ctx context.Context, c builtinCall) error {
	need, err := t.allowed(ctx, c)
	if err != nil {
		return err
	}
	// Compute the remaining wait before reading the alarms. This ensures that the last read of the alarms happens after the whole
	// monitoring period has passed.
	length := time.Duration(c.Inputs.Seconds) * time.Second
	wait := t.wait(length, cmp.Or(time.Duration(c.Inputs.Interval)*time.Second, defaultBakeInterval))
	if err := t.checkVersionUnchanged(ctx, need.Work); err != nil {
		return err
	}
	var seen reading
	for _, w := range need.Work {
		groups, err := t.alarmsOf(ctx, w, c.Inputs.Alarms)
		if err != nil {
			return err
		}
		for _, g := range groups {
			if err := t.watch(ctx, w, g, &seen); err != nil {
				return err
			}
		}
	}
	switch noData := seen.noData; {
	case wait != nil:
		return wait
	case len(seen.stillFiring) > 0:
		return spec.Failf(alarmWasFiring, "the alarm %s was firing before the deploy and still is, so the bake says nothing about this version, and nothing is reverted",
			strings.Join(seen.stillFiring, ", "))
	case len(noData) > 0 && !c.Inputs.AllowNoData:
		return spec.Failf("alarm_no_data", "after %s there is no data for the alarm %s: send traffic during the bake, or set allowNoData", length, strings.Join(noData, ", "))
	case len(noData) > 0:
		t.warn("there is no data for the alarm %s", strings.Join(noData, ", "))
	case t.Simulated:
		t.warn("the simulated AWS has no metrics, so its alarms are OK unless %s sets them", diag.Slipway("sandbox set-alarm", "NAME", "ALARM"))
	}
	return nil
}

// alarmFired is the failure code for an alarm that has fired since the deploy.
const alarmFired = "alarm_fired"

// alarmWasFiring is the failure code for an alarm that was already firing before the deploy. Such a failure is not blamed on the deployed
// version.
const alarmWasFiring = "alarm_was_firing"

// reading is the result of one check of the CloudWatch alarms that a step monitors. noData lists the alarms that have no data. stillFiring
// lists those that have been firing since before the deploy. Neither makes the step fail early.
type reading struct{ noData, stillFiring []string }

// watch reads the CloudWatch alarms in g once, for a step that monitors alarms after a deploy. It returns a *spec.Failure if any of them
// has fired or does not exist.
func (t *turn) watch(ctx context.Context, w Work, g watched, seen *reading) error {
	list, err := t.readAlarms(ctx, g, t.j.Pending.Since)
	if err != nil {
		return err
	}
	where := fmt.Sprintf("%s (%s/%s)", w.Environment(), g.at.Place.Account, g.at.Place.Region)
	for _, name := range g.names {
		i := slices.IndexFunc(list, func(a spec.Alarm) bool { return a.Name == name })
		if i < 0 {
			return spec.Failf("alarm_not_found", "there is no alarm %s in %s", name, where)
		}
		a := list[i]
		if a.Assumed {
			if err := t.checkSimulated(ctx, w, name, where); err != nil {
				return err
			}
		}
		earlier, err := t.firedBeforeDeploy(ctx, g.at, a)
		switch {
		case err != nil:
			return err
		case earlier:
			t.warnOnce("the alarm %s in %s was firing before the deploy; the bake passes if it is OK at the end and has not fired again", name, where)
		case a.State == spec.AlarmFiring:
			return spec.Failf(alarmFired, "%s", texts.JoinNonEmpty(": ", "the alarm "+name+" in "+where+" has fired", a.Reason))
		case a.Fired:
			return spec.Failf(alarmFired, "the alarm %s in %s has fired during the bake, and is %s now", name, where, a.State)
		}
		if a.State == spec.AlarmFiring {
			seen.stillFiring = append(seen.stillFiring, name+" in "+where)
		} else if a.State != spec.AlarmOK {
			seen.noData = append(seen.noData, name+" in "+where)
		}
	}
	return nil
}

// firedBeforeDeploy reports whether an alarm that fired during the bake was already firing when the rollout first deployed to the
// environment. ECS also does not blame a deployment for such an alarm
// (https://docs.aws.amazon.com/AmazonECS/latest/developerguide/deployment-alarm-failure.html).
func (t *turn) firedBeforeDeploy(ctx context.Context, at spec.Target, a spec.Alarm) (bool, error) {
	first := slices.IndexFunc(t.j.Events, func(e eventlog.Event) bool {
		return e.Type == eventlog.RunStarted && e.Data.Environment == at.Environment
	})
	if !a.Fired || a.Raised || first < 0 {
		return false, nil
	}
	list, err := t.readAlarms(ctx, watched{at, []string{a.Name}}, t.j.Events[first].Time)
	return len(list) == 1 && !list[0].Raised, err
}

// checkSimulated checks an alarm name that the sandbox (the simulated AWS) does not know. In real AWS, the alarm may exist outside the app,
// so an unknown name normally causes only a warning. It is an error if it looks like a misspelling of one of the app's alarms.
func (t *turn) checkSimulated(ctx context.Context, w Work, name, where string) error {
	var known []string
	for _, target := range t.order.Targets() {
		if target.Environment != w.Environment() {
			continue
		}
		if err := t.alarmsIn(ctx, target.Place, func(name string, _ bool) { known = append(known, name) }); err != nil {
			return err
		}
	}
	if slices.Contains(known, name) {
		return nil
	}
	if meant := flowcheck.Misspelling(name, known); meant != "" {
		return spec.Failf("alarm_not_found", "there is no alarm %s in %s: did you mean %s? If the alarm exists outside the app, add it with %s", name,
			where, meant, diag.Slipway("sandbox set-alarm", "NAME", "OK"))
	}
	t.warnOnce("no stack of %s has the alarm %s; on AWS the bake fails unless it exists", w.Environment(), name)
	return nil
}

func (t *turn) readAlarms(ctx context.Context, g watched, since time.Time) ([]spec.Alarm, error) {
	read, err := t.Site.Alarms(ctx, t.order, g.at)
	if err != nil {
		return nil, asFailure(codes.NotAllowed, err)
	}
	list, err := read(ctx, g.names, since)
	return list, asFailure(codes.NotAllowed, err)
}

// checkAlarmAccess fails if the rollout lacks permission to read the alarms of a bake step. It does not require the alarms to exist,
// because the rollout might not have deployed them yet.
func (t *turn) checkAlarmAccess(ctx context.Context, work []Work) error {
	for _, w := range work {
		at, _, err := w.Locate(alarmRef{})
		if err == nil {
			_, err = t.readAlarms(ctx, watched{at, []string{"slipway-access-check"}}, t.now())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// alarmsOf finds the alarms of a bake step in one environment. If the step lists no alarms, alarmsOf returns all alarms in the step's
// stacks, except those that trigger auto scaling.
func (t *turn) alarmsOf(ctx context.Context, w Work, named []alarmRef) ([]watched, error) {
	var groups []watched
	add := func(at spec.Target, name string) {
		i := slices.IndexFunc(groups, func(g watched) bool { return g.at.Place == at.Place })
		if i < 0 {
			i = len(groups)
			groups = append(groups, watched{at: at})
		}
		groups[i].names = append(groups[i].names, name)
	}
	for _, a := range named {
		at, name, err := w.Locate(a)
		if err == nil && a.Service != "" {
			if name, err = t.output(ctx, at, a.Output); arn.IsARN(name) {
				at, name, err = w.Locate(alarmRef{Name: name})
			}
		}
		if err != nil {
			return nil, err
		}
		add(at, name)
	}
	if named != nil {
		return groups, nil
	}
	for _, target := range w.Targets {
		err := t.alarmsIn(ctx, target.Place, func(name string, scales bool) {
			if !scales {
				add(target, name)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if len(groups) == 0 {
		return nil, spec.Failf("alarm_not_found", "the stacks of %s have no alarms: name some in the step's alarms, or use a wait step", w.Environment())
	}
	return groups, nil
}

// alarmsIn runs the callback for each alarm of a stack and of its nested stacks.
func (t *turn) alarmsIn(ctx context.Context, stack addrs.StackRef, found func(name string, scales bool)) error {
	f, err := t.readStackTree(ctx, stack)
	for _, name := range slices.Sorted(maps.Keys(f)) {
		rec := f[name].record
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			if r := rec.Resources[id]; resourcetype.Of(r.ResourceType).IsAlarm {
				found(r.PhysicalID, isScalingAlarm(rec, r))
			}
		}
	}
	return err
}

// isScalingAlarm reports whether an alarm triggers a scaling policy. Such an alarm fires in normal operation, for example whenever the load is low.
func isScalingAlarm(stack *state.Record, alarm *state.Resource) bool {
	return strings.Contains(fmt.Sprint(alarm.Properties["AlarmActions"]), ":scalingPolicy:") || slices.ContainsFunc(alarm.Dependencies, func(id string) bool {
		other := stack.Resources[id]
		return other != nil && resourcetype.IsScalingPolicy(other.ResourceType)
	})
}
