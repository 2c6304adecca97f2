package resourcetype

// Facts are the facts about one resource type. They are shared, so callers must not modify them.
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
	// Identity has the exceptions to the general rules that translate between names, ARNs and physical IDs.
	Identity Identity
	// HashedLogicalID is true if the logical ID changes on purpose, because the CDK derives it from a hash of the published content.
	HashedLogicalID bool

	// Ref and Fn::GetAtt. The formats of ARNs are from https://docs.aws.amazon.com/service-authorization/latest/reference/.

	// RefIsAttribute is true if Ref returns a recorded attribute, because the physical ID is another ID of the service.
	RefIsAttribute bool
	// Ref derives the value of Ref from a physical ID that is not the schema's identifier. If it is nil or returns false, the schema decides.
	Ref func(Deployed) (string, bool)
	// Attribute derives an attribute that IDAttributes, ARN and IAMResource can't describe, or returns nil. It may be nil.
	Attribute func(r Deployed, name string) any
	// PropertyAttributes are the attributes that repeat the property of the same name.
	PropertyAttributes []string
	// JoinedAttributes are the lists that older states store as comma-separated strings.
	JoinedAttributes []string
	// HasOutputs is true if every name of the form "Outputs.Name" is an attribute.
	HasOutputs bool
	// IDAttributes are the attributes that repeat the physical ID, or its first part.
	IDAttributes []string
	// ARN is the attribute that can be built from the physical ID, the account and the region.
	ARN ARN
	// IAMResource is the resource type in the ARN of an IAM entity, such as "role".
	IAMResource string
	// ARNIsOfPart is true if the type's IAM actions apply to its parent and not to its own ARN, as for a version of a function.
	ARNIsOfPart bool
	// ARNInOtherAccount is true if the ARN may name another account than the stack's. A subscription's ARN has the topic's account.
	ARNInOtherAccount bool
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
	// SnapshotByDefault is true if the default DeletionPolicy is Snapshot, unless the resource sets ClusterProperty.
	SnapshotByDefault bool
	// ClusterProperty is the property that makes a database instance part of a cluster, which then has the data.
	ClusterProperty string
	// ValueInTemplate is true if the property Value is the whole content of a resource, and the attribute Value returns it.
	ValueInTemplate bool
	// ReadByName is true if templates can read the resource's content by its property Name, as dynamic references do.
	ReadByName bool
	// StoresFiles and StoresImages are true if a resource can be the destination of file assets or of image assets.
	StoresFiles, StoresImages bool
	// HasIndexesAndTTL is true for DynamoDB's tables, which have global secondary indexes, warm throughput and a TTL attribute.
	HasIndexesAndTTL bool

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
	// MayReplaceOnChange lists the paths that are documented to need a replacement in some cases. It is applied like ReplacedOnChange.
	MayReplaceOnChange []string
	// ReplacedByValue lists the properties whose values decide whether a change needs a replacement, which a schema can't express.
	ReplacedByValue []ValueRule
	// ParametersNeedReboot is true if static parameters take effect only when the databases that use the resource are rebooted.
	ParametersNeedReboot bool
	// TLSSettings are the properties that a resource loses when its Protocol is no longer HTTPS or TLS.
	TLSSettings []string
	// Policies says which fields of an UpdatePolicy or a CreationPolicy apply to the type.
	Policies Policies
	// Unsent lists the nested fields that the SDK provider can't send, as dotted paths without a step for lists. A resource that sets one
	// goes to Cloud Control. The conformance suite tries every field of the schemas, and names those that are missing here.
	Unsent []string
	// Removals say what happens to settings that are removed from the template.
	Removals []Removal
	// NotReadBack lists the settings that the SDK provider does not verify after an update.
	NotReadBack []Unverified
	// ComparedWith lists the sources that the SDK provider was compared with in more than its Removals.
	ComparedWith []Source

	// Corrections of the schema's sources. They are applied like ReplacedOnChange.

	// DocumentedInputs are the properties that a template may set although the registry calls them read-only.
	DocumentedInputs []string
	// HadIDAttribute is true if both sources have dropped the attribute Id. Older versions of the CDK still offer it as attrId, and
	// earlier releases of Slipway accepted it.
	HadIDAttribute bool

	// Permissions, networks, code and alarms.

	// Access says how a resource grants or limits access.
	Access Access
	// Network says what part a resource plays in a VPC.
	Network Network
	// IsFunction is true for Lambda functions, which run under their Role, may join a VPC, and can handle custom resources.
	IsFunction bool
	// UpdateSwitchesCode is true if an update changes the code of something that is running.
	UpdateSwitchesCode bool
	// IsAlarm is true if the physical ID is the name of a CloudWatch alarm. A rollout's bake step watches such resources by default.
	IsAlarm bool
	// CombinesAlarms is true if the property AlarmRule names other alarms, which can't be deleted before this one.
	CombinesAlarms bool
	// StackUse says how a resource can rely on a stack in CloudFormation.
	StackUse StackUse

	// Display.

	// Console is the resource's page in the AWS Management Console.
	Console ConsolePage
	// IdleCost is the unit in package prices that an unused resource is charged each month. It is set only for a control plane's types.
	IdleCost string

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
	// ShownSlotParts is how many of the values that identify a slot may appear in messages, or 0 for all. The others may be secret, as the
	// endpoint of a subscription may be a URL with a password.
	ShownSlotParts int
	// RecreatedOnExport is true for policies that CloudFormation can't import, but can put again.
	RecreatedOnExport bool
	// CopiedOnExport is true if CloudFormation can't put such a policy while its name is in use. An export creates a temporary copy, and
	// then deletes the original.
	CopiedOnExport bool

	// Drift detection.

	// InitiallyUnset lists the properties that the SDK provider reads with an extra API call, and that a new resource does not have unless
	// its template sets them. A deploy saves those calls and records the properties as unset. Drift detection makes them.
	InitiallyUnset []string
	// AccessLists are the lists that give access and are empty unless somebody fills them, so that a first item is drift, too.
	AccessLists []string
	// AttachesTo lists the properties that name the resources in whose lists this resource is an item.
	AttachesTo []string
	// ListedAs is the property whose value represents the resource in those lists, where the physical ID does not.
	ListedAs string
	// Sets says which properties of another resource this one sets.
	Sets Setter
	// SetIndirectly lists the properties that get a value when another resource, or AWS, starts to use the resource.
	SetIndirectly []string
	// SetByObjectLock lists the properties that AWS sets when S3 Object Lock is enabled.
	SetByObjectLock []string
	// Scales is true if a resource changes the capacity of the resources that it depends on.
	Scales bool
	// NoSideEffects lists the properties, apart from tags, whose update never makes AWS change another property.
	NoSideEffects []string
	// ReadsAllProperties is true if a read returns every property that is set, whether or not the template has it.
	ReadsAllProperties bool
	// HasReplicas is true if the property Replicas has the settings for each region, of which a deploy reads only those in the template.
	HasReplicas bool
	// AllSettersListed is true if every type that changes a resource of this type says so in AttachesTo or Sets.
	AllSettersListed bool
	// ContentOnly is true for the CDK's custom resources that work on the contents of a resource and leave its settings alone.
	ContentOnly bool
}
