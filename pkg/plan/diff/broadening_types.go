package diff

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// ofType adds the access entries that are specific to a resource type and are not part of a policy document.
func (a *access) ofType(typ string, p map[string]any) {
	facts := resourcetype.Of(typ).Access
	if facts.Grants != "" {
		p := collections.Omit(p, "Tags")
		a.grant(Broadening{Allows: facts.Grants, To: readable(p[facts.Grantee]), On: readable(collections.Omit(p, facts.Grantee))}, typ, p)
	}
	if policy := p["PermissionsBoundary"]; policy != nil {
		a.boundaries = append(a.boundaries, boundary("no longer limited by permissions boundary "+readable(policy), "permissions boundary", policy))
	}
	switch facts.Form {
	case resourcetype.FunctionPermission:
		others := collections.Omit(p, "Action", "Principal", "FunctionName", "SourceArn", "SourceAccount", "EventSourceToken") // EventSourceToken is a credential and must not be shown
		a.grant(Broadening{
			Allows: readable(p["Action"]), To: readable(p["Principal"]), On: readable(p["FunctionName"]),
			If: strings.Join(strings.Fields(readable(p["SourceArn"])+" "+readable(p["SourceAccount"])+" "+readable(others)), " "),
		}, typ, p)
	case resourcetype.BusPermission:
		if p["Principal"] != nil {
			a.grant(Broadening{Allows: readable(p["Action"]), To: readable(p["Principal"]), If: readable(p["Condition"])}, p["Action"], p["Principal"], p["Condition"])
		}
	case resourcetype.JoinsGroups:
		for _, group := range jsonvalue.Items(p["Groups"]) {
			a.grant(Broadening{Allows: "group membership", On: readable(group)}, "Groups", group)
		}
	case resourcetype.AddsToGroup:
		a.grant(Broadening{Allows: "group membership", On: readable(p["GroupName"])}, typ, p["GroupName"])
	case resourcetype.PermissionSet:
		// The CDK treats any change to these four properties as broadening access.
		policies := p["CustomerManagedPolicyReferences"]
		b := Broadening{Allows: "permission set " + readable(p["Name"])}
		if len(jsonvalue.Items(policies)) > 0 {
			b.Allows += " with policies " + readable(policies)
		}
		a.grant(b, p["Name"], p["InstanceArn"], policies, p["PermissionsBoundary"])
	case resourcetype.IngressRule:
		a.rule("ingress", p)
	case resourcetype.EgressRule:
		a.rule("egress", p)
	case resourcetype.DefaultEgress:
		if len(jsonvalue.Items(p["SecurityGroupEgress"])) == 0 {
			// A group without egress rules keeps the default rule:
			// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-securitygroup.html
			a.rule("egress", map[string]any{"IpProtocol": "-1", "CidrIp": "0.0.0.0/0"})
			a.grants[len(a.grants)-1].defaultEgress = true
		}
	}
}

// attachmentTargets returns what a resource attaches its policy or rule to, such as "Roles: deployer". Slipway has a list of the relevant
// properties for some resource types. For any other resource type named "…Policy", it uses every property except those that contain or
// describe the policy itself.
func attachmentTargets(typ string, properties map[string]any) []string {
	names := resourcetype.Of(typ).Access.Targets
	if names == nil && resourcetype.IsPolicy(typ) {
		names = slices.DeleteFunc(slices.Sorted(maps.Keys(properties)), func(name string) bool {
			return strings.Contains(name, "Policy") || slices.Contains([]string{"Content", "Definition", "Description", "Path", "RevisionId", "Tags"}, name)
		})
	}
	var targets []string
	for _, name := range names {
		for _, target := range jsonvalue.Items(properties[name]) {
			targets = append(targets, name+": "+readable(target))
		}
	}
	return targets
}

// otherPolicies lists words that mark a "…Policy" property as unrelated to access. For example, "Redrive" matches RedrivePolicy.
var otherPolicies = []string{
	"Alpn", "Archive", "Browser", "Deletion", "Delivery", "FieldIndex", "Filter", "Lifecycle", "Protocol", "Redrive", "Replay", "Retention", "Retry",
	"Routing", "Scaling", "Security", "Ssl", "Termination", "Tls",
}

// namesPolicy reports whether a property's name, such as PolicyDocument, suggests an access policy. The name is the only clue if the value
// is not known yet or contains no statements. typ is the resource type for a top-level property, and "" for a nested one.
func namesPolicy(typ, name string) bool {
	if name == "Content" {
		return resourcetype.ContentIsPolicy(typ)
	}
	if !strings.Contains(name, "Polic") || resourcetype.Of(typ).Access.NoPolicies {
		return false
	}
	return slices.ContainsFunc([]string{"Policy", "Policies", "PolicyDocument", "PolicyText"}, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) &&
		!slices.ContainsFunc(otherPolicies, func(part string) bool { return strings.Contains(name, part) })
}
