package assembly

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
)

// constructsOf builds the construct tree from a stack's metadata. It takes each construct's source location from a stack trace in the
// "aws:cdk:creationStack" entry. Older CDK versions put the trace in the "aws:cdk:logicalId" entry, and only if CDK_DEBUG is set.
func constructsOf(metadata ordered[[]metadataEntry]) *construct.Tree {
	notes := make([]construct.Note, len(metadata))
	for i, at := range metadata {
		n := &notes[i]
		n.Path = at.Key
		for _, e := range at.Value {
			var raw json.RawMessage
			switch e.Type {
			case "aws:cdk:logicalId":
				n.LogicalID = text(e.Data)
				raw = e.Trace
			case "aws:cdk:creationStack":
				raw = e.Data
			}
			var trace []string
			if n.Source == "" && json.Unmarshal(raw, &trace) == nil {
				n.Source = construct.SourceOf(trace)
			}
		}
	}
	return construct.NewTree(notes)
}
