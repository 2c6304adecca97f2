// Package resourcetype holds what Slipway knows about resource types beyond their registry schemas: how they are named, what protects
// their data, what to wait for, their quotas, and so on. It does no I/O and imports no provider, so every layer can use it.
//
// A type has at most one entry, a [Facts], in the file of its service: types_s3.go, types_iam.go. Services with few entries share the files
// types_other_*.go, in alphabetical order. A type needs an entry only where it differs from the zero value, and the entry applies whether an
// SDK provider or Cloud Control provisions the type. The IAM actions that an SDK provider calls are in actions.txt in the provider's package.
//
// The facts about the handlers that Cloud Control runs have two tables of their own, in handlers.go and deleteoptions.go.
package resourcetype

import (
	"iter"
	"strings"
	"sync"
)

// Facts are the facts about one resource type. Callers must not modify its slices and maps.
type Facts struct {
	// Type is the name of the type, such as "AWS::S3::Bucket".
	Type string

	// Names and physical IDs (docs/state-format.md#names, docs/state-format.md#physical-ids).

	// Name says how Slipway generates a name when the template gives none. Without a rule, the service chooses the name.
	Name NameRule
	// UniqueBy lists the properties that two resources can't both have in common, the name first. It is set where the schema doesn't tell.
	UniqueBy []string
	// IDFrom lists the properties that the physical ID is joined from, where CloudFormation uses another ID. Of "A/B" the first one that is
	// set counts. A leading "0" takes the first item of a list, and "=" introduces a default.
	IDFrom []string
	// IDScope is the property that names the parent within which the physical ID is unique: every API may have a stage "prod".
	IDScope string
	// SharesID is true if the SDK provider and Cloud Control use the same physical ID, so that either can manage what the other created.
	SharesID bool

	// Ref and Fn::GetAtt. The formats of ARNs are from https://docs.aws.amazon.com/service-authorization/latest/reference/.

	// RefIsAttribute is true if Ref returns a recorded attribute, because the physical ID is another ID of the service.
	RefIsAttribute bool
	// IDAttributes are the attributes that repeat the physical ID, or its first part.
	IDAttributes []string
	// ARN is the attribute that can be built from the physical ID, the account and the region.
	ARN ARN
	// IAMResource is the resource type in the ARN of an IAM entity, such as "role".
	IAMResource string
	// ARNIsOfPart is true if the type's IAM actions apply to its parent and not to its own ARN, as for a version of a function.
	ARNIsOfPart bool
	// SecretAttribute is the attribute that is a credential.
	SecretAttribute string
	// SecretOnlyAtCreate is true if only the response to the create contains SecretAttribute.
	SecretOnlyAtCreate bool
	// RestoredAttribute is the attribute that the rollback of an update sets back.
	RestoredAttribute string
	// AttributesChangedBy lists the attributes that other resources change, by the type of those resources.
	AttributesChangedBy map[string][]string

	// Data.

	// SnapshotNameLen is the longest name of a final snapshot, or 0 if the type has no snapshots
	// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-deletionpolicy.html).
	SnapshotNameLen int
	// Safeguards are the settings whose change in place can lose data or a protection of data.
	Safeguards []Safeguard

	// Updates.

	// Immutable lists the properties that can't be changed at all: the schema does not replace the resource for them, the SDK provider
	// can't update them, and Cloud Control lacks the type. A test in pkg/provider/services compares the list with the providers.
	Immutable []string
	// ReplacedOnChange lists the paths that are documented to need a replacement, although the registry is silent or milder. It is applied
	// when a schema is built, so the embedded schemas must be regenerated after a change.
	ReplacedOnChange []string
	// UpdatedInPlace lists the paths that are documented to be updated in place, although the service specification says that they
	// replace the resource. It is applied like ReplacedOnChange.
	UpdatedInPlace []string
	// Unsent lists the nested fields that the SDK provider can't send, as dotted paths without a step for lists. A resource that sets one
	// goes to Cloud Control. The conformance suite tries every field of the schemas, and names those that are missing here.
	Unsent []string
	// Removals say what happens to settings that are removed from the template.
	Removals []Removal
	// NotReadBack lists the settings that the SDK provider does not verify after an update.
	NotReadBack []Unverified
	// ComparedWith lists the sources that the SDK provider was compared with in more than its Removals.
	ComparedWith []Source

	// Waiting and order.

	// UnusableEarly is true if dependents can't be created, or attributes are unknown, until the resource is ready. --no-wait then applies
	// only if nothing depends on the resource.
	UnusableEarly bool
	// ServesOldConfiguration is true if a resource goes on serving its old configuration for minutes after AWS has accepted an update.
	ServesOldConfiguration bool
	// GrantsFirst is true if a new policy that names the resource must be created before the resource is updated.
	GrantsFirst bool
	// FreeToKeep is true if it costs nothing to keep an old resource until the next deploy, so that its delete does not justify a wait.
	FreeToKeep bool
	// FailsLate reports whether a write can still fail after AWS has accepted it, so that only a full wait shows its result. It may be nil.
	FailsLate func(Write) bool
	// RunsTasks is true if the stopped ECS tasks of a resource show why it has failed.
	RunsTasks bool
	// DeletedAfter lists the types whose related resources must be deleted first, even without a recorded dependency.
	DeletedAfter []string
	// HoldsInterfaces is true if leftover network interfaces can block a delete, which is then retried for longer.
	HoldsInterfaces bool
	// HoldsAddresses is true if public addresses that are still mapped can block a delete, which is then retried for longer.
	HoldsAddresses bool

	// Limits.

	// Quota is the default quota, for the types whose quota apps run into
	// (https://docs.aws.amazon.com/general/latest/gr/aws-service-information.html).
	Quota int
	// Slots are the places that a resource occupies on a target that can have only one such resource, or only one of a name.
	Slots []Slot
	// InlineSlots are the list properties whose items occupy slots of the resource itself.
	InlineSlots []InlineSlot
	// RecreatedOnExport is true for policies that CloudFormation can't import, but can put again.
	RecreatedOnExport bool

	// Drift detection.

	// InitiallyUnset lists the properties that the SDK provider reads with an extra API call, and that a new resource does not have unless
	// its template sets them. A deploy saves those calls and records the properties as unset. Drift detection makes them.
	InitiallyUnset []string
	// AccessLists are the lists that give access and are empty unless somebody fills them, so that a first item is drift, too.
	AccessLists []string
	// AttachesTo lists the properties that name the resources in whose lists this resource is an item.
	AttachesTo []string
	// Sets says which properties of another resource this one sets.
	Sets Setter
	// SetIndirectly lists the properties that get a value when another resource, or AWS, starts to use the resource.
	SetIndirectly []string
	// AllSettersListed is true if every type that changes a resource of this type says so in AttachesTo or Sets.
	AllSettersListed bool
	// ContentOnly is true for the CDK's custom resources that work on the contents of a resource and leave its settings alone.
	ContentOnly bool
}

