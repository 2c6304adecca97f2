package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// committedDir has the files from which `slipway bootstrap` writes the assembly. Package planepack describes their placeholders.
const committedDir = "../pkg/setup/planepack/synthesized"

// destinationSuffix matches the end of a destination's name, which the CDK derives from the asset's hash.
var destinationSuffix = regexp.MustCompile(`(current_region)-[0-9a-f]{8}"`)

func TestTheCommittedAssemblyIsCurrent(t *testing.T) {
	assets := readSynthesized(t, stackName+".assets.json")
	placeholders := strings.NewReplacer(append(hashPlaceholders(t, assets),
		`"`+string(dummyArchitecture)+`"`, `"@@architecture@@"`,
		`\"release\":\"`+version.Read().Release()+`\"`, `\"release\":\"@@release@@\"`,
	)...)
	for name, content := range map[string]string{
		stackName + ".template.json": readSynthesized(t, stackName+".template.json"),
		stackName + ".assets.json":   destinationSuffix.ReplaceAllString(assets, `$1"`),
		stackName + ".metadata.json": onlyLogicalIDs(t, readSynthesized(t, stackName+".metadata.json")),
		"manifest.json":              withoutReports(t, readSynthesized(t, "manifest.json")),
	} {
		const mark = "// Code generated from the CDK app in infra/ by `make plane-template`. DO NOT EDIT.\n"
		golden.Check(t, filepath.Join(committedDir, name+".in"), mark+placeholders.Replace(content)+"\n")
	}
}

func readSynthesized(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(assemblyDir(t), name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// hashPlaceholders returns each hash of an asset manifest, followed by its placeholder.
func hashPlaceholders(t *testing.T, assets string) (pairs []string) {
	var manifest struct {
		Files map[string]struct{ DisplayName string }
	}
	decode(t, assets, &manifest)
	for hash, file := range manifest.Files {
		name := strings.TrimSuffix(strings.TrimPrefix(file.DisplayName, stackName+" "), "Code")
		pairs = append(pairs, hash, "@@"+strings.ToLower(name)+"@@")
	}
	return pairs
}

// onlyLogicalIDs keeps the construct paths of the metadata. The rest has stack traces, which depend on the version of Node.js.
func onlyLogicalIDs(t *testing.T, metadata string) string {
	type entry struct {
		Type string `json:"type"`
		Data any    `json:"data"`
	}
	var paths map[string][]entry
	decode(t, metadata, &paths)
	for path, entries := range paths {
		paths[path] = slices.DeleteFunc(entries, func(e entry) bool { return e.Type != "aws:cdk:logicalId" })
	}
	maps.DeleteFunc(paths, func(_ string, entries []entry) bool { return len(entries) == 0 })
	return encode(t, paths)
}

// withoutReports keeps the stack and its assets. A deploy needs neither the tree of constructs nor the report of feature flags.
func withoutReports(t *testing.T, manifest string) string {
	var m struct {
		Version   string                     `json:"version"`
		Artifacts map[string]json.RawMessage `json:"artifacts"`
	}
	decode(t, manifest, &m)
	maps.DeleteFunc(m.Artifacts, func(id string, _ json.RawMessage) bool { return !strings.HasPrefix(id, stackName) })
	return encode(t, m)
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatal(err)
	}
}

func encode(t *testing.T, value any) string {
	t.Helper()
	text, err := json.MarshalIndent(value, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
