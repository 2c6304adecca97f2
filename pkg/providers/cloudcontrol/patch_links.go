package cloudcontrol

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

// withOthersLinks returns the desired properties with the live links that belong to other resources. A patch replaces a list as a whole,
// so the handler would remove them.
//
// In IAM, those are all links that the resource has not declared, unless a secret or an unfinished request hides what it has. Other services
// add items of their own and respell the declared ones, so there only the links that are known to be shared stay.
func withOthersLinks(req provider.Request, previous, desired, live map[string]any) map[string]any {
	linksIn := func(properties map[string]any) []slot.Link {
		return slot.LinksAndInline(req.Region, req.Type, req.PhysicalID, properties)
	}
	own := slices.Concat(linksIn(previous), linksIn(desired))
	keepsAll := strings.HasPrefix(req.Type, "AWS::IAM::") && req.Unfinished == nil && !slices.ContainsFunc(own, slot.Link.IsHidden)

	others := slices.DeleteFunc(slot.Missing(linksIn(live), own), func(l slot.Link) bool {
		stays := keepsAll || slices.Contains(req.SharedLinks, l.Key)
		return !stays || jsonvalue.Equal(previous[l.Property()], desired[l.Property()])
	})
	if len(others) == 0 {
		return desired
	}
	return slot.WithLinks(desired, others)
}
