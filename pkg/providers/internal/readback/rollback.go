package readback

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Unrestored returns the sorted names of the properties in which live still has a value of the deploy that req reverts. req.Previous must
// have all of that deploy's properties, even those that the provider does not send. defaults is as for Unremoved.
func Unrestored(req provider.Request, defaults, live map[string]any) []string {
	names := unrestored(req, defaults, live)
	if req.Attempted == nil {
		return names
	}

	// Previous has live values, which may have been there before the deploy.
	req.Previous = req.Attempted
	attempted := unrestored(req, defaults, live)
	return slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(attempted, name) })
}

func unrestored(req provider.Request, defaults, live map[string]any) []string {
	removed := slices.DeleteFunc(slices.Concat(Unremoved(req, defaults, live), kept(req, defaults, live)), func(name string) bool {
		hadItBefore := req.Former[name] != nil && Covers(req.Schema(), name, req.Former[name], live[name])
		return hadItBefore || setByOthers(name)
	})
	return collections.SortUnique(slices.Concat(Unchanged(req, live), removed))
}

// kept returns the properties with a setting that the reverted deploy has added, and that AWS has kept after its removal.
func kept(req provider.Request, defaults, live map[string]any) (names []string) {
	r := removalOf(req, defaults)
	for _, setting := range provider.RemovedSettings(req.Type, provider.RouteSDK, req.Previous, req.Properties) {
		path := strings.Split(setting.Path, ".")
		now, _ := jsonvalue.Field(live, path...)
		if setting.Value != nil || now == nil || !r.covers(path, now, setting.Old) {
			continue
		}

		// A provider that knows the former value may have sent it, and some reads don't show a write.
		former, known := req.Former[setting.Path]
		mayBePending := known && !r.compared(path)
		changedNothing := unset(setting.Old) || r.covers(path, former, setting.Old) || r.covers(path, defaults[setting.Path], setting.Old)
		if !mayBePending && !changedNothing {
			names = append(names, path[0])
		}
	}
	return names
}

// NotRestored returns the finding for the properties of Unrestored, or nil if there are none.
func NotRestored(properties []string) *provider.NotInForce {
	if len(properties) == 0 {
		return nil
	}
	return &provider.NotInForce{Properties: properties, Reason: "a read after the revert still returns the value of the failed deploy"}
}
