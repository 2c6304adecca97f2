package executor

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

// withSharedLinks adapts a request to the links that another resource declares too, given by their keys. A provider removes what the
// previous properties have and the new ones lack, so those links leave the previous properties.
func withSharedLinks(req provider.Request, keys []string) provider.Request {
	if len(keys) == 0 {
		return req
	}
	shared := func(properties map[string]any) []slot.Link {
		links := slot.LinksAndInline(req.Region, req.Type, req.PhysicalID, properties)
		return slices.DeleteFunc(links, func(l slot.Link) bool { return !slices.Contains(keys, l.Key) })
	}

	req.SharedLinks = keys
	wanted := shared(req.Properties)
	req.Previous = slot.WithoutLinks(req.Previous, slot.Missing(shared(req.Previous), wanted))
	for _, l := range wanted {
		if item, isName := l.Item.(string); isName {
			req.Joined = append(req.Joined, item)
		}
	}
	return req
}

// withoutUndeclaredLinks returns the previous properties of an update that replaces lists as a whole. readUnsettled may have put live lists
// into them, whose items the update would all take for its own. recorded are the previous properties from before that read. unclear is
// the argument for provider.UnclearItems, because no record shows which items the unsettled update has left.
func withoutUndeclaredLinks(req provider.Request, recorded map[string]any, shared []string) (previous map[string]any, unclear []string) {
	if reflect.DeepEqual(req.Previous, recorded) {
		return recorded, nil
	}

	rewrite := slot.Rewrite{
		Region: req.Region, Type: req.Type, PhysicalID: req.PhysicalID, Previous: recorded, Desired: req.Properties, Live: req.Previous, Shared: shared,
	}
	undeclared := rewrite.Undeclared()
	previous = slot.WithoutLinks(req.Previous, undeclared)

	// If the read has not returned a list, the update still has to remove the recorded items.
	for _, l := range slot.LinksAndInline(req.Region, req.Type, req.PhysicalID, recorded) {
		if name := l.Property(); name != "" && req.Previous[name] == nil && !reflect.DeepEqual(recorded[name], req.Properties[name]) {
			previous[name] = recorded[name]
		}
	}
	return previous, rewrite.Unclaimed(undeclared)
}
