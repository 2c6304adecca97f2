package diff

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Traits are what a resource is recognised by under another logical ID or in another stack, the most telling first: its fixed name; its
// logical ID with its properties but the tags, which stacks add; all its properties. One that it has not, or that is not known, is "".
func Traits(logicalID, typeName string, properties map[string]any) [3]string {
	var traits [3]string
	t, known := schema.Lookup(typeName)
	untagged := map[string]any{}
	maps.Copy(untagged, properties)
	if all := fingerprint(untagged); all != "" && !madeAnew[typeName] {
		traits[2] = typeName + " " + all
	}
	if known {
		delete(untagged, t.TagProperty)
	}
	if rest := fingerprint(untagged); rest != "" {
		traits[1] = typeName + " " + logicalID + " " + rest
	}
	if name := fixedName(identity(t), properties); name != "" && !strings.Contains(name, Mask) {
		traits[0] = typeName + name
	}
	return traits
}
