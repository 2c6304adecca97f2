package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// ResolveResourcePolicy resolves the UpdatePolicy or the CreationPolicy of a resource, and splits it as resourcepolicy.Split does. The
// result is stored with the operation, so a secret in it is an error. If ownStack is true, CloudFormation follows the whole policy.
func ResolveResourcePolicy(resolver *intrinsic.Resolver, res *template.Resource, name string, policy any, ownStack bool) (follow map[string]any, ignored []string, err error) {
	if policy == nil {
		return nil, nil, nil
	}
	resolved, marks, err := resolver.ResolveMarked(policy, name)
	keys, _ := resolved.(map[string]any)
	follow, ignored = resourcepolicy.Split(res.Type, keys)
	if ownStack {
		follow = keys
		ignored = nil
	}
	if err == nil && follow != nil && slices.ContainsFunc(marks, func(m intrinsic.Mark) bool { return !m.Past }) {
		err = diag.Diagnostics{{
			Severity: diag.Error, Code: "secret_in_policy", Path: name, Summary: name + " holds a secret", Next: "Give the value plainly, or by a parameter without NoEcho.",
		}}
	}
	if err != nil {
		return nil, nil, intrinsic.InResource(err, res.LogicalID)
	}
	return follow, ignored, nil
}

// resourcePolicies reports an error for each invalid CreationPolicy or UpdatePolicy, and warns if a change will not follow its policy.
func (c *comparison) resourcePolicies() (diags diag.Diagnostics) {
	resolver := sync.OnceValue(func() *intrinsic.Resolver { return intrinsic.NewResolver(c.places.Scope()) })
	for _, change := range c.result.Changes {
		res := c.template.Resources[change.LogicalID]
		creates := change.Action == diff.ActionCreate || change.Action == diff.ActionReplace
		if res == nil || change.RecordOnly || change.Action == diff.ActionDelete {
			continue
		}
		diags = append(diags, c.checkInit(resolver, res, change)...)
		diags = append(diags, suggestUpgrade(resolver, res, change)...)
		switch {
		case creates && resourcetype.IsWaitCondition(res.Type):
			diags = append(diags, c.waitCondition(res)...)
		case creates && res.CreationPolicy != nil:
			diags = append(diags, c.resourcePolicy(resolver(), res, change, "CreationPolicy", res.CreationPolicy)...)
		case change.Action == diff.ActionUpdate && res.UpdatePolicy != nil:
			diags = append(diags, c.resourcePolicy(resolver(), res, change, "UpdatePolicy", res.UpdatePolicy)...)
		}
	}
	return diags
}

// suggestUpgrade names the policy with which a search domain would get its new version in place.
func suggestUpgrade(resolver func() *intrinsic.Resolver, res *template.Resource, change diff.Change) diag.Diagnostics {
	version := resourcepolicy.VersionProperty(res.Type)
	isVersion := func(pc diff.PropertyChange) bool { return pc.Path == version }
	if version == "" || change.Action != diff.ActionReplace || !slices.ContainsFunc(change.Changes, isVersion) {
		return nil
	}
	if policy, err := resolver().Resolve(res.UpdatePolicy, "UpdatePolicy"); err != nil || resourcepolicy.Upgrades(policy) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "data_may_be_lost", LogicalID: res.LogicalID, Path: "Properties." + version,
		Summary: "the new " + version + " replaces " + res.LogicalID + " with an empty domain",
		Detail:  "only a domain with the UpdatePolicy " + resourcepolicy.VersionUpgrade + " is upgraded in place",
		Next:    "To keep the domain and its data, set enableVersionUpgrade in the app.",
	}}
}

func (c *comparison) waitCondition(res *template.Resource) diag.Diagnostics {
	d := diag.Diagnostic{Severity: diag.Warning, LogicalID: res.LogicalID, Summary: "the wait condition is met at once", Detail: "nothing signals in the sandbox; on AWS it waits"}
	if res.Properties["Handle"] == nil {
		d.Path = "Properties.Handle"
		d.Summary = "a wait condition without a Handle can't be signalled on AWS"
		d.Detail = "only instances and Auto Scaling groups receive cfn-signal --resource"
		d.Next = "Give it a Handle and a Timeout, and signal the handle's address."
	} else if !c.Closed {
		return nil
	}
	if !c.Closed {
		d.Severity = diag.Error
	}
	return diag.Diagnostics{d}
}

