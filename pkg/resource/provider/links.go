package provider

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

// KeepingLinks returns the update with the live links that the resource has not declared, for an API that replaces a list as a whole.
// unclear is the argument for UnclearItems.
func (r Request) KeepingLinks(ctx context.Context, live map[string]any) (_ Request, unclear []string) {
	rewrite := slot.Rewrite{
		Region: r.Region, Type: r.Type, PhysicalID: r.PhysicalID, Previous: r.Previous, Desired: r.Properties, Live: live, Shared: r.SharedLinks,
	}
	if r.WasSent != nil {
		rewrite.WasSent = func(at []string, text string) bool {
			sent, _ := r.WasSent(ctx, at, text)
			return sent
		}
	}

	r.Properties, unclear = rewrite.Keep(r.Unfinished != nil)
	return r, unclear
}

// UnclearItems reports that an update has kept items of the given properties which may be old ones of its resource. It returns nil for no
// properties. The result has no Properties, because another update could not tell either.
func UnclearItems(properties []string) *NotInForce {
	if len(properties) == 0 {
		return nil
	}
	return &NotInForce{
		Reason: "the update has kept items of " + strings.Join(properties, ", ") + " that the template lacks, because they may belong to another resource",
		Next:   "Look at those items in AWS, and remove by hand the ones that no resource declares.",
	}
}
