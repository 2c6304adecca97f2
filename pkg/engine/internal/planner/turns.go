package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// cdk deploys one stack at a time, so an app never had to declare an order for stacks that write one resourcetype.SharedSetting. This file
// finds those stacks. It does not compare the names of their buckets or roles, which may be unknown before the deploy.

// settingSet is a set of the settings that a stack writes.
type settingSet map[resourcetype.SharedSetting]bool

func (set settingSet) add(typeName string, properties map[string]any) {
	if setting, shared := resourcetype.SharedSettingOf(typeName, properties); shared {
		set[setting] = true
	}
}

// turns returns the groups of stacks that must run one after another, and request.Planned.Writers.
func (d *deployment) turns(ctx context.Context) (groups [][]addrs.StackRef, nested map[string][]string) {
	if len(d.plans) == 0 || (len(withNested(d.plans)) == 1 && len(d.req.Stacks[0].Nested) == 0) {
		return nil, nil
	}
	written := make([]settingSet, len(d.plans))
	all := settingSet{}
	var undecided []int
	for i, root := range d.plans {
		written[i] = settingSet{}
		family := withNested([]*Stack{root})
		for _, p := range family {
			p.addWrittenSettings(written[i])
		}
		if slices.ContainsFunc(family, (*Stack).isUndecided) {
			s := d.req.Stacks[i]
			undecided = append(undecided, i)
			d.addDeclaredSettings(ctx, request.Nested{TemplateKey: s.TemplateKey, Nested: s.Nested}, written[i])
		}
		maps.Copy(all, written[i])
	}
	for _, i := range undecided {
		written[i] = all // It may also delete resources that its template no longer has.
	}
	type scope struct {
		setting         resourcetype.SharedSetting
		account, region string
	}
	writers := map[scope][]addrs.StackRef{}
	for i, s := range d.req.Stacks {
		for setting := range written[i] {
			in := scope{setting, s.Account, s.Region}
			if setting.Global {
				in.region = ""
			}
			writers[in] = append(writers[in], s.StackRef)
		}
	}
	return slices.Collect(maps.Values(writers)), d.nestedWriters(all)
}

// anyBelow follows the name of a nested stack in request.Planned.Writers, and stands for the stacks that are nested in it.
const anyBelow = "~*"

// nestedWriters returns request.Planned.Writers. A stack that could not be planned may write all settings, as may those nested in it.
func (d *deployment) nestedWriters(all settingSet) map[string][]string {
	writers := map[string][]string{}
	add := func(name string, set settingSet) {
		for setting := range set {
			writers[name] = collections.SortUnique(append(writers[name], setting.Name))
		}
	}

	for _, p := range withNested(d.plans) {
		written := settingSet{}
		p.addWrittenSettings(written)
		if p.isUndecided() {
			written = all
			add(p.View.Stack+anyBelow, all)
		}
		for inner := p; inner.parent != nil; inner = inner.parent {
			add(inner.View.Stack, written)
		}
	}
	return writers
}

// SettingsWrittenIn returns the names of the shared settings that the run of a nested stack may write.
func SettingsWrittenIn(req request.Request, stack string) []string {
	for name, settings := range req.Writers {
		if outer, below := strings.CutSuffix(name, anyBelow); below && strings.HasPrefix(stack, outer+"~") {
			return settings
		}
	}
	return req.Writers[stack]
}

// addWrittenSettings adds the settings that the plan's requests to handlers write.
func (p *Stack) addWrittenSettings(set settingSet) {
	for _, c := range p.View.Changes {
		if !sendsRequest(c) {
			continue
		}
		desired, declared := p.desired[c.LogicalID]
		if declared {
			set.add(c.Type, desired)
		}
		deployed := workingstate.Entry(p.current, c.LogicalID)
		if deployed != nil {
			set.add(deployed.ResourceType, deployed.Properties)
		}
		if c.Leftover != "" || (!declared && deployed == nil) {
			set.add(c.Type, nil)
		}
	}
}

// addDeclaredSettings adds the settings that the resources of a template and of its nested templates write.
func (planner Planner) addDeclaredSettings(ctx context.Context, source request.Nested, set settingSet) {
	// A template that can't be read is reported when its stack is planned.
	if t, err := runstore.Template(ctx, planner.Objects, source.TemplateKey); err == nil {
		for _, r := range t.Resources {
			set.add(r.Type, r.Properties)
		}
	}
	for _, inner := range source.Nested {
		planner.addDeclaredSettings(ctx, inner, set)
	}
}
