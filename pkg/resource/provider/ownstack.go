package provider

// RouteCloudFormation makes Registry.For return the provider of last resort, which deploys a resource in a dedicated CloudFormation stack.
// Unlike "sdk" and "cc-api", this value is never stored in the state's provisionedBy field.
const RouteCloudFormation Route = "cloudformation"

// OwnStack describes a dedicated CloudFormation stack through which Slipway deploys a single resource. When a provider returns it in
// Progress.OwnStack, only ID and Ref are set.
type OwnStack struct {
	// ID is the stack's ID. Ref is the resource's Ref value in that stack. Both are empty if the resource has no stack yet.
	ID, Ref string
	// Stale is true if the resource has been changed without an update of its dedicated CloudFormation stack.
	Stale bool
	// Temporary is true if the resource is in the stack only for this update.
	Temporary bool
	// Release is true if the update has ended, and the provider only has to delete that temporary stack, which retains the resource.
	Release bool
	// Identifier is what CloudFormation needs to import the resource. It is nil if the resource can't be imported.
	Identifier map[string]string
	// Properties and Previous are Request.Properties and Request.Previous with their secrets redacted.
	Properties, Previous map[string]any
	// Reader is the provider that reads the resource, or nil if no provider can. It also deletes a resource that must be emptied first.
	Reader Provider
	// Route says whether Reader is an SDK provider or Cloud Control.
	Route Route
}

// CodeStackDenied is the code of the error that says that the role may not use CloudFormation.
const CodeStackDenied = "CloudFormationDenied"
