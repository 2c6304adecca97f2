// Package admission decides who may deploy what through a control plane, and turns the permitted uploads into runs.
//
// The S3 key of an upload proves who uploaded it. IAM lets each caller write only under its own prefix (uploads/{aws:userid}/…). Anyone
// who may write under inbox/{name}/ acts as that inbox. The admission policy defines the permissions of each caller and inbox. The policy
// is stored as slipway/policy.json in the state bucket, and callers have no access to that bucket. The content of an upload can only
// narrow these permissions.
//
// A run goes through these steps:
//
//  1. The caller uploads the packed assembly to uploads/{who}/assemblies/{digest}.zip, and the layers of its images to
//     uploads/{who}/images/sha256/{digest}. A file asset is in the assembly's archive or in one of its own. The caller may omit the
//     assets that are already published.
//  2. The caller uploads a Submission, which describes the command, to uploads/{who}/submissions/{run id}.json.
//  3. The caller starts an execution with the input {"runId", "command", "upload": {"key"}}.
//  4. In the state "Admit upload", the control plane verifies the submission and the archive, and checks them against the policy. It
//     stores the templates and request.json, and puts the secrets into the vault.
//  5. The control plane opens the run and executes its waves.
//  6. The caller reads the plan and the outputs from uploads/{who}/reports/{run id}.json.
package admission

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// policyVersion is the format version of the admission policy that this release supports.
const policyVersion = 1

// Policy is the admission policy, a list of rules. A request for a stack is allowed if a single rule allows the request's caller, command,
// target and options.
type Policy struct {
	Version int    `json:"version"`
	Rules   []Rule `json:"rules"`
	// Freezes are periods in which some stacks can't be changed, whatever Rules allows.
	Freezes freeze.List `json:"freezes,omitempty"`
	// Plans are CEL expressions that inspect the changes that a deploy or destroy would make, and can block it. They apply to every
	// request, regardless of which entry of Rules allowed it.
	Plans []plan.Policy `json:"plans,omitempty"`
	// CloudControl selects the resource types that every run sends through Cloud Control: "all", "AWS::S3::Bucket" or "AWS::RDS::*".
	CloudControl provider.TypePatterns `json:"cloudControl,omitempty"`
	// CloudFormation selects the resource types that every run deploys through CloudFormation. Each such resource gets its own CloudFormation
	// stack.
	CloudFormation provider.TypePatterns `json:"cloudFormation,omitempty"`

	named []namedPrincipal
}

// Rule allows some callers to run some commands on some stacks. In its lists, "*" matches any characters and "?" matches one.
type Rule struct {
	// Name is a human-readable label for the rule. It does not affect what the rule allows.
	Name string `json:"name,omitempty"`
	// Principals lists callers by their aws:userid. "AIDA…" matches a user, and "AROA…:*" matches all sessions of a role.
	// If Principals and Inboxes are both empty, the rule matches no caller.
	Principals []string `json:"principals,omitempty"`
	// Inboxes lists inboxes by name. An inbox is an S3 prefix where every uploaded cloud assembly starts a deploy.
	Inboxes []string `json:"inboxes,omitempty"`
	// Stacks lists the names of the allowed stacks. If the list is empty, the rule allows no stack.
	Stacks []string `json:"stacks"`
	// Accounts are the accounts that the stacks may be deployed to. The default is the control plane's own account.
	Accounts []string `json:"accounts,omitempty"`
	// Regions are the regions that the stacks may be deployed to. The default is any region.
	Regions []string `json:"regions,omitempty"`
	// Commands are the allowed commands: deploy, destroy, rollback, plan, cancel, approve, or a state command, such as drift. The default is
	// deploy, plan and cancel. A rule that allows a command also allows planning and cancelling it. "*" allows every command except
	// approve and freeze, so that a team with all commands can't approve its own rollouts.
	Commands []string `json:"commands,omitempty"`
	// Roles are the execution roles that runs may assume. A run uses the first role that is in the stack's account, unless the upload requests
	// a different role from this list. If the list is empty, runs use the control plane's own permissions.
	Roles []Role `json:"roles,omitempty"`
	// Options lists the dangerous options that the rule allows. An option is dangerous if it destroys data or bypasses a protection. "*"
	// allows all such options.
	Options []string `json:"options,omitempty"`
	// Functions are the ARNs of the Lambda functions that a rollout (a staged deploy to several environments) may invoke. To invoke one,
	// the rollout assumes a role from the Roles field that is in the same account as the Lambda function.
	Functions []string `json:"functions,omitempty"`
	// Origins are the HTTP origins to which a rollout may send events and probes, such as "https://*.example.com".
	Origins []string `json:"origins,omitempty"`
	// Approval requires another principal to approve the plan of a run under this rule. The run waits for the approval.
	Approval *Approval `json:"approval,omitempty"`
	// Previews restricts the rule to previews, which are temporary deployments that expire. It also limits their lifetime and their number.
	Previews *Previews `json:"previews,omitempty"`
	// AcceptAssetsFrom lists callers whose published assets a deploy under this rule may use, although they may not deploy the stack. A
	// principal is written as in Principals, and an inbox as "inbox/NAME".
	AcceptAssetsFrom []string `json:"acceptAssetsFrom,omitempty"`
}

