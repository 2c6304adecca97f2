package resolver

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// In CloudFormation, Fn::GetAZs returns only the zones that have a default subnet, unless none has
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-getavailabilityzones.html).
//
// Another list would replace a stack's subnets, and EC2 leaves out a zone during an outage. So the zones are chosen once, before the stack
// uses any, and its sidecar keeps them. Release 0.6.0 stored only the zones that a stack omits, and earlier releases omitted none.

// DefaultSubnets reads the default subnets of an account.
type DefaultSubnets interface {
	// DefaultZones returns the zones of a region that have a default subnet.
	DefaultZones(ctx context.Context, account, region string) ([]string, error)
}

// WithZones returns gen with the stack's zones. Every state that may use these zones must be saved with them.
func (f FactSet) WithZones(gen state.Generation) state.Generation {
	if len(f.Zones) > 0 {
		gen.Extensions.Zones.Set(f.Zones)
	}
	if len(f.OmittedZones) > 0 {
		gen.Extensions.OmittedZones.Set(f.OmittedZones)
	}
	return gen
}

// zoneChoice has the zones of a stack in one region, and those that it omits.
type zoneChoice struct{ zones, omitted []string }

// fetchZones sets the values of Fn::GetAZs for the given regions. f must have the stack's references.
func (g Gatherer) fetchZones(ctx context.Context, req request.Request, s request.Stack, ws *workingstate.State, regions []string, f *FactSet) (diags diag.Diagnostics, _ error) {
	f.Zones = map[string][]string{}
	for _, region := range regions {
		choice := storedZones(ws, region)
		if len(choice.zones) == 0 {
			var more diag.Diagnostics
			var err error
			choice, more, err = g.chooseZones(ctx, req, s, ws, region, f)
			diags = append(diags, more...)
			if err != nil || more.HasErrors() {
				return diags, err
			}
		}
		if len(choice.omitted) > 0 {
			f.OmittedZones = collections.Merge(f.OmittedZones, map[string][]string{region: choice.omitted})
		}
		f.Zones[region] = choice.zones
	}
	return diags, nil
}

// chooseZones returns the zones of a stack that has not stored any: those that it already uses, those of a related stack, or else those
// of CloudFormation.
func (g Gatherer) chooseZones(ctx context.Context, req request.Request, s request.Stack, ws *workingstate.State, region string, f *FactSet) (zoneChoice, diag.Diagnostics, error) {
	available, err := g.Account.Zones(ctx, s.Account, region)
	if err != nil {
		return zoneChoice{}, diag.Diagnostics{g.unread(zonesUnread(s, region, err), err)}, nil
	}
	if own, chosen := zonesOf(ws, region, available); chosen {
		return own, nil, nil
	}
	if theirs, chosen, err := g.likeRelatives(ctx, req, s, f, region, available); chosen || err != nil {
		return theirs, nil, err
	}
	omitted, err := g.withoutDefaultSubnet(ctx, s.Account, region, available)
	switch {
	case isDenied(err):
		return zoneChoice{zones: available}, diag.Diagnostics{subnetsDenied(s, region)}, nil
	case err != nil:
		return zoneChoice{}, diag.Diagnostics{g.unread(zonesUnread(s, region, err), err)}, nil
	}
	return zoneChoice{zones: without(available, omitted), omitted: omitted}, nil, nil
}

func without(zones, others []string) []string {
	return slices.DeleteFunc(slices.Clone(zones), func(zone string) bool { return slices.Contains(others, zone) })
}

// storedZones returns what a stack's sidecar has about the zones of a region.
func storedZones(ws *workingstate.State, region string) zoneChoice {
	if ws.Persisted == nil || ws.Generation == nil {
		return zoneChoice{}
	}

	stored := ws.Generation.Extensions
	return zoneChoice{zones: stored.Zones.Get()[region], omitted: stored.OmittedZones.Get()[region]}
}

