package planner

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

// showSettings sets StackView.Settings in the plan of a deploy. A nested stack has the settings of its parent.
func (c *planning) showSettings() {
	p := c.plan
	if c.at.nested || c.working.Persisted == nil {
		return
	}

	add := func(name, old, now string) {
		if old != now {
			p.View.Settings = append(p.View.Settings, plan.SettingChange{Name: name, Old: cmp.Or(old, "(none)"), New: cmp.Or(now, "(none)")})
		}
	}
	onOrOff := map[bool]string{true: "on", false: "off"}

	protects := c.stack.TerminationProtection
	add("termination protection", onOrOff[c.working.Protected(protects)], onOrOff[protects])
	if membership := p.file.Group.Membership; membership != nil {
		add("group", c.working.Group.Name, membership.Name)
	}
	if ignored := p.file.IgnoredTags; ignored != nil {
		add("ignored tags", strings.Join(ignored.From, ", "), strings.Join(ignored.To, ", "))
	}
	p.file.ChangedSettings = len(p.View.Settings)
}
