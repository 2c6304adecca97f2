package provider

import "github.com/slipway-cdk/slipway/internal/model/resourcetype"

// SecretAttribute returns the attribute of a type that is a credential, or "". Its value from an SDK provider is treated like a custom
// resource's response with NoEcho. once is true if only the create returns the value.
func SecretAttribute(typeName string) (name string, once bool) {
	facts := resourcetype.Of(typeName)
	return facts.SecretAttribute, facts.SecretOnlyAtCreate
}

// Namesakes reports whether two resources with the same physical ID are different resources, because they have different parents. For example,
// every API may have a stage "prod".
func Namesakes(typeName string, a, b map[string]any) bool {
	owner := resourcetype.Of(typeName).IDScope
	one, _ := a[owner].(string)
	other, _ := b[owner].(string)
	return owner != "" && one != "" && other != "" && one != other
}