func (c *comparison) resourcePolicy(resolver *intrinsic.Resolver, res *template.Resource, change diff.Change, name string, policy any) (diags diag.Diagnostics) {
	report := func(severity diag.Severity, summary, detail, next string) {
		diags = append(diags, diag.Diagnostic{Severity: severity, LogicalID: res.LogicalID, Path: name, Summary: summary, Detail: detail, Next: next})
	}
	before := workingstate.Entry(c.working.Persisted, res.LogicalID)
	ownStack := name == "UpdatePolicy" && PrefersOwnStack(c.req.Options, res.LogicalID, res.Type, before)
	follow, ignored, err := ResolveResourcePolicy(resolver, res, name, policy, ownStack)
	if err != nil || ownStack {
		return diag.From(err)
	}
	if len(ignored) > 0 {
		report(diag.Warning, strings.Join(ignored, ", ")+" of the "+name+" is not followed", "the change is made as if it were not there", "")
	}
	if follow == nil {
		return diags
	}
	desired := c.result.Desired[res.LogicalID]
	if why := c.throughCloudControl(res, name, desired); why != "" {
		detail := "the resource goes through Cloud Control, " + why
		replaces := follow[resourcepolicy.RollingUpdate] != nil || follow[resourcepolicy.InstanceRefresh] != nil
		if replaces && changesLaunch(change) && fmt.Sprint(desired["MaxSize"]) != "0" {
			report(diag.Error, "the "+name+" can't be followed, so the instances would keep their old configuration", detail,
				"Remove the rolling update or the instance refresh from the UpdatePolicy, and deploy. Then start an instance refresh in Auto Scaling.")
		} else {
			report(diag.Warning, "the "+name+" is not followed", detail, "")
		}
		return diags
	}
	if len(intrinsic.HasUnknown(follow)) > 0 {
		return diags // its provider reads it when it is known
	}
	signals, signalsErr := resourcepolicy.SignalsOf(follow)
	rolling, rollingErr := resourcepolicy.RollingOf(follow)
	_, refreshErr := resourcepolicy.RefreshOf(follow)
	_, shiftErr := resourcepolicy.ShiftOf(follow)
	use := c.plan.file.Signals[res.LogicalID]
	maxSize, _ := strconv.Atoi(fmt.Sprint(desired["MaxSize"]))
	switch err := cmp.Or(signalsErr, rollingErr, refreshErr, shiftErr, rolling.Fits(maxSize)); {
	case err != nil:
		report(diag.Error, "the "+name+" can't be followed", err.Error(), "Correct it in the app.")
	case rolling.WaitOnResourceSignals:
		diags = append(diags, checkRollingSignals(change, desired)...)
	case signals.Count > 0 && !(use.Served() && use.Signal):
		why, next := c.whyUnserved(res)
		report(diag.Warning, "the "+name+" waits for health checks, not for signals", why, next)
	}
	return diags
}

// throughCloudControl returns why a resource goes through Cloud Control and not the SDK provider that implements its policy, or "".
func (c *comparison) throughCloudControl(res *template.Resource, policy string, desired map[string]any) string {
	if c.Providers != nil {
		additions := unhandledAdditions(c.facts.Types, res.Type, workingstate.Entry(c.working.Persisted, res.LogicalID), desired)
		if _, route, _ := c.Providers.For(res.Type, "", append(provider.Given(res.Type, desired), additions...)); route == provider.RouteCloudControl {
			return "as it has a property that its SDK provider can't set"
		}
	}
	before := workingstate.Entry(c.working.Persisted, res.LogicalID)
	takenOver := policy == "UpdatePolicy" && provider.SharesID(res.Type)
	if before != nil && !takenOver && cmp.Or(c.req.Options.RecreateVia[res.LogicalID], provider.Route(before.ProvisionedBy)) == provider.RouteCloudControl {
		return "until --recreate-via-sdk-provider moves it"
	}
	return ""
}
