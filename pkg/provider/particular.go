package provider

import "github.com/slipway-cdk/slipway/internal/model/resourcetype"

// SecretAttribute is the attribute of a type that is a credential, "" when it has none. What a direct provider answers of it is treated as a
// custom resource's answer with NoEcho is. once: only a create tells it.
func SecretAttribute(typeName string) (name string, once bool) {
	facts := resourcetype.Of(typeName)
	return facts.SecretAttribute, facts.SecretOnlyAtCreate
}

// Namesakes reports whether the properties of two resources with one physical id show them to be two: every API may have a stage "prod".
func Namesakes(typeName string, a, b map[string]any) bool {
	owner := resourcetype.Of(typeName).IDScope
	one, _ := a[owner].(string)
	other, _ := b[owner].(string)
	return owner != "" && one != "" && other != "" && one != other
}
