package diff

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Traits are what a resource is recognised by under another logical ID or in another stack, the most telling first: its fixed name; its
// logical ID with its properties but the tags, which stacks add; all its properties. One that it has not, or that is not known, is "".
func Traits(logicalID, typeName string, properties map[string]any) [3]string {
	var traits [3]string
	t, known := schema.Lookup(typeName)
	untagged := collections.Merge(properties)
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

// Conclusive reports whether a shared trait is evidence that a deployed resource and a wanted one are the same. rank is the index of the
// trait in Traits, and the policies are those of the wanted resource. A custom name always is evidence. Other traits are not if the
// policies differ, and equal properties are not if there are none besides tags: any two buckets with the CDK's defaults look alike.
func Conclusive(rank int, deployed *state.Resource, deletionPolicy, updateReplacePolicy string) bool {
	typeName := deployed.ResourceType
	switch {
	case rank == 0:
		return true
	case !samePolicy(typeName, deployed.DeletionPolicy, deletionPolicy) || !samePolicy(typeName, deployed.UpdateReplacePolicy, updateReplacePolicy):
		return false
	case rank == 1:
		return true
	}
	untagged := maps.Clone(deployed.Properties)
	if t, known := schema.Lookup(typeName); known {
		delete(untagged, t.TagProperty)
	}
	return len(untagged) > 0
}
