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

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/alarms"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// defaultBakeInterval is how often a bake step reads its alarms, unless it says otherwise.
const defaultBakeInterval = 30 * time.Second

// alarmTypes are the resource types that a bake step watches by default. Their physical ID is the alarm's name.
var alarmTypes = []string{"AWS::CloudWatch::Alarm", "AWS::CloudWatch::CompositeAlarm"}

// watched are the names of some alarms in the account and region of a target.
type watched struct {
	at    spec.Target
	names []string
}

// bake executes a bake call. It returns a *step until the time is over, and a *spec.Failure as soon as an alarm has fired. The time counts
// from the start of the call, and the alarms' history covers the time in which no process was running.
func (t *turn) bake(ctx context.Context, c builtin.Call) error {
	need, err := t.allowed(ctx, c)
	if err != nil {
		return err
	}
	// The time is read before the alarms, so that the last reading is from after the end.
	length := time.Duration(c.Inputs.Seconds) * time.Second
	wait := t.wait(length, cmp.Or(time.Duration(c.Inputs.Interval)*time.Second, defaultBakeInterval))
	if err := t.checkHeld(ctx, need.Work); err != nil {
		return err
	}
	var noData []string
	for _, w := range need.Work {
		groups, err := t.alarmsOf(ctx, w, c.Inputs.Alarms)
		if err != nil {
			return err
		}
		for _, g := range groups {
			list, err := t.readAlarms(ctx, g, t.j.Pending.Since)
			if err != nil {
				return err
			}
			where := fmt.Sprintf("%s (%s/%s)", w.Environment(), g.at.Place.Account, g.at.Place.Region)
			for _, name := range g.names {
				switch i := slices.IndexFunc(list, func(a alarms.Alarm) bool { return a.Name == name }); {
				case i < 0:
					return spec.Failf("alarm_not_found", "there is no alarm %s in %s", name, where)
				case list[i].State == alarms.Firing:
					return spec.Failf("alarm_fired", "%s", texts.JoinNonEmpty(": ", "the alarm "+name+" in "+where+" has fired", list[i].Reason))
				case list[i].Fired:
					return spec.Failf("alarm_fired", "the alarm %s in %s has fired during the bake, and is %s now", name, where, list[i].State)
				case list[i].State != alarms.OK:
					noData = append(noData, name+" in "+where)
				}
			}
		}
	}
	switch {
	case wait != nil:
		return wait
	case len(noData) > 0 && !c.Inputs.AllowNoData:
		return spec.Failf("alarm_no_data", "after %s there is no data for the alarm %s: send traffic during the bake, or set allowNoData", length, strings.Join(noData, ", "))
	case len(noData) > 0:
		t.warn("there is no data for the alarm %s", strings.Join(noData, ", "))
	case t.Simulated:
		t.warn("the simulated AWS has no metrics, so its alarms are OK unless `slipway sandbox set-alarm` sets them")
	}
	return nil
}

func (t *turn) readAlarms(ctx context.Context, g watched, since time.Time) ([]alarms.Alarm, error) {
	read, err := t.Site.Alarms(ctx, t.order, g.at)
	if err != nil {
		return nil, asFailure("not_allowed", err)
	}
	list, err := read(ctx, g.names, since)
	return list, asFailure("not_allowed", err)
}

// checkAlarmAccess fails if the rollout may not read the alarms of a bake step. The alarms themselves may not exist before the first step.
func (t *turn) checkAlarmAccess(ctx context.Context, work []builtin.Work) error {
	for _, w := range work {
		at, _, err := w.Locate(builtin.Alarm{})
		if err == nil {
			_, err = t.readAlarms(ctx, watched{at, []string{"slipway-access-check"}}, t.now())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// alarmsOf finds the alarms of a bake step in one environment. If the step names none, they are all alarms of its stacks, except those for scaling.
func (t *turn) alarmsOf(ctx context.Context, w builtin.Work, named []builtin.Alarm) ([]watched, error) {
	var groups []watched
	add := func(at spec.Target, name string) {
		i := slices.IndexFunc(groups, func(g watched) bool { return g.at.Place == at.Place })
		if i < 0 {
			i, groups = len(groups), append(groups, watched{at: at})
		}
		groups[i].names = append(groups[i].names, name)
	}
	for _, a := range named {
		at, name, err := w.Locate(a)
		if err == nil && a.Service != "" {
			if name, err = t.output(ctx, at, a.Output); arn.IsARN(name) {
				at, name, err = w.Locate(builtin.Alarm{Name: name})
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
		if err := t.alarmsIn(ctx, target.Place, func(name string) { add(target, name) }); err != nil {
			return nil, err
		}
	}
	if len(groups) == 0 {
		return nil, spec.Failf("alarm_not_found", "the stacks of %s have no alarms: name some in the step's alarms, or use a wait step", w.Environment())
	}
	return groups, nil
}

// alarmsIn passes the names of the alarms of a stack and of its nested stacks to found.
func (t *turn) alarmsIn(ctx context.Context, stack runlog.StackRef, found func(name string)) error {
	now, err := t.observe(ctx, stack)
	if err != nil || now.record == nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(now.record.Resources)) {
		switch r := now.record.Resources[id]; {
		case slices.Contains(alarmTypes, r.ResourceType) && !scales(now.record, r):
			found(r.PhysicalID)
		case r.ResourceType == "AWS::CloudFormation::Stack":
			nested := stack
			nested.Name = state.NestedStackName(stack.Name, id)
			if err := t.alarmsIn(ctx, nested, found); err != nil {
				return err
			}
		}
	}
	return nil
}

// scales reports whether an alarm triggers a scaling policy. Such an alarm fires in normal operation, for example whenever the load is low.
func scales(stack *state.Record, alarm *state.Resource) bool {
	return strings.Contains(fmt.Sprint(alarm.Properties["AlarmActions"]), ":scalingPolicy:") || slices.ContainsFunc(alarm.Dependencies, func(id string) bool {
		other := stack.Resources[id]
		return other != nil && strings.HasSuffix(other.ResourceType, "::ScalingPolicy")
	})
}
