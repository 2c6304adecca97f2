package diff

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Traits returns three keys for recognizing a resource after it moves to another logical ID or stack, most reliable first. The first key
// is the custom name. The second is the logical ID plus all properties except tags, because each stack adds its own tags. The third
// consists of all properties. A key is "" if the values that it needs are missing or not known yet.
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

// Conclusive reports whether a match on one of the three keys from Traits proves that a deployed and a desired resource are the same.
// rank is the index of that key, and the two policies are those of the desired resource. A match on the custom name (0) always suffices.
// For the other keys, both policies must match too. A match on the properties alone (2) also requires a property other than tags, because
// any two buckets with the CDK's defaults look alike.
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
