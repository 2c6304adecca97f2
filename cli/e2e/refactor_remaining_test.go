package e2e

import "testing"

func TestWritingMovesListsNewResourcesOnlyIfOneIsDropped(t *testing.T) {
	const listed = "would still drop or create"
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic, unprotectedTable("orders")))
	w.expect(0, deployAll)

	const bucket = `"Files": {"Type": "AWS::S3::Bucket"}`
	w.synth("App", templateWith(spareTopic, unprotectedTable("orders"), bucket))
	w.expect(0, "refactor --write --dry-run", "!"+listed)

	w.synth("App", templateWith(spareTopic, bucket))
	w.expect(0, "refactor --write --dry-run", listed, "Files")
}
