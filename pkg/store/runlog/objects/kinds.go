package objects

import (
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"strings"
)

// Kind classifies an object key of the run log for package objectstore/behind, which performs writes in the background. The kind determines
// the order in which that package writes the object. Kind also returns the ID of the run that the key belongs to.
func Kind(key string) (k behind.Kind, run string) {
	entry := layout.Lookup(key)
	switch {
	case strings.HasPrefix(entry.Group(key), "rollout"):
		// A rollout's status consists of its events, so it has to learn of a failed write and repeat it.
	case entry == layout.LogList, entry == layout.LogOpen:
		if listed, err := readEntry(entry.Prefix(), key); err == nil {
			return behind.Kind(entry.Order), listed.runID
		}
	case entry == layout.StackHead, entry.Retention == layout.WithLog:
		if id, err := unescape(entry.Group(key)); err == nil {
			return behind.Kind(entry.Order), id
		}
	}
	return behind.Shared, ""
}
