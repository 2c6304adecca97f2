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

// Slot describes a place that holds one resource: a resource policy, a setting or association of which a resource or an account has one, or
// a part that is written under a name. Most services have a put call for it, so a second resource overwrites the first, and deleting either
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
	// Shared is true where resources with the same identity are interchangeable, so that the slot may have several holders.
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
