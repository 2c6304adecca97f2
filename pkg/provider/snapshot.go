package provider

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// CanSnapshot reports whether DeletionPolicy and UpdateReplacePolicy may be Snapshot for a type.
func CanSnapshot(typeName string) bool { return resourcetype.Of(typeName).SnapshotNameLen > 0 }

var notSnapshotChar = lazy.Regexp(`[^A-Za-z0-9]+`)

// FinalSnapshotName names the final snapshot of a resource that a run deletes: "{id}-final-YYYYMMDD-HHMMSS",
// with the time of the run, so that it is the same however often the deletion is tried.
func FinalSnapshotName(typeName, physicalID, runID string) string {
	stamp := notSnapshotChar().ReplaceAllString(runID, "")
	if day, rest, ok := strings.Cut(runID, "T"); ok && len(rest) >= 6 {
		stamp = day + "-" + rest[:6]
	}
	tail := "-final-" + stamp
	name := strings.Trim(notSnapshotChar().ReplaceAllString(physicalID, "-"), "-")
	if limit := resourcetype.Of(typeName).SnapshotNameLen - len(tail); limit > 0 && len(name) > limit {
		name = strings.Trim(name[:limit], "-")
	}
	if name == "" || name[0] >= '0' && name[0] <= '9' {
		name = "r" + name
	}
	return name + tail
}

// NoFinalSnapshot is the refusal of a provider that can't take the final snapshot which it is asked for. The resource
// stays as it is.
func NoFinalSnapshot(req Request, who string) error {
	return &Error{
		Kind: KindUnsupported, Code: "FinalSnapshot",
		Message: who + " can't take the final snapshot of " + req.Type + " that its policy requires, so it was not deleted: " +
			"take a snapshot by hand, then repeat the command with --skip-final-snapshot",
	}
}
