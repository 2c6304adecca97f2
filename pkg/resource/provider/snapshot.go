package provider

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// CanSnapshot reports whether DeletionPolicy and UpdateReplacePolicy may be Snapshot for a type.
func CanSnapshot(typeName string) bool { return resourcetype.Of(typeName).SnapshotNameLen > 0 }

var notSnapshotChar = lazy.Regexp(`[^A-Za-z0-9]+`)

// FinalSnapshotName returns the name of a resource's final snapshot, "{id}-final-YYYYMMDD-HHMMSS". The time is that of the run, so every
// attempt of the delete uses the same name.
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

// NoFinalSnapshot returns the error for a delete that is refused because the provider can't take the requested final snapshot. who names
// the provider in the message.
func NoFinalSnapshot(req Request, who string) error {
	return &Error{
		Kind: KindUnsupported, Code: "FinalSnapshot",
		Message: who + " can't take the final snapshot of " + req.Type + " that its policy requires, so it was not deleted: " +
			"take a snapshot by hand, then repeat the command with --skip-final-snapshot",
	}
}
