package diff

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Traits returns three keys that identify a resource after it moves to another logical ID or stack, strongest first. They are its
// custom name; its logical ID with its properties, except tags, which stacks add to; and all its properties. A missing or unknown trait
// is "".
func Traits(logicalID, typeName string, properties map[string]any) [3]string {
	var traits [3]string
	t, known := schema.Lookup(typeName)
	untagged := collections.Merge(properties)
	if all := fingerprint(untagged); all != "" && !resourcetype.Of(typeName).HashedLogicalID {
		traits[2] = typeName + " " + all
	}
	if known {
		delete(untagged, t.TagProperty)
	}
	if rest := fingerprint(untagged); rest != "" {
		traits[1] = typeName + " " + logicalID + " " + rest
	}
	if name := customName(identity(t), properties); name != "" && !strings.Contains(name, Mask) {
		traits[0] = typeName + name
	}
	return traits
}

// Conclusive reports whether a shared trait is evidence that a deployed resource and a desired one are the same. rank is the index of
// the trait in Traits, and the policies are those of the desired resource. A custom name is always enough. The other traits also need
// equal policies. Equal properties count only if they include more than tags, because any two buckets with the CDK's defaults look
// alike.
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
