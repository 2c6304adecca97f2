package diff

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Traits returns three strings by which a resource can be recognized after it moves to another logical ID or stack. The most reliable comes
// first.
//
// The first is built from the resource's custom name. The second is built from the logical ID and all properties except tags, because each
// stack adds its own tags. The third is built from all properties. A string is "" if the values that it needs are missing or not known yet.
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

// Conclusive reports whether a deployed resource and a resource in the template are certainly the same, given that one of their three
// [Traits] strings is equal. rank is the index of that string. The two policy parameters belong to the resource in the template.
//
// The same custom name (rank 0) is always enough. For ranks 1 and 2, the DeletionPolicy and UpdateReplacePolicy must match too. If only the
// properties match (rank 2), the resource must also have a property other than tags, because any two buckets with the CDK's defaults look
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

// fingerprint returns a string that is equal for equal properties, or "" if any value is unknown.
func fingerprint(properties map[string]any) string {
	if len(intrinsic.HasUnknown(properties)) > 0 {
		return ""
	}
	encoded, err := json.Marshal(properties)
	if err != nil {
		return ""
	}
	return string(encoded)
}
