package diff

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
)

// grantTypes are the resource types that grant access without a policy document. The whole resource is one grant.
var grantTypes = map[string]struct {
	allows    string
	principal string // the property that names who gets the access
}{
	"AWS::ACMPCA::Permission":                               {"use of a certificate authority", "Principal"},
	"AWS::Cognito::IdentityPoolRoleAttachment":              {"roles of an identity pool", "IdentityPoolId"},
	"AWS::Cognito::UserPoolUserToGroupAttachment":           {"group membership", "Username"},
	"AWS::DataZone::PolicyGrant":                            {"DataZone policy", "Principal"},
	"AWS::DataZone::ProjectMembership":                      {"project membership", "Member"},
	"AWS::EC2::NetworkInterfacePermission":                  {"use of a network interface", "AwsAccountId"},
	"AWS::EC2::VPCEndpointServicePermissions":               {"use of an endpoint service", "AllowedPrincipals"},
	"AWS::EKS::AccessEntry":                                 {"cluster access", "PrincipalArn"},
	"AWS::EKS::PodIdentityAssociation":                      {"role for pods", "ServiceAccount"},
	"AWS::IdentityStore::GroupMembership":                   {"group membership", "MemberId"},
	"AWS::IoT::PolicyPrincipalAttachment":                   {"IoT policy", "Principal"},
	"AWS::IoTSiteWise::AccessPolicy":                        {"SiteWise access", "AccessPolicyIdentity"},
	"AWS::LakeFormation::Permissions":                       {"Lake Formation permissions", "DataLakePrincipal"},
	"AWS::LakeFormation::PrincipalPermissions":              {"Lake Formation permissions", "Principal"},
	"AWS::Lambda::LayerVersionPermission":                   {"use of a layer", "Principal"},
	"AWS::QBusiness::Permission":                            {"use of a Q Business application", "Principal"},
	"AWS::RAM::ResourceShare":                               {"resource share", "Principals"},
	"AWS::S3::AccessGrant":                                  {"S3 access grant", "Grantee"},
	"AWS::SSO::ApplicationAssignment":                       {"application assignment", "PrincipalId"},
	"AWS::SSO::Assignment":                                  {"account assignment", "PrincipalId"},
	"AWS::SSO::InstanceAccessControlAttributeConfiguration": {"attributes for access control", ""},
	"AWS::Signer::ProfilePermission":                        {"use of a signing profile", "Principal"},
}

// ofType adds the entries that a type has outside policy documents.
func (a *access) ofType(typ string, p map[string]any) {
	if kind, ok := grantTypes[typ]; ok {
		p := collections.Omit(p, "Tags")
		a.grant(Broadening{Allows: kind.allows, To: readable(p[kind.principal]), On: readable(collections.Omit(p, kind.principal))}, typ, p)
	}
	if boundary := p["PermissionsBoundary"]; boundary != nil {
		a.boundaries = append(a.boundaries, entryOf(Broadening{Allows: "no longer limited by permissions boundary " + readable(boundary)}, boundary))
	}
	switch typ {
	case "AWS::Lambda::Permission":
		others := collections.Omit(p, "Action", "Principal", "FunctionName", "SourceArn", "SourceAccount", "EventSourceToken") // the token is a credential
		a.grant(Broadening{
			Allows: readable(p["Action"]), To: readable(p["Principal"]), On: readable(p["FunctionName"]),
			If: strings.Join(strings.Fields(readable(p["SourceArn"])+" "+readable(p["SourceAccount"])+" "+readable(others)), " "),
		}, typ, p)
	case "AWS::Events::EventBusPolicy":
		if p["Principal"] != nil {
			a.grant(Broadening{Allows: readable(p["Action"]), To: readable(p["Principal"]), If: readable(p["Condition"])}, p["Action"], p["Principal"], p["Condition"])
		}
	case "AWS::IAM::User":
		for _, group := range jsonvalue.Items(p["Groups"]) {
			a.grant(Broadening{Allows: "group membership", On: readable(group)}, "Groups", group)
		}
	case "AWS::IAM::UserToGroupAddition":
		a.grant(Broadening{Allows: "group membership", On: readable(p["GroupName"])}, typ, p["GroupName"])
	case "AWS::SSO::PermissionSet":
		// The CDK counts every change of these four properties.
		policies := p["CustomerManagedPolicyReferences"]
		b := Broadening{Allows: "permission set " + readable(p["Name"])}
		if len(jsonvalue.Items(policies)) > 0 {
			b.Allows += " with policies " + readable(policies)
		}
		a.grant(b, p["Name"], p["InstanceArn"], policies, p["PermissionsBoundary"])
	case "AWS::EC2::SecurityGroupIngress":
		a.rule("ingress", p)
	case "AWS::EC2::SecurityGroupEgress":
		a.rule("egress", p)
	case "AWS::EC2::SecurityGroup":
		if len(jsonvalue.Items(p["SecurityGroupEgress"])) == 0 {
			// A group without egress rules keeps the default rule:
			// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-securitygroup.html
			a.rule("egress", map[string]any{"IpProtocol": "-1", "CidrIp": "0.0.0.0/0"})
		}
	}
}

// attachmentTargets lists what a resource attaches its policy or rule to. For the many types named "…Policy", every property counts as
// a target unless it contains or describes the policy.
func attachmentTargets(typ string, properties map[string]any) []string {
	var names []string
	switch {
	case typ == "AWS::EC2::SecurityGroupIngress", typ == "AWS::EC2::SecurityGroupEgress":
		names = []string{"GroupId", "GroupName"}
	case typ == "AWS::IAM::UserToGroupAddition":
		names = []string{"Users"}
	case typ == "AWS::Events::EventBusPolicy":
		names = []string{"EventBusName"}
	case typ == "AWS::Organizations::Policy":
		names = []string{"TargetIds"}
	case strings.HasPrefix(typ, "AWS::") && strings.HasSuffix(typ, "Policy"):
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

// otherPolicies are substrings of property names, such as RedrivePolicy, that identify a policy unrelated to access.
var otherPolicies = []string{
	"Alpn", "Archive", "Browser", "Deletion", "Delivery", "FieldIndex", "Filter", "Lifecycle", "Protocol", "Redrive", "Replay", "Retention", "Retry",
	"Routing", "Scaling", "Security", "Ssl", "Termination", "Tls",
}

// namesPolicy reports whether a property may be an access policy, by its name. That matters for values in which no statements can be
// found. typ is empty for a nested property.
func namesPolicy(typ, name string) bool {
	if name == "Content" {
		return strings.HasPrefix(typ, "AWS::Organizations::")
	}
	if !strings.Contains(name, "Polic") || typ == "AWS::SSM::Parameter" { // the Policies of a parameter are about its expiry
		return false
	}
	return slices.ContainsFunc([]string{"Policy", "Policies", "PolicyDocument", "PolicyText"}, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) &&
		!slices.ContainsFunc(otherPolicies, func(part string) bool { return strings.Contains(name, part) })
}
