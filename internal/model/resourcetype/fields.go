package resourcetype

// NameRule says how a name is generated. It is released as provider.NameRule, so its fields must stay compatible.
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
	// Reserved lists the prefixes ("^aws") and suffixes ("-s3alias$") that the service reserves, in lower case. An "x" is added before or
	// after a name that has one, because a template does not control the name of its stack.
	Reserved []string
	// Unless is a property that turns the generated name off.
	Unless string
}

// ARN describes an attribute that is a regional ARN. In Resource, "{id}" stands for the physical ID.
type ARN struct{ Attribute, Service, Resource string }

// Write is a planned operation on a resource, with its desired properties.
type Write struct {
	Creates, Replaces bool
	Properties        map[string]any
}

// Safeguard is a setting whose change can lose data or a protection. It is a protection if it has On, a part if it has Part, and otherwise
// a retention period.
type Safeguard struct {
	// Path is dotted. "*" stands for every item of a list.
	Path string
	// Unset is the value that the setting has if the template leaves it out.
	Unset string
	// On lists the values with which the setting protects.
	On []string
	// Part says what the values of the setting name: parts of the resource that hold data.
	Part string
}

// Unlimited is the value of a retention period that never ends.
const Unlimited = "unlimited"

func retention(path, unset string) Safeguard { return Safeguard{Path: path, Unset: unset} }

func protection(path, unset string, on ...string) Safeguard {
	return Safeguard{Path: path, Unset: unset, On: on}
}

func part(path, what string) Safeguard { return Safeguard{Path: path, Part: what} }

// Slot describes a setting that only one resource can occupy, such as the policy of a queue, a setting of the account, or a named inline
// policy of a role. Most services have a put call for it, so a second resource overwrites the first, and deleting either
// one empties the slot.
type Slot struct {
	// Kind names the slot. Types that write the same slot have the same kind; empty means the type's own name.
	Kind string
	// On lists the properties that identify the slot, separated by spaces: the primary identifier of the registry schema, or its create-only
	// properties where the service generates the identifier. The first one names the target. A property that ends with "?" is optional.
	// Only the first one may be a list, and the resource then occupies one slot for each item.
	On string
	// Global is true where the target has one name in all regions.
	Global bool
	// Shared is true where resources with the same identity are interchangeable, so that several of them may occupy the slot.
	Shared bool
}

// The kinds of slots that several types write.
const (
	rolePolicy  = "inline policy of a role"
	userPolicy  = "inline policy of a user"
	groupPolicy = "inline policy of a group"
	queuePolicy = "queue policy"
	topicPolicy = "topic policy"
)

// InlineSlot describes a list property whose items each do what a resource of another type does.
type InlineSlot struct {
	Property string
	// Like is that type, and Target is its property that would name this resource.
	Like, Target string
}

// Setter describes a resource that sets properties of another one.
type Setter struct {
	// Target is the property that names the other resource.
	Target     string
	Properties []string
}

// Network says what part a resource plays in a VPC.
type Network struct {
	// IsVPC is true if the resource is the network itself, and its CidrBlock is the network's first block.
	IsVPC bool
	// ExtendsVPC is true if the resource adds its CidrBlock to a VPC. DividesVPC is true if it takes that block from a VPC's blocks.
	ExtendsVPC, DividesVPC bool
	// IPv6From is the type that associates IPv6 blocks with the resource, and IPv6Target is its property that names the resource.
	IPv6From, IPv6Target string
	// AttachesGateway is true if the resource makes the gateway that it refers to part of a VPC.
	AttachesGateway bool
	// ServesWholeVPC is true if Facts.DeletedAfter applies to all resources of the same VPC, even without a reference between them.
	ServesWholeVPC bool
	// Routes is true if the resource gives a subnet a route.
	Routes bool
	// CreatedWithoutRoutes is true if the create does not use the network, although the CDK makes it depend on the routes.
	CreatedWithoutRoutes bool
}

// Policies says which fields of an UpdatePolicy or a CreationPolicy apply to a type.
type Policies struct {
	// LaunchesInstances is true if the policies for Auto Scaling groups apply, such as AutoScalingRollingUpdate.
	LaunchesInstances bool
	// ReceivesSignals is true if ResourceSignal applies, and instances can name the resource to cfn-init and cfn-signal.
	ReceivesSignals bool
	// ShiftsTraffic is true if CodeDeployLambdaAliasUpdate applies.
	ShiftsTraffic bool
	// RunsTrafficShifts is true for the deployment groups that such a policy names.
	RunsTrafficShifts bool
	// VersionProperty is the property that EnableVersionUpgrade applies to.
	VersionProperty string
}

// StackUse is a way in which a resource can rely on a stack in CloudFormation. The zero value means that it can't.
type StackUse int

// The uses of stacks.
const (
	DeploysInBuildSpec StackUse = iota + 1 // Its buildspec may run `cdk deploy`.
	DeploysInActions                       // Its Stages may have CloudFormation actions.
	AssociatesStack                        // Its Resource may be a stack.
	GroupsByStack                          // Its ResourceQuery may select the resources of a stack.
	FiltersByStack                         // Its ResourceCollectionFilter may name stacks.
)

// ConsolePage is a page of the AWS Management Console. AWS does not document these addresses, and may change them.
type ConsolePage struct {
	// Path follows the host. {id} stands for the URL-encoded physical ID, and {region} for the region.
	Path string
	// Recode has pairs of old and new text to replace in the encoded ID, for a page that expects another encoding.
	Recode []string
}
