package command

import (
	"regexp"
	"testing"
)

var pathMetadata = regexp.MustCompile(`, "Metadata": \{"aws:cdk:path": "[^"]*"\}`)

// A deploy of templates without paths leaves a state as an earlier release's migration did.
func TestAnUnchangedDeployFillsInTheMissingPaths(t *testing.T) {
	w := newGroupWorld(t)
	const nested = `"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://s3.amazonaws.com/a/inner.json"}, "Metadata": {"aws:asset:path": "inner.json"}`
	inner := withConstructs("Shop/Inner", "Carts", asTable)
	outer := withConstructs("Shop", "Orders", asTable)
	outer = outer[:len(outer)-2] + `, "Inner": {` + nested + `}}}`
	w.write("inner.json", pathMetadata.ReplaceAllString(inner, ""))
	w.synth("Shop", pathMetadata.ReplaceAllString(outer, ""))
	w.expect(0, deployAll)
	w.expect(0, "state show Shop --json", "!Shop/Orders/Resource")

	w.write("inner.json", inner)
	w.synth("Shop", outer)
	w.expect(0, "diff --all --fail")
	w.expect(0, "deploy --all --require-approval any-change", "Plan: no changes")
	w.expect(0, "state show Shop --json", "Shop/Orders/Resource")
	w.expect(0, "state show Shop~Inner --json", "Shop/Inner/Carts/Resource")
}
