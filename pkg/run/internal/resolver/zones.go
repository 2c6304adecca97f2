package resolver

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// In CloudFormation, Fn::GetAZs returns only the zones that have a default subnet, unless none has
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-getavailabilityzones.html).
//
// Another list would replace a stack's subnets. So the zones to omit are chosen once, before the stack uses any zone, and its sidecar keeps
// them. A stack that uses zones and has no such entry omits none. That covers the stacks of release 0.5.0 and earlier.

// DefaultSubnets reads the default subnets of an account.
type DefaultSubnets interface {
	// DefaultZones returns the zones of a region that have a default subnet.
	DefaultZones(ctx context.Context, account, region string) ([]string, error)
}

// omittedZonesKey is the key of FactSet.OmittedZones in state.Generation.Extra.
const omittedZonesKey = "omittedZones"

// WithZones returns gen with the zones that the stack omits. Every state that may use these zones must be saved with them.
func (f FactSet) WithZones(gen state.Generation) state.Generation {
	if len(f.OmittedZones) == 0 {
		return gen
	}
	if raw, err := format.Marshal(f.OmittedZones); err == nil {
		gen.Extra = collections.Merge(gen.Extra, map[string]json.RawMessage{omittedZonesKey: raw})
	}
	return gen
}

// fetchZones sets the values of Fn::GetAZs for the given regions. f must have the stack's references.
func (g Gatherer) fetchZones(ctx context.Context, req request.Request, s request.Stack, ws *workingstate.State, regions []string, f *FactSet) (diags diag.Diagnostics, _ error) {
	f.Zones = map[string][]string{}
	for _, region := range regions {
		available, err := g.Account.Zones(ctx, s.Account, region)
		if err != nil {
			return append(diags, g.unread(zonesUnread(s, region, err), err)), nil
		}
		omitted, chosen := omittedBy(ws, region, available)
		if !chosen {
			omitted, err = g.withoutDefaultSubnet(ctx, s.Account, region, available)
			switch {
			case isDenied(err):
				diags = append(diags, subnetsDenied(s, region))
			case err != nil:
				return append(diags, g.unread(zonesUnread(s, region, err), err)), nil
			case len(omitted) > 0:
				if omitted, err = g.likeRelatives(ctx, req, s, f, region, available, omitted); err != nil {
					return nil, err
				}
			}
		}
		if len(omitted) > 0 {
			f.OmittedZones = collections.Merge(f.OmittedZones, map[string][]string{region: omitted})
		}
		f.Zones[region] = without(available, omitted)
	}
	return diags, nil
}

func without(zones, others []string) []string {
	return slices.DeleteFunc(slices.Clone(zones), func(zone string) bool { return slices.Contains(others, zone) })
}

// omittedBy returns the zones of a region that a stack omits. chosen is false if the stack does not depend on that yet.
func omittedBy(ws *workingstate.State, region string, available []string) (omitted []string, chosen bool) {
	if ws.Persisted == nil {
		return nil, false
	}
	var stored map[string][]string
	if ws.Generation != nil && json.Unmarshal(ws.Generation.Extra[omittedZonesKey], &stored) == nil && stored[region] != nil {
		return stored[region], true
	}
	values := []any{ws.Persisted.Outputs}
	for _, r := range ws.Persisted.Resources {
		values = append(values, r.Properties)
	}
	return nil, slices.ContainsFunc(jsonvalue.Texts(values), func(text string) bool {
		return slices.ContainsFunc(available, func(zone string) bool { return strings.Contains(text, zone) })
	})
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

// likeRelatives returns the zones that a related stack omits, or else those of CloudFormation. The CDK selects the zone of an instance or
// a volume with Fn::GetAZs in its own stack, and that must be the zone of a subnet in a parent or in a stack that it reads. A migration
// and an import have no relatives, because their resources exist.
func (g Gatherer) likeRelatives(ctx context.Context, req request.Request, s request.Stack, f *FactSet, region string, available, omitted []string) ([]string, error) {
	for _, source := range g.Sources {
		if theirs, chosen := omittedBy(source, region, available); chosen {
			return theirs, nil
		}
	}
	if req.Command != runlog.CommandDeploy && req.Command != runlog.CommandPlan {
		return omitted, nil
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
		files, err := g.States.Find(ctx, runlog.StackRef{Account: s.Account, Region: s.Region, Name: name})
		if err != nil {
			return nil, err
		}
		relative, err := workingstate.Load(ctx, files)
		if err != nil {
			return nil, err
		}
		if theirs, chosen := omittedBy(relative, region, available); chosen {
			return theirs, nil
		}
	}
	return omitted, nil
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
