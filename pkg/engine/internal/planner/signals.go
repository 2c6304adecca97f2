package planner

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// withReceiver records the resources that call cfn-init or cfn-signal. It returns the template, with permissions for the signal receiver
// added if they are needed.
func (c *comparison) withReceiver(t *template.Template) (*template.Template, error) {
	if c.at.nested {
		return t, nil // the name of a nested stack is not valid in CloudFormation
	}
	c.plan.file.Signals = signals.Uses(t, c.facts.Conditions)
	for _, use := range c.plan.file.Signals {
		if use.Served() && c.working.Record.SignalReceiver == "" { // otherwise AWS::StackId is the receiver's
			return signals.GrantReceiver(t)
		}
	}
	return t, nil
}

// InitMetadata resolves the metadata that cfn-init reads, as JSON. Anybody who can read the receiver's template sees it, so a secret is refused.
func InitMetadata(resolver *intrinsic.Resolver, res *template.Resource) (string, error) {
	resolved, err := resolveInit(resolver, res)
	if err != nil {
		return "", err
	}
	text, err := format.Marshal(resolved)
	if err != nil {
		return "", fmt.Errorf("encoding the metadata of %s: %w", res.LogicalID, err)
	}
	return string(text), nil
}

func resolveInit(resolver *intrinsic.Resolver, res *template.Resource) (any, error) {
	read := map[string]any{}
	for _, key := range []string{signals.InitKey, "AWS::CloudFormation::Authentication"} {
		if value := res.Metadata[key]; value != nil {
			read[key] = value
		}
	}
	resolved, marks, err := resolver.ResolveMarked(read, "Metadata")
	if err == nil && slices.ContainsFunc(marks, func(m intrinsic.Mark) bool { return !m.Past }) {
		err = diag.Diagnostics{{
			Severity: diag.Error, Code: "secret_in_metadata", Path: "Metadata." + signals.InitKey, Summary: "the metadata for cfn-init contains a secret",
			Detail: "it would be stored in clear, in the state and in CloudFormation", Next: "Have the instance read the secret from Secrets Manager or Parameter Store.",
		}}
	}
	if err != nil {
		return nil, intrinsic.InResource(err, res.LogicalID)
	}
	return resolved, nil
}

// checkInit refuses metadata that the receiver can't serve, and a change that launches instances whose cfn-init must fail. It only warns
// if the instances start later, or if no call of cfn-init is found.
func (c *comparison) checkInit(resolver func() *intrinsic.Resolver, res *template.Resource, change diff.Change) diag.Diagnostics {
	if c.plan.file.Signals[res.LogicalID].Served() {
		if _, err := resolveInit(resolver(), res); err != nil || res.Metadata[signals.InitKey] != nil {
			return diag.From(err)
		}
	}
	if !signals.Receives(res.Type) {
		return nil
	}

	calls := signals.Calls(c.template, c.facts.Conditions)
	source := c.initSource(res, calls)
	launches := c.launchesInstances(resolver, res, change)
	isGroup := resourcetype.Of(res.Type).Policies.LaunchesInstances
	if source == nil || (!launches && !isGroup) {
		return nil
	}

	why, next := c.whyUnserved(source)
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "cfn_init_unserved", LogicalID: res.LogicalID, Path: "Metadata." + signals.InitKey,
		Summary: "cfn-init will fail, so the instances would start without their configuration", Detail: why, Next: next,
	}
	if launches && calls[source.LogicalID].Init {
		d.Severity = diag.Error
	}
	return diag.Diagnostics{d}
}

// initSource returns the resource with the metadata that the instances of res read: res itself, or its launch template or launch
// configuration. It returns nil if there is none.
func (c *comparison) initSource(res *template.Resource, calls map[string]signals.Use) *template.Resource {
	if res.Metadata[signals.InitKey] != nil {
		return res
	}
	for _, ref := range c.deps[res.LogicalID] {
		used := c.template.Resources[ref.Target]
		if calls[ref.Target].Init && !ref.OnlyOrders() && !signals.Receives(used.Type) && used.Metadata[signals.InitKey] != nil {
			return used
		}
	}
	return nil
}