// The types that a feature of the engine is about: asset destinations, dynamic references, and the export of inline policies.
const (
	S3Bucket      = "AWS::S3::Bucket"
	ECRRepository = "AWS::ECR::Repository"
	SSMParameter  = "AWS::SSM::Parameter"
	Secret        = "AWS::SecretsManager::Secret"
	IAMPolicy     = "AWS::IAM::Policy"
)

// Of returns the facts about a type, or the zero value if the type has no entry.
func Of(typeName string) Facts {
	if facts := index()[typeName]; facts != nil {
		return *facts
	}
	return Facts{}
}

// All returns every entry, in no particular order.
func All() iter.Seq[Facts] {
	return func(yield func(Facts) bool) {
		for _, facts := range index() {
			if !yield(*facts) {
				return
			}
		}
	}
}

var files = [][]Facts{
	apigatewayTypes, appsyncTypes, cloudfrontTypes, cognitoTypes, customTypes, dynamodbTypes, ec2Types, ecsTypes, elasticacheTypes, elbv2Types,
	iamTypes, lambdaTypes, logsTypes, rdsTypes, route53Types, s3Types, snsTypes, sqsTypes,
	otherTypesAToC, otherTypesDToF, otherTypesGToR, otherTypesSToZ,
}

// index is built on first use, so that a cold start does not pay for it.
var index = sync.OnceValue(func() map[string]*Facts {
	byName := map[string]*Facts{}
	for _, entries := range files {
		for i := range entries {
			byName[entries[i].Type] = &entries[i]
		}
	}
	return byName
})

// SpansRegions reports whether the names and the quota of a type apply to a whole account, and not to each region.
func SpansRegions(typeName string) bool {
	return typeName == S3Bucket || strings.HasPrefix(typeName, "AWS::IAM::") || strings.HasPrefix(typeName, "AWS::CloudFront::")
}

// FoundByListing reports whether the physical ID can't be derived from a resource's name, so that only a list finds the resource.
func FoundByListing(typeName string) bool {
	return typeName == "AWS::SQS::Queue" || strings.HasPrefix(typeName, "AWS::ElasticLoadBalancingV2::")
}
