package e2e

import (
	"strings"
	"testing"
)

const snapshotVolume = `"Disk": {"Type": "AWS::EC2::Volume", "DeletionPolicy": "Snapshot", "UpdateReplacePolicy": "Snapshot",
	"Properties": {"AvailabilityZone": "us-east-1a", "Size": 1}}`

func TestAPlanNamesNoSnapshotThatTheRunSkips(t *testing.T) {
	const promised, skipped = "deleted after a final snapshot", "deleted with its data"
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic, snapshotVolume))
	w.expect(0, deployAll)

	w.expect(0, "destroy App --dry-run", promised)
	w.expect(0, "destroy App --dry-run --skip-final-snapshot", skipped, "!snapshot")

	for _, next := range []string{
		templateWith(spareTopic),
		templateWith(spareTopic, strings.Replace(snapshotVolume, "Disk", "Renamed", 1)),
	} {
		w.synth("App", next)
		w.expect(0, "diff --all", promised)
		w.expect(0, "diff --all --skip-final-snapshot", skipped, "!snapshot")
	}
}

func TestThePlanOfAPreviewNamesNoSnapshot(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic, snapshotVolume))
	w.expect(0, deployAll+" --preview pr-1")

	w.expect(0, "destroy --preview pr-1 --dry-run", "deleted with its data", "!snapshot")
	w.synth("App", templateWith(spareTopic))
	w.expect(0, "diff --all --preview pr-1", "deleted with its data", "!snapshot")
}
