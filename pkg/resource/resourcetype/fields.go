package resourcetype

// NameRule says how Slipway generates a resource's physical name. The type is public under the name resourcetype.NameRule, so its fields must
// stay compatible.
type NameRule struct {
	// Property is the property that holds the name.
	Property string
	MaxLen   int
	// Lower is true if the name must be in lower case.
	Lower bool
	// Letter is true if the name must begin with a letter.
	Letter bool
	// Prefix is put before the generated name.
	Prefix string
	// FifoProperty is a boolean property. If it is true, the name must end in ".fifo".
	FifoProperty string
	// Reserved lists the prefixes ("^aws") and suffixes ("-s3alias$") that the service does not allow in a name, in lower case. Slipway
	// adds an "x" before such a prefix, or after such a suffix, in a name that it generates. A template's author can't avoid these names,
	// because a generated name includes the stack's name.
	Reserved []string
	// Unless is the name of a property. If that property is set, no name is generated.
	Unless string
}

// ARN describes an attribute whose value is a regional ARN. In Resource, "{id}" stands for the physical ID. For example,
// ARN{"DBInstanceArn", "rds", "db:{id}"} means that DBInstanceArn is arn:aws:rds:REGION:ACCOUNT:db:ID.
type ARN struct{ Attribute, Service, Resource string }

// Write is a planned operation on a resource, with its desired properties.
type Write struct {
	Creates, Replaces bool
	Properties        map[string]any
}

func everyWrite(Write) bool { return true }

// Safeguard is a setting whose change can lose data or turn off a protection. There are five kinds:
//   - If On is set, the setting enables a protection.
//   - If Part is set, the setting lists parts of the resource that store data.
//   - If Expires is set, the setting is a document with rules that delete data.
//   - If Starts is set, the setting is a switch that lets data expire.
//   - Otherwise, the setting is a retention period.
type Safeguard struct {
	// Path is the setting's dot-separated property path. "*" stands for every item of a list.
	Path string
	// Unset is the value that the setting has if the template leaves it out.
	Unset string
	// On lists the property values that turn the protection on.
	On []string
	// Part is set if the setting lists parts of the resource that store data. It says in words what kind of part they are.
	Part string
	// Expires says in words what the setting's rules delete.
	Expires string
	// Starts says in words what the switch turns on.
	Starts string
	// Endless is the number with which a retention period never ends, if there is one.
	Endless string
	// Ranks is set if the values of a retention period are words. It lists them from the shortest to the longest.
	Ranks []string
}

// IsRetention reports whether the setting is a retention period.
func (s Safeguard) IsRetention() bool { return s.On == nil && s.Part+s.Expires+s.Starts == "" }

// Unlimited is the value of a retention period that never ends.
const Unlimited = "unlimited"

func retention(path, unset string) Safeguard { return Safeguard{Path: path, Unset: unset} }

func protection(path, unset string, on ...string) Safeguard {
	return Safeguard{Path: path, Unset: unset, On: on}
}

func expiry(path, what string) Safeguard { return Safeguard{Path: path, Expires: what} }

func expirySwitch(path, what string) Safeguard {
	return Safeguard{Path: path, Unset: "false", Starts: what}
}

func part(path, what string) Safeguard { return Safeguard{Path: path, Part: what} }

// Slot describes a setting that only one resource can occupy, such as the policy of a queue, a setting of the account, or a named inline
// policy of a role. Most services write such a setting with a put call. A second resource therefore overwrites the first, and deleting
// either resource empties the slot.
type Slot struct {
	// Kind names the setting, such as "queue policy". Resource types that write the same setting have the same Kind. It defaults to the
	// resource type's name.
	Kind string
	// On lists the properties that identify the setting, separated by spaces, as in "StatementId EventBusName?". A "?" marks an optional
	// property. The first property identifies the target: the resource to which the setting belongs. Only the first property may be a list.
	// Each item of that list is then a separate target.
	//
	// The properties are those of the primary identifier in the registry schema. If the service generates that identifier, they are the
	// create-only properties instead.
	On string
	// Global is true if the setting belongs to a global resource, such as an IAM group, whose name means the same resource in all regions.
	Global bool
	// Shared is true if several resources may declare the same setting, because they are interchangeable. Identical security group rules
	// are an example.
	Shared bool
	// If says by a resource's properties whether it has the slot. Nil means that it always does.
	If func(properties map[string]any) bool
}

// These are the values of Slot.Kind that several resource types share.
const (
	rolePolicy  = "inline policy of a role"
	userPolicy  = "inline policy of a user"
	groupPolicy = "inline policy of a group"
	queuePolicy = "queue policy"
	topicPolicy = "topic policy"
)

