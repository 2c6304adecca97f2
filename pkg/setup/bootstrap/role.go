package bootstrap

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const roleStackName = descriptor.RoleStack

// RoleStackName returns the name of the stack that contains the execution role for the control plane's own account.
func RoleStackName(plane string) string { return named(roleStackName, plane) }

// RoleName returns the name of the execution role, the IAM role under which a control plane deploys. The control plane's Lambda functions
// may assume only roles whose names match ExecutionRoleNames in the control plane's template, so this name has to match.
func RoleName(plane, region string) string { return "slipway-execution-" + plane + "-" + region }

// PoliciesParameter is the name of the stack parameter that lists the ARNs of the execution role's policies.
const PoliciesParameter = "ManagedPolicyArns"

// CheckPolicies returns an error if a value is not the ARN of an IAM policy.
func CheckPolicies(policies []string) error {
	for _, p := range policies {
		a, err := arn.Parse(p)
		if err != nil || a.Service != "iam" || !strings.HasPrefix(a.Resource, "policy/") {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "invalid_usage", Summary: fmt.Sprintf("%q is not the ARN of an IAM policy", p),
				Next: "An ARN looks like arn:aws:iam::111122223333:policy/deploy, one of AWS's own like arn:aws:iam::aws:policy/PowerUserAccess.",
			}}
		}
	}
	return nil
}

// ExecutionRole is the role under which a control plane deploys the stacks of its own account.
type ExecutionRole struct {
	Installation
	// Policies are the ARNs of the role's managed policies. If the list is empty, the role keeps the policies from the previous deploy.
	Policies []string
	// Boundary is the ARN of the role's permissions boundary, or "".
	Boundary string
	// Path is the role's IAM path, or "".
	Path string
	// Standby is a second control plane that may also assume this role, or nil. The role is not allowed to modify that control plane.
	Standby *descriptor.Standby
}