// zonesOf returns the zones of a deployed stack. chosen is false if the stack does not depend on them yet. A stack of an earlier release
// has the available zones and those that its state names, without the ones that it omits.
func zonesOf(ws *workingstate.State, region string, available []string) (choice zoneChoice, chosen bool) {
	choice = storedZones(ws, region)
	if len(choice.zones) > 0 || ws.Persisted == nil {
		return choice, len(choice.zones) > 0
	}
	values := []any{ws.Persisted.Outputs}
	for _, r := range ws.Persisted.Resources {
		values = append(values, r.Properties)
	}
	chosen = choice.omitted != nil
	zones := slices.Clone(available)
	for _, text := range jsonvalue.Texts(values) {
		if letter, inRegion := strings.CutPrefix(text, region); inRegion && len(letter) == 1 && letter >= "a" && letter <= "z" {
			zones = append(zones, text)
			chosen = true
		}
		chosen = chosen || slices.ContainsFunc(available, func(zone string) bool { return strings.Contains(text, zone) })
	}
	choice.zones = without(collections.SortUnique(zones), choice.omitted)
	return choice, chosen
}

// withoutDefaultSubnet returns the zones that CloudFormation omits.
func (g Gatherer) withoutDefaultSubnet(ctx context.Context, account, region string, available []string) ([]string, error) {
	if g.Lookups.DefaultSubnets == nil {
		return nil, nil
	}
	have, err := g.Lookups.DefaultSubnets.DefaultZones(ctx, account, region)
	if lacking := without(available, have); err == nil && len(lacking) < len(available) {
		return lacking, nil
	}
	return nil, err
}

// likeRelatives returns the zones of a related stack. chosen is false if none has any. The CDK selects the zone of an instance or
// a volume with Fn::GetAZs in its own stack, and that must be the zone of a subnet in a parent or in a stack that it reads. A migration
// and an import have no relatives, because their resources exist.
func (g Gatherer) likeRelatives(ctx context.Context, req request.Request, s request.Stack, f *FactSet, region string, available []string) (_ zoneChoice, chosen bool, _ error) {
	for _, source := range g.Sources {
		if theirs, chosen := zonesOf(source, region, available); chosen {
			return theirs, true, nil
		}
	}
	if req.Command != runlog.CommandDeploy && req.Command != runlog.CommandPlan {
		return zoneChoice{}, false, nil
	}
	var names []string
	for name := s.Name; strings.Contains(name, "~"); {
		name = name[:strings.LastIndexByte(name, '~')]
		names = append(names, name)
	}
	for _, read := range f.ImportedFrom {
		names = append(names, read.SourceStack)
	}
	for _, read := range f.OutputsFrom {
		if read.SourceRegion == s.Region {
			names = append(names, read.SourceStack)
		}
	}
	for _, name := range collections.SortUnique(names) {
		files, err := g.States.Find(ctx, addrs.StackRef{Account: s.Account, Region: s.Region, Name: name})
		if err != nil {
			return zoneChoice{}, false, err
		}
		relative, err := workingstate.Load(ctx, files)
		if err != nil {
			return zoneChoice{}, false, err
		}
		if theirs, chosen := zonesOf(relative, region, available); chosen {
			return theirs, true, nil
		}
	}
	return zoneChoice{}, false, nil
}

func zonesUnread(s request.Stack, region string, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "lookup_failed", Stack: s.Name,
		Summary: "the availability zones of " + region + " can't be read", Detail: err.Error(),
	}
}

func subnetsDenied(s request.Stack, region string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "zones_unchecked", Stack: s.Name,
		Summary: "Fn::GetAZs returns all zones of " + region + ", because ec2:DescribeSubnets is denied",
		Detail:  "CloudFormation omits the zones that have no default subnet",
		Next:    "Allow ec2:DescribeSubnets before the stack's first deploy. Afterwards, the stack keeps its zones.",
	}
}
