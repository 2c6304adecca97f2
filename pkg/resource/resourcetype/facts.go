package resourcetype

// Facts holds Slipway's knowledge about one resource type beyond its registry schema. Facts values are shared, so callers must not modify
// them.
type Facts struct {
	// Type is the name of the type, such as "AWS::S3::Bucket".
	Type string

	// Names and physical IDs (docs/maintainers/state-format.md#names, docs/maintainers/state-format.md#physical-ids).

	// Name is the rule by which Slipway generates a physical name when the template gives none. If Name is not set, the AWS service chooses
	// the name.
	Name NameRule
	// UniqueBy lists the properties whose combined values must be unique, starting with the name. It is set only if the schema doesn't provide
	// this information.
	UniqueBy []string
	// OnePerParent is true if UniqueBy starts with a parent that can have only one such resource, and not with a name.
	OnePerParent bool
	// IDFrom lists the properties whose values are joined to form Slipway's physical ID. It is set for types whose ID in CloudFormation is
	// different. Besides a plain property name, an item can have these forms:
	//   - "InternetGatewayId/VpnGatewayId" is the first of these properties that is set.
	//   - "Egress/=false" is the property Egress if it is set, and otherwise the literal "false".
	//   - "0Queues" is the first item of the list property Queues.
	IDFrom []string
	// IDScope is set if the physical ID is unique only within a parent resource. It is the property that identifies the parent. For example,
	// every API may have a stage named "prod".
	IDScope string
	// SharesID is true if the SDK provider and Cloud Control use the same physical ID, so that either can manage what the other created.
	SharesID bool
	// Identity has the exceptions to the general rules that translate between names, ARNs and physical IDs.
	Identity Identity
	// HashedLogicalID is true if the CDK derives the logical ID from a hash of the resource's content, as it does for a Lambda version. The
	// logical ID then changes on purpose whenever the content changes.
	HashedLogicalID bool
	// SameAs is another type that describes the same resources.
	SameAs string
	// ParentByID and ParentByName are two properties that name the same parent. The physical ID may contain the value of the first.
	ParentByID, ParentByName string
	// Contested is a property whose value one resource can take over from another that gives it up in the same deploy.
	Contested string
	// Exclusive lists what only one resource of the type can hold at a time, although it is not the resource's name. Each item has
	// properties that are separated by spaces. For example, a volume is attached to one instance, and an instance has one volume for each device.
	Exclusive []string
	// FreesName is true for a custom resource whose Create deletes whatever has the name of the resource that depends on it.
	FreesName bool
	// MaxARNLen is the length of the longest ARN that other services accept, if that is less than the rule Name allows.
	MaxARNLen int
	// PublishedBy is the type whose create takes a snapshot of this resource. Until then, deleting this one has no effect on users.
	PublishedBy string

	// Ref and Fn::GetAtt. The formats of ARNs are from https://docs.aws.amazon.com/service-authorization/latest/reference/.

	// RefIsAttribute is true if Ref returns one of the attributes recorded in the state, instead of the physical ID. This is needed where a
	// service has several IDs for one resource.
	RefIsAttribute bool
	// Ref computes the value that the intrinsic function Ref returns. It is for types whose physical ID differs from the schema's
	// identifier. If the function is nil or returns false, the schema determines the value.
	Ref func(Deployed) (string, bool)
	// RefIsNameWithout is a property without which Ref returns the resource's name instead of its ID. physical.RecordRef applies it.
	RefIsNameWithout string
	// Attribute computes an attribute for Fn::GetAtt. It is for attributes that the fields IDAttributes, ARN and IAMResource can't
	// describe, and returns nil for all others. The function may be nil.
	Attribute func(r Deployed, name string) any
	// PropertyAttributes lists the attributes that simply return the property of the same name.
	PropertyAttributes []string
	// JoinedAttributes are the list-valued attributes that older state files store as comma-separated strings.
	JoinedAttributes []string
	// HasOutputs is true if Fn::GetAtt accepts any attribute name that begins with "Outputs.", as it does for a nested stack.
	HasOutputs bool
	// IDAttributes are the attributes whose value is the physical ID, or the first part of that ID.
	IDAttributes []string
	// ARN says which attribute holds the resource's ARN, and how to build that ARN from the physical ID, the account and the region.
	ARN ARN
	// IAMResource is the word that precedes the name in the ARN of an IAM entity, such as "role" in arn:aws:iam::ACCOUNT:role/NAME.
	IAMResource string
	// ARNIsOfPart is true if the type's IAM actions are authorized against the parent resource and not against the resource's own ARN. A
	// version of a Lambda function is an example.
	ARNIsOfPart bool
	// ARNInOtherAccount is true if the account in the ARN may differ from the stack's account. For example, a subscription's ARN contains the
	// topic's account.
	ARNInOtherAccount bool
	// SecretAttribute names the attribute that holds a credential, such as the SecretAccessKey of an IAM access key.
	SecretAttribute string
	// SecretOnlyAtCreate is true if only the response to the create contains SecretAttribute.
	SecretOnlyAtCreate bool
	// IDEndsWithSecret is true if the last part of the physical ID is a credential, which an error must not quote.
	IDEndsWithSecret bool
	// RestoredAttribute is the attribute that gets its previous value back when an update is rolled back, such as the LatestVersionNumber
	// of a launch template. The earlier value must still work, and mean what the reverted resource has.
	RestoredAttribute string
	// GeneratedBy is the property whose change overwrites the resource's value with a random one. AWS keeps the earlier versions.
	GeneratedBy string
	// NoBackups is true for a stateful type whose content AWS can't back up or restore.
	NoBackups bool
	// Lingers is true if reads may still find the resource after its delete has succeeded.
	Lingers bool
	// OptionalLookup is the action of a lookup that a create can do without, because taking over an equal resource endangers no data.
	OptionalLookup string
	// AttributesChangedBy lists the attributes of this resource that other resources can change. The key is the other resource's type.
	AttributesChangedBy map[string][]string

	// Stored data and its protection.

	// SnapshotNameLen is the longest name of a final snapshot, or 0 if the type has no snapshots
	// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-deletionpolicy.html).
	SnapshotNameLen int
	// RestoreSources are the properties that name the snapshot or the database from which a new resource gets its data.
	RestoreSources []string
	// Safeguards are the settings for which an in-place update can lose data or turn off data protection.
	Safeguards []Safeguard
	// SnapshotByDefault is true if the default DeletionPolicy is Snapshot, unless the resource sets ClusterProperty.
	SnapshotByDefault bool
	// ClusterProperty is the property that makes a database instance part of a cluster. The data then belongs to the cluster.
	ClusterProperty string
	// OnlyAddress is set for a stateful type that has no data, and whose delete loses only its Address. It is the attribute with that address.
	OnlyAddress string
	// ValueInTemplate is true if the template's Value property is the resource's entire content, as it is for an SSM parameter. The Value
	// attribute then returns that content.
	ValueInTemplate bool
	// HonoredInputs are the properties whose value AWS takes from the template, although the registry calls them read-only.
	HonoredInputs []string
	// IgnoredInputs are the read-only properties that CloudFormation is recorded to ignore in a template. For other types it rejects them.
	IgnoredInputs []string
	// ReadByName is true if a template can read the resource's content by the resource's Name. For example, a dynamic reference reads an
	// SSM parameter or a secret that way.
	ReadByName bool
	// StoresFiles is true if the CDK's file assets can be uploaded to the resource. StoresImages is true if its image assets can be.
	StoresFiles, StoresImages bool
	// HasIndexesAndTTL is true for DynamoDB's tables, which have global secondary indexes, warm throughput and a TTL attribute.
	HasIndexesAndTTL bool

	// Updates.

	// Immutable lists the properties that Slipway can't change at all. The schema says that they are updated in place. However, the SDK
	// provider (Slipway's own code for the type) can't update them, and Cloud Control doesn't support the type or can't either.
	// A test in pkg/providers/services compares the list with the providers.
	Immutable []string
	// ReplacedOnChange lists the paths that require a replacement according to the documentation, although the registry says nothing or is
	// less strict. The list is applied when a schema is built, so regenerate the embedded schemas after changing it.
	ReplacedOnChange []string
	// UpdatedInPlace lists the property paths that AWS documents as updatable in place, although the CDK's service specification says that
	// changing them replaces the resource. Regenerate the embedded schemas after editing the list.
	UpdatedInPlace []string
	// MayReplaceOnChange lists the property paths that AWS documents as sometimes requiring a replacement. Regenerate the embedded schemas
	// after editing the list.
	MayReplaceOnChange []string
	// ReplacedByValue lists the properties that require a replacement only for certain old and new values. A schema can't express such a
	// condition.
	ReplacedByValue []ValueRule
	// ParametersNeedReboot is true for RDS parameter groups. A change to a static parameter takes effect only when the databases that use
	// the group are rebooted.
	ParametersNeedReboot bool
	// TLSSettings are the properties that a load balancer listener loses when its Protocol is no longer HTTPS or TLS.
	TLSSettings []string
	// Policies says which fields of an UpdatePolicy or a CreationPolicy apply to the type.
	Policies Policies
	// Unsent lists the nested fields that the SDK provider (Slipway's own code for the type) can't send to AWS. Each is a dotted path
	// without list indexes. A resource that sets such a field is provisioned through Cloud Control instead. The providers' conformance
	// tests try every field of the schemas, and report any field that should be in this list.
	Unsent []string
	// Removals say, for settings that are removed from the template, whether they keep their values in AWS or are reset.
	Removals []Removal
	// NotReadBack lists the settings whose updates are not verified. After an update, the SDK provider (Slipway's own code for the resource
	// type) does not read these settings to check that they have changed.
	NotReadBack []Unverified
	// ComparedWith lists the sources, such as the code of CloudFormation's handler, against which Slipway's own code for the resource type
	// was checked. The sources for what happens when a setting is removed from the template are in the field Removals instead.
	ComparedWith []Source

	// These fields correct errors in the sources that the schemas are built from. Regenerate the embedded schemas after editing them.

	// DocumentedInputs are the properties that a template may set although the registry calls them read-only.
	DocumentedInputs []string
	// HadIDAttribute is true if both the registry and the service specification have dropped the attribute Id. Older versions of the CDK still
	// offer the attribute as attrId, and earlier releases of Slipway accepted it.
	HadIDAttribute bool

	// Permissions, networks, code and alarms.

	// Access says how a resource grants or limits access.
	Access Access
	// Network describes the part that the resource plays in a VPC, such as being a subnet or providing a route.
	Network Network
	// IsFunction is true for Lambda functions. They run under the IAM role in their Role property, may join a VPC, and can handle custom
	// resources.
	IsFunction bool
	// Invoked says how `slipway invoke` runs the resource.
	Invoked Invocation
	// UpdateSwitchesCode is true if updating the resource changes the code that a live workload runs.
	UpdateSwitchesCode bool
	// IsAlarm is true if the physical ID is the name of a CloudWatch alarm. A rollout's bake step, which watches alarms for a time, watches
	// these resources by default.
	IsAlarm bool
	// CombinesAlarms is true if the AlarmRule property refers to other alarms. Those alarms can't be deleted before this resource.
	CombinesAlarms bool
	// StackUse says how the resource may depend on the existence of a real CloudFormation stack.
	StackUse StackUse

	// Display.

	// Console is the resource's page in the AWS Management Console.
	Console ConsolePage
	// IdleCost names the item in package prices, such as "key" or "alarm", that gives the monthly cost of the resource while it is unused.
	// It is set only for the types that Slipway's control plane uses.
	IdleCost string

	// The following fields say what a deploy waits for, and in which order it creates and deletes resources.

	// UnusableEarly is true if the resource can't be used until it has stabilized: its dependents can't be created before then, or its
	// attributes are not known. If anything depends on such a resource, a deploy waits for it even with --no-wait.
	UnusableEarly bool
	// StabilizesLate reports whether the SDK provider may finish a create or update before the resource is stable, unless it is asked for a
	// full wait. StabilizesLate may be nil.
	StabilizesLate func(Write) bool
	// ConfiguresOnly is true if the handler of this custom resource is known to call nothing but the APIs of AWS. See [OnlyConfigures].
	ConfiguresOnly bool
	// LateOnlyForViewers is true if no API of AWS needs the resource to be stable. Only a request to the resource itself can tell.
	LateOnlyForViewers bool
	// WritesParameters is true if the handler of this custom resource writes SSM parameters, which other stacks read by name.
	WritesParameters bool
	// ServesOldConfiguration is true if a resource goes on serving its old configuration for minutes after AWS has accepted an update.
	ServesOldConfiguration bool
	// GrantsFirst is true if a new policy that refers to this resource must be created before this resource is updated. For example, a
	// CloudFront distribution needs the policy of a new origin as soon as it switches to that origin.
	GrantsFirst bool
	// FreeToKeep is true if an obsolete resource of this type, such as an ECS task definition, costs nothing. A deploy then need not wait
	// just to delete the resource, and can leave that to the next deploy.
	FreeToKeep bool
	// BilledWith is a property with which a resource of a type that is FreeToKeep does cost money.
	BilledWith string
	// FailsLate reports whether a create or update can still fail after AWS has accepted the request. Its result is then known only once
	// the resource has stabilized. FailsLate may be nil.
	FailsLate func(Write) bool
	// MayNeverStabilize reports whether only the app's own code decides if a write becomes stable, as with an image that may crash. Every
	// deploy waits for such a write, unless it serves an iteration. MayNeverStabilize may be nil.
	MayNeverStabilize func(Write) bool
	// RunsTasks is true if the resource runs ECS tasks. If the resource fails, its stopped tasks show the reason.
	RunsTasks bool
	// DeletedAfter lists resource types. Related resources of these types must be deleted before this resource, even if the state records no
	// dependency.
	DeletedAfter []string
	// DeleteBlockedBy lists the types whose resources keep AWS from deleting this one while they refer to it.
	DeleteBlockedBy []string
	// HoldsInterfaces is true if leftover network interfaces can prevent the deletion of the resource, as they do for a subnet or a
	// security group. The delete is then retried for longer.
	HoldsInterfaces bool
	// HoldsAddresses is true if the resource, such as an internet gateway, can't be deleted while public IP addresses are still mapped in
	// its VPC. The delete is then retried for longer.
	HoldsAddresses bool

	// Limits.

	// Quota is the default service quota. It is set for the types whose quota apps tend to reach
	// (https://docs.aws.amazon.com/general/latest/gr/aws-service-information.html).
	Quota int
	// Slots is set if this resource is really a setting of another resource, as a queue policy is a setting of a queue. Each Slot describes
	// one such setting. Only one resource at a time can supply a setting. For example, a queue has one policy, and a role has one inline
	// policy with a given name.
	Slots []Slot
	// InlineSlots lists the properties whose items could also be declared as separate resources. For example, an item in the Policies of a
	// role fills the same setting as a separate AWS::IAM::RolePolicy with that name.
	InlineSlots []InlineSlot
	// ShownSlotParts limits what messages reveal about a resource that is a setting of another resource (see Slots). It is how many of the
	// setting's identifying values may be shown, or 0 for all. The remaining values may be secret. For example, a subscription is
	// identified partly by its endpoint, which may be a URL that contains a password.
	ShownSlotParts int
	// RecreatedOnExport is true if CloudFormation can't import the resource when `slipway export` hands the stack over, and creating it
	// again changes nothing. For example, the create of a queue policy is a put call. See also SecondCreateIsHarmless.
	RecreatedOnExport bool
	// NotImportable is true if no import of the type into CloudFormation is known to have worked, although its schema has the handlers.
	NotImportable bool
	// ImportMayFail is true if CloudFormation has rejected an import of the type, although its schema allows one. An export still tries it.
	ImportMayFail bool
	// CopiedOnExport is true for a policy that CloudFormation has to recreate (see RecreatedOnExport), but can't create while the policy's
	// name is in use. `slipway export` therefore creates a temporary copy of the policy, and then deletes the original.
	CopiedOnExport bool

	// Drift detection.

	// InitiallyUnset lists properties that are unset on a new resource unless the template sets them. Reading them costs the SDK provider
	// extra API calls, so a deploy skips those calls and records the properties as unset. Drift detection does make the calls.
	InitiallyUnset []string
	// InitiallySet lists the protections that AWS turns on for a new resource. The SDK provider reads them after a create even if the
	// template does not set them, so that the baseline has them.
	InitiallySet []string
	// AccessLists are the list properties that grant access and are empty by default. Adding the first item to such a list also counts as
	// drift.
	AccessLists []string
	// AttachesTo is set if this resource makes AWS add an item to a list property of another resource. For example, an SNS subscription
	// appears in its topic's list of subscriptions. AttachesTo names the properties that refer to the other resource, such as "TopicArn".
	AttachesTo []string
	// ListedAs is for a resource that appears in another resource's list property (see AttachesTo). It names the property of this resource
	// whose value identifies it in that list. If ListedAs is empty, the list has the physical ID.
	ListedAs string
	// Sets is used if this resource sets properties of another resource. For example, a lifecycle hook sets the
	// LifecycleHookSpecificationList of its Auto Scaling group.
	Sets Setter
	// SetIndirectly lists the properties that get a value when another resource, or AWS, starts to use the resource. An example is the
	// InstanceId of an Elastic IP address.
	SetIndirectly []string
	// AdvancedByAWS lists the properties that AWS keeps changing unless the template sets them, such as the time of the next run.
	AdvancedByAWS []string
	// UnorderedLists are the lists whose order AWS does not keep, although the schema does not say so. Each is a dotted path.
	UnorderedLists []string
	// SetByObjectLock lists the properties that AWS sets when S3 Object Lock is enabled.
	SetByObjectLock []string
	// Scales is true if the resource changes the capacity of the resources that it depends on, as an Auto Scaling policy does.
	Scales bool
	// NoSideEffects lists the properties, apart from tags, whose update never makes AWS change another property.
	NoSideEffects []string
	// ReadsAllProperties is true if a read returns every property that is set, whether or not the template has it.
	ReadsAllProperties bool
	// HasReplicas is true if the Replicas property holds per-region settings, as in a DynamoDB global table. A deploy reads only the
	// settings that are in the template.
	HasReplicas bool
	// AllSettersListed is true if Slipway knows every other resource type that can modify a resource of this type. Each of those types
	// declares its effect in its own AttachesTo or Sets.
	AllSettersListed bool
	// ContentOnly is true for the CDK's custom resources that change the contents of another resource but never its settings. For example,
	// Custom::CDKBucketDeployment only changes a bucket's objects.
	ContentOnly bool
	// EmptiesIfTagged is set if a Delete empties the store that this resource is a part of. It is the tag that the store must have.
	EmptiesIfTagged string
	// EmptiesIf is set if a Delete removes the data of that store only when the template asks for it. It is the property and its value.
	EmptiesIf [2]string
	// ManagesStore is true for the CDK's custom resources whose Delete deletes a stateful resource, such as the replica of a table.
	ManagesStore bool
	// IdempotentHandler is true for the CDK's custom resources whose handler only brings a resource to a given state, and so can run twice.
	IdempotentHandler bool
}
