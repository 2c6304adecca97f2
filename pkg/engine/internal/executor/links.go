package executor

import (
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