// InlinePolicyQuota returns what holds the inline policies with the given Slot.Kind, such as "role", and how many characters they may
// have in total (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html). The quota is 0 for any other kind.
func InlinePolicyQuota(kind string) (holder string, quota int) {
	switch kind {
	case rolePolicy:
		return "role", 10_240
	case groupPolicy:
		return "group", 5_120
	case userPolicy:
		return "user", 2_048
	}
	return "", 0
}

// InlineSlot describes a list property in which each item has the same effect as a separate resource of another type.
type InlineSlot struct {
	Property string
	// Each item of the list could also be declared as a separate resource. For example, an item of a role's Policies could be an
	// AWS::IAM::RolePolicy whose RoleName names the role. Like is that resource type, and Target is that property.
	Like, Target string
}

// Setter describes a resource that sets properties of another one.
type Setter struct {
	// Target is the property that refers to the resource being modified.
	Target     string
	Properties []string
}

// Network describes the part that a resource plays in a VPC, such as being a subnet or providing a route.
type Network struct {
	// IsVPC is true if the resource is a VPC. Its CidrBlock property is the VPC's primary CIDR block.
	IsVPC bool
	// ExtendsVPC is true if the resource adds its CidrBlock to a VPC. DividesVPC is true if the resource allocates its CidrBlock from a VPC's
	// range, as a subnet does.
	ExtendsVPC, DividesVPC bool
	// IPv6From is the resource type that associates IPv6 blocks with this resource, and IPv6Target is the property with which it refers to
	// this resource. For a VPC, they are "AWS::EC2::VPCCidrBlock" and "VpcId".
	IPv6From, IPv6Target string
	// AttachesGateway is true if the resource makes the gateway that it refers to part of a VPC.
	AttachesGateway bool
	// ServesWholeVPC is true for a resource that a whole VPC relies on, such as an internet gateway. It is deleted only after the VPC's
	// resources of the types in Facts.DeletedAfter, even if they don't refer to it.
	ServesWholeVPC bool
	// Routes is true if the resource gives a subnet a route.
	Routes bool
	// ForwardsBy is the property in which a listener or a listener rule names its target groups.
	ForwardsBy string
	// CreatedWithoutRoutes is true if the resource can be created before its VPC's routes exist, although the CDK makes it depend on them.
	// An IAM role is an example.
	CreatedWithoutRoutes bool
	// InvokesAtOnce is true if the resource calls its function as soon as it exists, so that the function needs its network by then.
	InvokesAtOnce bool
}

// Policies says which fields of an UpdatePolicy or a CreationPolicy apply to a type.
type Policies struct {
	// LaunchesInstances is true if the policies for Auto Scaling groups apply, such as AutoScalingRollingUpdate.
	LaunchesInstances bool
	// ReceivesSignals is true if the resource type supports ResourceSignal in a CreationPolicy. EC2 instances can then name the resource in
	// calls to cfn-init and cfn-signal.
	ReceivesSignals bool
	// ShiftsTraffic is true if the resource type supports the UpdatePolicy CodeDeployLambdaAliasUpdate, as a Lambda alias does.
	ShiftsTraffic bool
	// RunsTrafficShifts is true for CodeDeploy deployment groups. The UpdatePolicy CodeDeployLambdaAliasUpdate refers to such a group.
	RunsTrafficShifts bool
	// VersionProperty is the property, such as "EngineVersion", that can be upgraded in place if the UpdatePolicy sets
	// EnableVersionUpgrade.
	VersionProperty string
}

// StackUse says how a resource may depend on the existence of a real CloudFormation stack. The zero value means that the resource never
// does.
type StackUse int

// The ways in which a resource can rely on a stack.
const (
	DeploysInBuildSpec StackUse = iota + 1 // The resource's buildspec may run `cdk deploy`.
	DeploysInActions                       // The Stages property of a CodePipeline pipeline may contain CloudFormation actions.
	AssociatesStack                        // The Resource property of an AppRegistry association may refer to a CloudFormation stack.
	GroupsByStack                          // The ResourceQuery property of a resource group may select the resources of a CloudFormation stack.
	FiltersByStack                         // The ResourceCollectionFilter property of a DevOps Guru collection may list CloudFormation stacks.
)

// ConsolePage is a page of the AWS Management Console. AWS does not document these addresses, and may change them.
type ConsolePage struct {
	// Path is the part of the URL after the host. {id} stands for the URL-encoded physical ID, and {region} for the region.
	Path string
	// Recode adjusts the URL-encoded physical ID for console pages that expect a nonstandard encoding. It holds the arguments for
	// strings.NewReplacer. For example, {"%3A", ":"} leaves colons unescaped.
	Recode []string
}

// Invocation is a way to run a resource's code. The zero value means that the resource has none.
type Invocation int

// A function is called, and a state machine is started. A rule and a schedule stand for their target.
const (
	AsFunction Invocation = iota + 1
	AsStateMachine
	AsRule
	AsSchedule
)
