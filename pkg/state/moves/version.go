package moves

import (
	"slices"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

// NewerPart names a part of a valid file that release 0.6.0 can't read, or returns "". An entry for a construct looks like one for a
// resource, so only its links show that it is new.
func NewerPart(body []byte, entries []Entry) string {
	for _, e := range entries {
		_, source := cutStack(e.From)
		_, target := cutStack(e.To)
		if e.HasWildcard() || slices.Contains([]string{source, target}, "") {
			return "the entry " + e.String()
		}
	}
	root, _ := input.Parse(body) // The file is valid.
	if object, ok := root.Value.(*hujson.Object); ok && memberIndex(object, "version") >= 0 {
		return "a version"
	}
	return ""
}
