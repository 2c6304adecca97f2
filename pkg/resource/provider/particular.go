package provider

import "github.com/slipway-cdk/slipway/pkg/resource/resourcetype"

// SecretAttribute returns the name of the type's attribute that holds a credential, or "". Slipway keeps that attribute's value secret, as
// it does for a custom resource response with NoEcho. The `once` result is true if AWS returns the value only in the response to the create
// request.
func SecretAttribute(typeName string) (name string, once bool) {
	facts := resourcetype.Of(typeName)
	return facts.SecretAttribute, facts.SecretOnlyAtCreate
}

// Namesakes reports whether two resources with the same physical ID have different parents, and are therefore different resources. For
// example, two API Gateway APIs can each have a stage with the physical ID "prod". The arguments a and b are the resources' properties.
func Namesakes(typeName string, a, b map[string]any) bool {
	owner := resourcetype.Of(typeName).IDScope
	one, _ := a[owner].(string)
	other, _ := b[owner].(string)
	return owner != "" && one != "" && other != "" && one != other
}
