package resourcetype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// This file has the functions that compute what Ref returns for a resource whose Ref differs from its physical ID (see Facts.Ref).

// glueTableRef returns the table name from the ID database|table or catalog|database|table. The name may itself contain "|".
func glueTableRef(r Deployed) (string, bool) {
	first, rest, several := strings.Cut(r.PhysicalID, "|")
	if !several {
		return first, true
	}
	if _, table, more := strings.Cut(rest, "|"); more && (first == r.Recorded("CatalogId") || accountID().MatchString(first)) {
		return table, true
	}
	return rest, true
}

// accountID matches an account ID, which is also the ID of the account's default Glue catalog.
var accountID = lazy.Regexp(`^[0-9]{12}$`)

// webACLRef turns arn:aws:wafv2:region:account:regional/webacl/name/id into name|id|REGIONAL.
func webACLRef(r Deployed) (string, bool) {
	id := r.PhysicalID
	parts := strings.Split(id, "/")
	if len(parts) != 4 || !strings.HasPrefix(id, "arn:") || parts[1] != "webacl" {
		return id, true
	}
	scope := "REGIONAL"
	if strings.HasSuffix(parts[0], ":global") {
		scope = "CLOUDFRONT"
	}
	return parts[2] + "|" + parts[3] + "|" + scope, true
}

// recordSetRef returns the name from the ID zone|name|type.
func recordSetRef(r Deployed) (string, bool) {
	if parts := strings.Split(r.PhysicalID, "|"); len(parts) == 3 {
		return parts[1], true
	}
	return "", false
}

// gatewayAttachmentRef turns gateway|vpc into IGW|vpc or VGW|vpc.
func gatewayAttachmentRef(r Deployed) (string, bool) {
	gateway, vpc, _ := strings.Cut(r.PhysicalID, "|")
	if kind, _, ok := strings.Cut(gateway, "-"); ok && vpc != "" {
		return cmp.Or(r.Recorded("AttachmentType"), strings.ToUpper(kind)) + "|" + vpc, true
	}
	return "", false
}

// ruleRef turns arn:…:rule/name into name, and arn:…:rule/bus/name into bus|name.
func ruleRef(r Deployed) (string, bool) {
	if _, name, ok := strings.Cut(r.PhysicalID, ":rule/"); ok {
		return strings.Replace(name, "/", "|", 1), true
	}
	return r.PhysicalID, true
}

func trailRef(r Deployed) (string, bool) {
	if _, name, ok := strings.Cut(r.PhysicalID, ":trail/"); ok {
		return name, true
	}
	return r.PhysicalID, true
}

// basePathMappingRef turns the ID "domain|", which has an empty base path, into "domain|(none)".
func basePathMappingRef(r Deployed) (string, bool) {
	if strings.HasSuffix(r.PhysicalID, "|") {
		return r.PhysicalID + "(none)", true
	}
	return "", false
}

func s3TableRef(r Deployed) (string, bool) {
	if i := strings.LastIndexByte(r.PhysicalID, '|'); i >= 0 {
		return r.PhysicalID[i+1:], true
	}
	return cmp.Or(r.Recorded("TableName", "Name"), r.PhysicalID), true
}

// refIsIdentifier lists the types whose Ref is their whole Cloud Control identifier, although AWS documents a part of it or another form.
// The sources are https://github.com/go-to-k/cdkd/blob/8c2d2ced/docs/_generated/ref-segment-coverage.md and, for S3 Tables and the
// other case of MeasuredRef, https://github.com/go-to-k/cdkd/blob/HEAD/src/deployment/intrinsic-resolver/ref-values/type-refs.ts.
var refIsIdentifier = []string{
	"AWS::Athena::PreparedStatement",
	"AWS::Bedrock::AutomatedReasoningPolicyVersion",
	"AWS::CleanRooms::AnalysisTemplate",
	"AWS::CleanRooms::PrivacyBudgetTemplate",
	"AWS::Cognito::ManagedLoginBranding",
	"AWS::DataZone::PolicyGrant",
	"AWS::Deadline::Limit",
	"AWS::DevOpsAgent::Association",
	"AWS::DevOpsAgent::Trigger",
	"AWS::EC2::TransitGatewayMulticastDomainAssociation",
	"AWS::EKS::AccessEntry",
	"AWS::EKS::FargateProfile",
	"AWS::EKS::IdentityProviderConfig",
	"AWS::ElasticLoadBalancingV2::TrustStoreRevocation",
	"AWS::Glue::IntegrationResourceProperty",
	"AWS::Glue::Partition",
	"AWS::GroundStation::MissionProfile",
	"AWS::GuardDuty::ThreatEntitySet",
	"AWS::GuardDuty::TrustedEntitySet",
	"AWS::IAM::GroupPolicy",
	"AWS::IAM::RolePolicy",
	"AWS::IAM::UserPolicy",
	"AWS::MediaPackageV2::ChannelPolicy",
	"AWS::MediaPackageV2::OriginEndpointPolicy",
	"AWS::Notifications::ChannelAssociation",
	"AWS::Notifications::ManagedNotificationAccountContactAssociation",
	"AWS::Notifications::ManagedNotificationAdditionalChannelAssociation",
	"AWS::OpenSearchServerless::AccessPolicy",
	"AWS::OpenSearchServerless::SecurityPolicy",
	"AWS::S3Tables::Namespace",
	"AWS::S3Tables::Table",
	"AWS::VerifiedPermissions::IdentitySource",
	"AWS::VerifiedPermissions::Policy",
	"AWS::Wisdom::AssistantAssociation",
}

// MeasuredRef returns the Ref that CloudFormation gives a resource, if the type's documentation says otherwise. It returns "" for any other
// type. Only new resources get this value: see physical.RecordRef.
func MeasuredRef(typeName, physicalID string) string {
	switch {
	case typeName == "AWS::EC2::TransitGatewayRouteTablePropagation":
		if table, attachment, isIdentifier := strings.Cut(physicalID, "|"); isIdentifier {
			return attachment + "_" + table
		}
		return physicalID
	case slices.Contains(refIsIdentifier, typeName):
		return physicalID
	}
	return ""
}
