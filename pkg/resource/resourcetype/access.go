package resourcetype

// Access says how the resources of one resource type grant or limit access. It need not describe IAM policy documents, because package diff
// detects those in any resource.
type Access struct {
	// Form says how the properties grant access outside a policy document.
	Form GrantForm
	// Grants is set if the resource's only purpose is to grant access. It is the text that describes the access in a plan, such as "group
	// membership".
	Grants string
	// Grantee is the property that identifies who receives the access described by Grants.
	Grantee string
	// Targets are the properties that identify the resources that the policy or rule is attached to.
	Targets []string
	// NoPolicies is true if none of the properties is an access policy, even if a name suggests so. For example, the Policies property of an
	// SSM parameter controls its expiry.
	NoPolicies bool
	// IsRole is true for IAM roles.
	IsRole bool
	// RolesIn is the property that names the roles to which the resource attaches a policy.
	RolesIn string
	// AttachedByARN is true if other resources attach the policy by listing its physical ID in ManagedPolicyArns.
	AttachedByARN bool
	// OpenWithout is the property of a policy without which the resource allows every request.
	OpenWithout string
	// Revisions is set if each change of the resource registers a revision with an ARN of its own, which policies allow to run.
	Revisions *Revisions
}

// Revisions describes the revisions of a task definition or a job definition.
type Revisions struct {
	// Name is the property with the name that the revisions share. ARN is the attribute with the ARN of a revision.
	Name, ARN string
	// Roles are the paths of the identities that a revision runs as. "*" stands for each item of a list.
	Roles []string
}

// GrantForm is a way in which properties grant access outside a policy document. The zero value means that they don't.
type GrantForm int

// The forms of grants.
const (
	FunctionPermission GrantForm = iota + 1 // The resource adds one statement to a Lambda function's policy.
	BusPermission                           // The properties Action, Principal and Condition may form a statement of an event bus's policy.
	JoinsGroups                             // The resource joins the IAM groups in its Groups property.
	AddsToGroup                             // The resource adds the IAM users in its Users property to the group in its GroupName property.
	PermissionSet                           // The resource is a set of policies in IAM Identity Center.
	IngressRule                             // The properties are an ingress rule of a security group.
	EgressRule                              // The properties are an egress rule of a security group.
	DefaultEgress                           // The resource is a security group, which allows all outbound traffic unless it has egress rules.
)