// Role is an execution role. In JSON it is an object, or a string with the role's ARN.
type Role struct {
	ARN string `json:"arn"`
	// Name is an alternative to ARN. It refers to the role with this name in each of the rule's accounts. ParsePolicy expands it into one Role
	// per account, with ARN set.
	Name       string `json:"name,omitempty"`
	ExternalID string `json:"externalId,omitempty"`
	// SourceIdentity sets the source identity of the role's sessions to the caller. The role's trust policy must allow sts:SetSourceIdentity.
	SourceIdentity bool `json:"sourceIdentity,omitempty"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Role) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '"' {
		*r = Role{}
		return json.Unmarshal(b, &r.ARN)
	}
	type plain Role
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	return dec.Decode((*plain)(r))
}

// account is the account of the role.
func (r Role) account() string {
	parsed, _ := arn.Parse(r.ARN)
	return parsed.AccountID
}

// knownCommands returns the commands that are valid in a policy.
func knownCommands() []string {
	known := []string{string(runlog.CommandDeploy), string(runlog.CommandDestroy), string(runlog.CommandRollback), string(runlog.CommandPlan), string(runlog.CommandCancel), string(CommandApprove)}
	known = append(known, string(CommandRevert), string(tasks.Freeze))
	for _, c := range commands.Names() {
		known = append(known, string(c))
	}
	return known
}

// Open returns the policy from which bootstrap derives the first one. Every caller that IAM allows to upload may run every command but
// freeze in the control plane's own account. Uploads to inboxes are not allowed.
func Open() Policy {
	allowed := slices.DeleteFunc(knownCommands(), func(command string) bool { return command == string(tasks.Freeze) })
	return Policy{Version: policyVersion, Rules: []Rule{{
		Name: "everybody who may upload", Principals: []string{"*"}, Stacks: []string{"*"}, Commands: allowed, Options: []string{"*"},
		Origins: []string{"https://*"},
	}}}
}

// Closed returns the policy that admits nobody. It is in force if none is stored.
func Closed() Policy { return Policy{Version: policyVersion, Rules: []Rule{}} }

// MissingPolicy describes a control plane that has no admission policy.
func MissingPolicy(severity diag.Severity) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: severity, Code: "admission_policy_missing", Summary: "there is no " + layout.PolicyKey,
		Detail: "a control plane without an admission policy admits nobody",
	}.WithNext("An administrator of the control plane has to store a policy with ", diag.Slipway("policy put", "FILE"), ".")
}

// ReadPolicy reads the stored policy. If the policy is missing or invalid, it returns diag.Diagnostics, so that no request is allowed.
func ReadPolicy(ctx context.Context, objects objectstore.Store) (Policy, error) {
	obj, err := objectstore.GetExpected(ctx, objects, layout.PolicyKey)
	if errors.Is(err, objectstore.ErrNotFound) {
		return Policy{}, diag.Diagnostics{MissingPolicy(diag.Error)}
	}
	if err != nil {
		return Policy{}, fmt.Errorf("reading the policy: %w", err)
	}
	p, err := ParsePolicy(obj.Body)
	if err != nil {
		return Policy{}, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_admission_policy", Summary: "this control plane admits nothing: its policy can't be used", Detail: err.Error(),
			Next: "An administrator of the control plane has to correct " + layout.PolicyKey + " in its state bucket.",
		}}
	}
	return p, nil
}

// ParsePolicy parses and validates a policy. The policy may contain comments. An unknown field is an error, because the policy's author
// may have intended the field as a restriction.
func ParsePolicy(b []byte) (Policy, error) {
	p, err := decodePolicy(b)
	if err != nil {
		return Policy{}, fmt.Errorf("it is not a policy: %w", err)
	}
	if p.Version != policyVersion {
		return Policy{}, fmt.Errorf("its version is %d, and this release reads version %d", p.Version, policyVersion)
	}
	if err := p.CloudControl.Check(); err != nil {
		return Policy{}, fmt.Errorf("cloudControl: %w", err)
	}
	if err := p.CloudFormation.Check(); err != nil {
		return Policy{}, fmt.Errorf("cloudFormation: %w", err)
	}
	if err := p.Freezes.Validate(); err != nil {
		return Policy{}, err
	}
	for i := range p.Rules {
		for n, region := range p.Rules[i].Regions {
			p.Rules[i].Regions[n] = partition.Region(region)
		}
		err := p.Rules[i].expandRoles()
		if err == nil {
			err = p.Rules[i].check()
		}
		if err != nil {
			return Policy{}, fmt.Errorf("rule %d: %w", i+1, err)
		}
	}
	p.named = namedPrincipals(b)
	return p, nil
}

func (r Rule) check() error {
	for _, list := range [][]string{r.Principals, r.Inboxes, r.Stacks, r.Accounts, r.Regions, r.Functions, r.Origins, r.AcceptAssetsFrom} {
		if err := checkPatterns(list); err != nil {
			return err
		}
	}
	for _, c := range r.Commands {
		if !slices.Contains(knownCommands(), c) && c != "*" {
			return fmt.Errorf("there is no command %q", c)
		}
	}
	known := option.Guarded(request.Options{})
	for _, o := range r.Options {
		if _, ok := known[o]; !ok && o != "*" {
			return fmt.Errorf("there is no option %q to allow", o)
		}
	}
	for _, role := range r.Roles {
		if a := role.account(); len(a) != 12 || !strings.Contains(role.ARN, ":iam::") || !strings.Contains(role.ARN, ":role/") {
			return fmt.Errorf("%q is not the ARN of a role", role.ARN)
		}
	}
	if err := r.Previews.check(); err != nil {
		return err
	}
	if r.Approval != nil {
		if err := r.Approval.check(); err != nil {
			return fmt.Errorf("approval: %w", err)
		}
	}
	return nil
}

// RolesFor returns the ARNs of the IAM roles that any caller's deploy of a stack may assume. If a rule lists several roles in one account,
// only the first is returned, because that is the default. If stack is "", it returns the roles for all stacks.
func (p Policy) RolesFor(stack, region string) []string {
	var roles []string
	for _, r := range p.Rules {
		if stack != "" && (!matches(r.Stacks, stack) || len(r.Regions) > 0 && !matches(r.Regions, region)) {
			continue
		}
		seen := map[string]bool{}
		for _, role := range r.Roles {
			if !seen[role.account()] && !slices.Contains(roles, role.ARN) {
				roles = append(roles, role.ARN)
			}
			seen[role.account()] = true
		}
	}
	return roles
}

func checkPatterns(patterns []string) error {
	for _, pattern := range patterns {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return fmt.Errorf("%q is not a valid pattern", pattern)
		}
	}
	return nil
}
