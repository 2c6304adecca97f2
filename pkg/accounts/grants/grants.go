// Package grants finds the permissions that an execution role is missing. These are actions that the stacks' resources need but the role's
// policies don't allow. The package evaluates identity-based policies and the permissions boundary, but not organization or resource
// policies.
//
// The package does not use IAM's simulator (iam:SimulatePrincipalPolicy). Policies must be checked before the resources or the role exist,
// but the simulator needs concrete resource names: without a name, it reports "denied" for a policy that allows "web-*". The simulator
// would also take one request per action and resource. In addition, this package shares its evaluator with the tests that check the
// control plane's calls against the control plane's policies.
package grants

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/permissions"
)

// Lack is an IAM action that a deploy needs and that the execution role's policies don't allow.
type Lack struct {
	Action string `json:"action"`
	// For says why the action is needed. It is either a CloudFormation resource type, such as "AWS::SQS::Queue", or something that Slipway
	// does for every stack.
	For string `json:"for"`
	// Resource is the ARN on which the action is not allowed. It is empty if the action is not allowed on any resource.
	Resource string `json:"resource,omitempty"`
	// Conditions are the condition keys that decide whether the action is allowed. Their values are not known in advance.
	Conditions []string `json:"conditions,omitempty"`
}

// Findings lists the permissions that policies are missing.
type Findings struct {
	// Lacks are the actions that are not allowed.
	Lacks []Lack
	// Depends lists the actions that may or may not be allowed, depending on policy conditions that can't be evaluated in advance.
	Depends []Lack
	// Listed holds actions that the policies don't allow, but that the deploy may not need. AWS publishes a list of permissions for each
	// Cloud Control resource type, and these actions come from those lists. Some are needed only for certain properties, and AWS does not
	// say which.
	Listed []Lack
}

// Session describes the STS sessions in which Slipway uses an execution role. It determines the condition keys of the role's requests.
type Session struct {
	// Role is the role's ARN, or "" if the role does not exist yet.
	Role string
	// Account and Region locate the role's resources. Region is the default for resources that don't specify a region.
	Account, Region string
}

// Resource is a deployed AWS resource for which the execution role's permissions are checked.
type Resource struct {
	Stack, Region string
	Type          string
	Route         provider.Route
	// ARN is "" if the resource has no ARN, or if it is unknown.
	ARN        string
	Properties map[string]any
}

// always lists the actions that every stack needs, in addition to the actions on its own resources.
var always = []struct{ action, purpose string }{
	{"s3:PutObject", "files of assets"},
	{"s3:GetObject", "files of assets"},
	{"s3:ListBucket", "files of assets"},
	{"ssm:GetParameter", "parameters and references that are read from Systems Manager"},
	{"ec2:DescribeAvailabilityZones", "Fn::GetAZs"},
	{"lambda:InvokeFunction", "custom resources"},
}

// throughCloudControl lists the actions that calls to Cloud Control need.
// https://docs.aws.amazon.com/cloudcontrolapi/latest/userguide/security.html
var throughCloudControl = []string{
	"cloudformation:CreateResource", "cloudformation:GetResource", "cloudformation:GetResourceRequestStatus", "cloudformation:UpdateResource",
	"cloudformation:DeleteResource",
}

const cloudControl = "resources that Cloud Control provisions"

// Of returns the permissions that an execution role is missing for the given deployed resources. g holds the role's policies.
func Of(g iampolicy.Grants, s Session, resources []Resource) (Findings, error) {
	x := policyCheck{grants: g, session: s, seen: map[string]bool{}}
	around := relatedResourcesOf(resources)
	for _, r := range resources {
		needs, direct := permissions.Direct(r.Type, r.Properties)
		switch {
		case provider.IsCustom(r.Type):
			x.checkAction(r, "lambda:InvokeFunction", "custom resources", "", &x.found.Lacks)
		case direct && r.Route != provider.RouteCloudControl:
			for _, n := range append(needs, around.needs(r)...) {
				on := r.ARN
				if n.Elsewhere {
					on = ""
				}
				x.checkAction(r, n.Action, r.Type, on, &x.found.Lacks)
			}
		default:
			listed := permissions.Handlers(r.Type)
			for _, action := range listed {
				x.checkAction(r, action, r.Type, "", &x.found.Listed)
			}
			for _, action := range throughCloudControl {
				if len(listed) > 0 {
					x.checkAction(r, action, cloudControl, "", &x.found.Lacks)
				}
			}
		}
	}
	return x.result()
}