// Stack returns the stack that creates the execution role. The role trusts the IAM roles of the control plane's Lambda functions. It reads
// their ARNs from the outputs of the control plane's stack, whose name is planeStack.
func (r ExecutionRole) Stack(planeStack string) (*assembly.Stack, error) {
	var trusted []any
	for _, output := range []string{"PlannerRoleArn", "ProvisionerRoleArn", "PublisherRoleArn", "JanitorRoleArn", "RolloutRoleArn"} {
		trusted = append(trusted, map[string]any{"Fn::GetStackOutput": map[string]any{"StackName": planeStack, "OutputName": output}})
	}
	outputs := map[string]any{"RoleArn": map[string]any{"Value": map[string]any{"Fn::GetAtt": []any{"Role", "Arn"}}}}
	var guards []executionrole.InlinePolicy
	if r.StateBucket != "" {
		guards = append(guards, executionrole.InlinePolicy{PolicyName: "protect-control-plane", PolicyDocument: iampolicy.New(r.Guards()...)})
	}
	if s := r.Standby; s != nil {
		text, err := json.Marshal(s)
		if err != nil {
			return nil, err
		}
		outputs[descriptor.StandbyOutput] = map[string]any{"Value": string(text)}
		trusted = append(trusted, collections.AnyList(s.Roles)...)
		standby := Installation{Plane: s.Plane, Account: r.Account, Region: s.Region, StateBucket: s.StateBucket}
		guards = append(guards, executionrole.InlinePolicy{PolicyName: "protect-standby", PolicyDocument: iampolicy.New(standby.Guards()...)})
	}
	role := executionrole.Definition{
		Partition: asset.PartitionOf(r.Region), Account: r.Account, Name: RoleName(r.Plane, r.Region), Boundary: r.Boundary,
		Trust: iampolicy.New(iampolicy.Statement{
			Effect: "Allow", Principal: map[string]any{"AWS": trusted}, Action: []string{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"},
		}),
		Policies: map[string]any{"Ref": PoliciesParameter}, Guards: guards,
	}
	if r.Path != "/" {
		role.Path = r.Path
	}
	template, err := json.Marshal(map[string]any{
		"Description": "Slipway: the role under which the control plane " + r.Plane + " works on stacks of its own account",
		"Parameters": map[string]any{PoliciesParameter: map[string]any{
			"Type": "CommaDelimitedList", "Description": "The IAM policies that say what stacks may be made of.",
		}},
		"Resources": map[string]any{"Role": map[string]any{"Type": "AWS::IAM::Role", "Properties": role.Properties()}},
		"Outputs":   outputs,
	})
	if err != nil {
		return nil, err
	}
	name := RoleStackName(r.Plane)
	s := &assembly.Stack{ID: name, DisplayName: name, Name: name, Template: template, DependsOn: []string{planeStack}, TerminationProtection: true}
	if len(r.Policies) > 0 {
		s.Parameters = map[string]string{PoliciesParameter: strings.Join(r.Policies, ",")}
	}
	return s, nil
}

// WritePolicy stores the initial admission policy (the file that says who may deploy what), unless a policy already exists. The initial
// policy allows every caller to do everything, under the given IAM role, or with the functions' own permissions if that is "". An initial
// policy without a role gets the given one. isFirst is true if the stored policy is still the initial one, exactly as this release or
// release 0.2.0 writes it.
func WritePolicy(ctx context.Context, objects objectstore.Store, roleARN string) (isFirst bool, err error) {
	first := firstPolicy(admission.Role{ARN: roleARN, SourceIdentity: true})
	body, err := json.MarshalIndent(first, "", "  ")
	if err == nil {
		_, err = objects.Put(ctx, layout.PolicyKey, body, objectstore.Condition{IfNoneMatch: true})
	}

	if errors.Is(err, objectstore.ErrPrecondition) {
		var stored objectstore.Object
		if stored, err = objects.Get(ctx, layout.PolicyKey); err != nil {
			return false, fmt.Errorf("reading the control plane's policy: %w", err)
		}
		if roleARN == "" || !isEncoded(stored.Body, admission.Open()) {
			released := firstPolicy(admission.Role{ARN: roleARN})
			released.Rules[0].Commands = policyfile.ReleasedCommands()
			return isEncoded(stored.Body, first) || isEncoded(stored.Body, released), nil
		}
		_, err = objects.Put(ctx, layout.PolicyKey, body, objectstore.Condition{IfMatch: stored.ETag})
	}
	if err != nil {
		return false, fmt.Errorf("writing the control plane's policy: %w", err)
	}
	return true, nil
}

// isEncoded reports whether body is a policy exactly as WritePolicy stores it.
func isEncoded(body []byte, p admission.Policy) bool {
	encoded, err := json.MarshalIndent(p, "", "  ")
	return err == nil && bytes.Equal(body, encoded)
}

func firstPolicy(role admission.Role) admission.Policy {
	p := admission.Open()
	if role.ARN != "" {
		p.Rules[0].Name = "everybody who may upload, under the execution role of this account"
		p.Rules[0].Roles = []admission.Role{role}
	}
	return p
}

// IsFirstRule reports whether a rule is the one of the first policy, and still admits every caller.
func IsFirstRule(r admission.Rule) bool {
	return strings.HasPrefix(r.Name, admission.Open().Rules[0].Name) && slices.Contains(r.Principals, "*")
}

// UnnamedCommands returns the commands that a newly installed admission policy (the file that says who may deploy what) would allow, but
// that no rule of p allows. A policy that an earlier release installed lacks the commands that were added later, because Slipway never adds
// permissions to a stored policy by itself.
func UnnamedCommands(p admission.Policy) []string {
	return slices.DeleteFunc(admission.Open().Rules[0].Commands, func(command string) bool {
		if command == "plan" || command == "cancel" { // A rule that allows any command implicitly allows "plan" and "cancel".
			return true
		}
		return slices.ContainsFunc(p.Rules, func(r admission.Rule) bool {
			hasApprovers := r.Approval != nil && len(r.Approval.By) > 0
			deploys := runlog.Command(command) == admission.CommandRevert && r.Lists(runlog.CommandDeploy)
			return r.Lists(runlog.Command(command)) || deploys || (hasApprovers && runlog.Command(command) == admission.CommandApprove)
		})
	})
}