// launchesInstances reports whether the change of an instance or an Auto Scaling group may start new instances.
func (c *comparison) launchesInstances(resolver func() *intrinsic.Resolver, res *template.Resource, change diff.Change) bool {
	if change.Action != diff.ActionUpdate {
		return change.Action == diff.ActionCreate || change.Action == diff.ActionReplace
	}

	grows := slices.ContainsFunc(change.Changes, func(pc diff.PropertyChange) bool {
		was, _ := strconv.Atoi(fmt.Sprint(pc.Old))
		now, _ := strconv.Atoi(fmt.Sprint(pc.New))
		return (pc.Path == "MinSize" || pc.Path == "DesiredCapacity") && now > was
	})

	// resourcePolicy reports a policy that can't be resolved.
	follow, _, _ := ResolveResourcePolicy(resolver(), res, "UpdatePolicy", res.UpdatePolicy, false)
	replaces := follow[resourcepolicy.RollingUpdate] != nil || follow[resourcepolicy.InstanceRefresh] != nil
	return grows || (replaces && changesLaunch(change))
}

// changesLaunch reports whether a change triggers the UpdatePolicy of an Auto Scaling group.
func changesLaunch(change diff.Change) bool {
	return slices.ContainsFunc(change.Changes, func(pc diff.PropertyChange) bool {
		property, _, _ := strings.Cut(pc.Path, ".")
		return slices.Contains(resourcepolicy.Launching(), property)
	})
}

// checkRollingSignals judges an update whose policy waits for signals, which are received only while a group is created. A target group's
// health checks can take their place. EC2's status checks can't, because they pass while the application is down.
func checkRollingSignals(change diff.Change, desired map[string]any) diag.Diagnostics {
	if !changesLaunch(change) || fmt.Sprint(desired["MaxSize"]) == "0" {
		return nil
	}

	d := diag.Diagnostic{
		Severity: diag.Warning, LogicalID: change.LogicalID, Path: "UpdatePolicy",
		Summary: "the UpdatePolicy waits for health checks, not for signals", Detail: "signals are received only while a group is created",
	}
	targets := desired["TargetGroupARNs"]
	if list, isList := targets.([]any); targets == nil || (isList && len(list) == 0) {
		d.Severity = diag.Error
		d.Summary = "the rolling update could replace all instances with broken ones"
		d.Detail = "it waits for signals, which are received only while a group is created, and the group has no target group whose health checks could take their place"
		d.Next = "Attach a target group, or use UpdatePolicy.replacingUpdate(), whose new group waits for its signals. " +
			"To roll without a check, set waitOnResourceSignals: false and a pauseTime."
	}
	return diag.Diagnostics{d}
}

// whyUnserved returns why the signal receiver does not serve a resource, and what to do about it.
func (c *comparison) whyUnserved(res *template.Resource) (why, next string) {
	switch {
	case !signals.Receives(res.Type):
		return "Slipway serves the metadata of instances and Auto Scaling groups only, and cfn-init reads that of " + res.LogicalID,
			"Move the metadata to the instance or the group, name that in --resource, and pass --role."
	case c.at.nested:
		return "cfn-init and cfn-signal don't work in a nested stack", "Move the resource to a stack that is not nested."
	case c.plan.file.Signals[res.LogicalID].Unsigned:
		return "the user data calls cfn-init or cfn-signal without credentials, which works only on instances that CloudFormation has launched",
			"Pass --role to both. In the CDK, set initOptions: { includeRole: true }."
	}
	return "the user data has no call of cfn-init or cfn-signal with --resource " + res.LogicalID, "Add that call with --role, or signal the handle of a wait condition."
}
