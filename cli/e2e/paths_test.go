package e2e

import (
	"regexp"
	"testing"
)

var pathMetadata = regexp.MustCompile(`, "Metadata": \{"aws:cdk:path": "[^"]*"\}`)

// A deploy of templates without paths leaves a state as an earlier release's migration did.
func TestAnUnchangedDeployFillsInTheMissingPaths(t *testing.T) {
	w := newGroupWorld(t)
	inner := withConstructs("Shop/Inner", "Carts", asTable)
	outer := withConstructs("Shop", "Orders", asTable)
	outer = outer[:len(outer)-2] + `, "Inner": ` + nestedStackOf("inner.json") + `}}`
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

func TestAnUnchangedDeployFillsInThePathsThatOnlyADeeplyNestedStackLacks(t *testing.T) {
	w := newGroupWorld(t)
	inner := withConstructs("Shop/Middle/Inner", "Carts", asTable)
	w.write("inner.json", pathMetadata.ReplaceAllString(inner, ""))
	w.write("middle.json", `{"Resources": {"Inner": `+nestedStackOf("inner.json")+`}}`)
	w.synth("Shop", `{"Resources": {"Middle": `+nestedStackOf("middle.json")+`}}`)
	w.expect(0, deployAll)
	w.expect(0, "state show Shop~Middle~Inner --json", "!Shop/Middle/Inner/Carts/Resource")

	w.write("inner.json", inner)
	w.expect(0, "deploy --all --require-approval any-change", "Plan: no changes")
	w.expect(0, "state show Shop~Middle~Inner --json", "Shop/Middle/Inner/Carts/Resource")
}

// nestedStackOf returns the resource of a nested stack whose template is a file of the assembly.
func nestedStackOf(file string) string {
	return `{"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://s3.amazonaws.com/a/` + file + `"}, "Metadata": {"aws:asset:path": "` + file + `"}}`
}
