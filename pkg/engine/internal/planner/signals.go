package planner

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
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

// checkInit refuses metadata that the receiver can't serve, and warns of an instance that will start without its configuration.
func (c *comparison) checkInit(resolver func() *intrinsic.Resolver, res *template.Resource) diag.Diagnostics {
	if c.plan.file.Signals[res.LogicalID].Served() {
		_, err := resolveInit(resolver(), res)
		return diag.From(err)
	}
	if res.Metadata[signals.InitKey] == nil || !signals.Receives(res.Type) {
		return nil
	}
	why, next := c.whyUnserved(res)
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "cfn_init_unserved", LogicalID: res.LogicalID, Path: "Metadata." + signals.InitKey,
		Summary: "cfn-init will fail, so the instances start without their configuration", Detail: why, Next: next,
	}}
}

// whyUnserved returns why the signal receiver does not serve a resource, and what to do about it.
func (c *comparison) whyUnserved(res *template.Resource) (why, next string) {
	switch {
	case c.at.nested:
		return "cfn-init and cfn-signal don't work in a nested stack", "Move the resource to a stack that is not nested."
	case c.plan.file.Signals[res.LogicalID].Unsigned:
		return "the user data calls cfn-init or cfn-signal without credentials, which works only on instances that CloudFormation has launched",
			"Pass --role to both. In the CDK, set initOptions: { includeRole: true }."
	}
	return "the user data has no call of cfn-init or cfn-signal with --resource " + res.LogicalID, "Add that call with --role, or signal the handle of a wait condition."
}