// Foreseen returns the permissions that a role's policies lack, before any resources have been deployed. It checks the actions that every
// stack needs. If the policies allow creating some kind of resource, such as SQS queues, it also checks the other actions for that
// resource, such as tagging.
func Foreseen(g iampolicy.Grants, s Session) (Findings, error) {
	x := policyCheck{grants: g, session: s, seen: map[string]bool{}}
	for _, n := range always {
		x.checkAction(Resource{}, n.action, n.purpose, "", &x.found.Lacks)
	}
	for _, action := range throughCloudControl {
		x.checkAction(Resource{}, action, cloudControl, "", &x.found.Lacks)
	}
	for _, name := range permissions.DirectTypes() {
		needs, _ := permissions.Direct(name, nil)
		if len(needs) == 0 || !x.allows(needs[0].Action, name) {
			continue
		}
		for _, n := range needs {
			x.checkAction(Resource{}, n.Action, name, "", &x.found.Lacks)
		}
	}
	return x.result()
}

type policyCheck struct {
	grants  iampolicy.Grants
	session Session
	seen    map[string]bool // the findings so far, keyed by the action and the reason why it is needed
	found   Findings
	err     error
}

// allows reports whether an action is allowed on at least one resource.
func (x *policyCheck) allows(action, purpose string) bool {
	reach, _, err := x.grants.Reaches(iampolicy.Call{Action: action, Context: x.session.context(action, purpose)})
	x.err = cmp.Or(x.err, err)
	return reach == iampolicy.Allowed
}

// checkAction evaluates an IAM action, and records it if it is not allowed. "purpose" says why the action is needed, such as
// "AWS::SQS::Queue" or "custom resources". Each action is recorded once per purpose.
func (x *policyCheck) checkAction(of Resource, action, purpose, arn string, lacks *[]Lack) {
	if x.seen[purpose+" "+action] || x.err != nil {
		return
	}
	call := x.session.call(of, action, purpose, lacks == &x.found.Listed)
	call.Resource = arn
	reach, keys, err := x.grants.Reaches(call)
	if reach == iampolicy.Denied && err == nil && arn != "" {
		// Check whether the action is allowed on any resource at all. If it is not, the problem is not specific to this ARN, so report it
		// without the ARN.
		call.Resource = ""
		if anywhere, _, _ := x.grants.Reaches(call); anywhere == iampolicy.Denied {
			arn = ""
		}
	}
	switch {
	case err != nil:
		x.err = err
		return
	case reach == iampolicy.Allowed:
		return
	case reach == iampolicy.Depends:
		x.found.Depends = append(x.found.Depends, Lack{Action: action, For: purpose, Conditions: keys})
	default:
		*lacks = append(*lacks, Lack{Action: action, For: purpose, Resource: arn})
	}
	x.seen[purpose+" "+action] = true
}

func (x *policyCheck) result() (Findings, error) {
	if x.err != nil {
		return Findings{}, x.err
	}
	for _, list := range [][]Lack{x.found.Lacks, x.found.Depends, x.found.Listed} {
		slices.SortStableFunc(list, func(a, b Lack) int { return cmp.Compare(a.For, b.For) })
	}
	return x.found, nil
}

// call describes the request that the role would send to perform an IAM action on a deployed resource. The result has the action and the
// request's condition keys. Its Resource field is left empty.
func (s Session) call(of Resource, action, purpose string, byHandler bool) iampolicy.Call {
	call := iampolicy.Call{Action: action, Context: s.context(action, purpose)}
	if of.Stack != "" {
		call.Context["aws:PrincipalTag/slipway:stack"] = []string{of.Stack}
	}
	if _, regional := call.Context["aws:RequestedRegion"]; regional && of.Region != "" {
		call.Context["aws:RequestedRegion"] = []string{of.Region}
	}
	// If Cloud Control's resource handler makes the call on behalf of the role, the values of aws:ViaAWSService and aws:CalledVia are
	// unknown.
	if byHandler {
		delete(call.Context, "aws:ViaAWSService")
		delete(call.Context, "aws:CalledVia")
	}
	return call
}

// context returns the condition keys of the role's requests. It includes only keys whose values are known in advance.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
func (s Session) context(action, purpose string) map[string][]string {
	out := map[string][]string{
		"aws:SecureTransport":        {"true"},
		"aws:PrincipalType":          {"AssumedRole"},
		"aws:PrincipalIsAWSService":  {"false"},
		"aws:MultiFactorAuthPresent": nil,
		"aws:MultiFactorAuthAge":     nil,
		"aws:ViaAWSService":          {"false"},
		"aws:CalledVia":              nil,
		"aws:RequestedRegion":        {s.Region},
		"aws:PrincipalAccount":       {s.Account},
		"aws:ResourceAccount":        {s.Account},
	}
	if strings.HasPrefix(action, "iam:") {
		// IAM is a global service, so its requests don't go to the stack's region.
		delete(out, "aws:RequestedRegion")
	}
	if s.Role != "" {
		out["aws:PrincipalArn"] = []string{s.Role}
	}
	if service := resourcetype.PassedToService(purpose); service != "" && action == "iam:PassRole" {
		out["iam:PassedToService"] = []string{service}
	}
	return out
}
