//go:build emulators

package everyday

import (
	"encoding/json"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

const assemblyFields = "../../../pkg/app/assembly/testdata/fields.txt"

func assemblySchema(t *testing.T) string {
	return everydayapps.Project(t) + "/node_modules/@aws-cdk/cloud-assembly-schema"
}

// schemaFields returns the properties and enumerated values of the installed cloud assembly schema, as "Definition.name".
func schemaFields(t *testing.T) []string {
	t.Helper()
	var fields []string
	for _, file := range must(filepath.Glob(assemblySchema(t) + "/schema/*.schema.json")) {
		if filepath.Base(file) == "integ.schema.json" {
			continue // Skip this schema. It describes the input of the CDK's integ-runner tool, not a cloud assembly.
		}
		var document struct {
			Definitions map[string]struct {
				Properties map[string]any
				Enum       []string
			}
		}
		if err := json.Unmarshal(must(os.ReadFile(file)), &document); err != nil {
			t.Fatal(err)
		}
		for owner, definition := range document.Definitions {
			for _, name := range slices.AppendSeq(definition.Enum, maps.Keys(definition.Properties)) {
				fields = append(fields, owner+"."+name)
			}
		}
	}
	// The JSON Schema accepts any metadata type. Only the TypeScript declarations list the known types.
	declarations := string(must(os.ReadFile(assemblySchema(t) + "/lib/cloud-assembly/metadata-schema.d.ts")))
	for _, match := range regexp.MustCompile(`(?m)^ +\w+ = "(aws:cdk:[^"]+)"`).FindAllStringSubmatch(declarations, -1) {
		fields = append(fields, "ArtifactMetadataEntryType."+match[1])
	}
	return fields
}

// readerSource returns the source code of the packages that read an assembly. The result is in lower case, because JSON keys are matched
// case-insensitively.
func readerSource() string {
	var source strings.Builder
	for _, dir := range []string{"assembly", "lookup", "lookup/cloud"} {
		for _, file := range must(filepath.Glob("../../../pkg/app/" + dir + "/*.go")) {
			if !strings.HasSuffix(file, "_test.go") {
				source.Write(must(os.ReadFile(file)))
			}
		}
	}
	return strings.ToLower(source.String())
}

func TestEverythingInTheAssemblySchemaIsFollowedOrListedAsIgnored(t *testing.T) {
	undecided := schemaFields(t)
	source := readerSource()
	followed := false
	for line := range strings.Lines(string(must(os.ReadFile(assemblyFields)))) {
		words := strings.Fields(line)
		if len(words) == 0 || !strings.HasPrefix(line, " ") {
			followed = strings.HasPrefix(line, "followed")
			continue
		}
		for _, name := range words[1:] {
			pattern := words[0] + "." + name
			before := len(undecided)
			undecided = slices.DeleteFunc(undecided, func(field string) bool { return must(path.Match(pattern, field)) })
			if len(undecided) == before {
				t.Errorf("%s lists %s, want only what the schema has, and that once", assemblyFields, pattern)
			}
			if followed && !strings.Contains(source, strings.ToLower(name)) {
				t.Errorf("%s is listed as followed, but no reader names it", pattern)
			}
		}
	}
	if len(undecided) > 0 {
		t.Errorf("the schema has %v: follow them or list them as ignored, in %s", undecided, assemblyFields)
	}
	var version struct{ Revision int }
	if err := json.Unmarshal(must(os.ReadFile(assemblySchema(t)+"/schema/version.json")), &version); err != nil {
		t.Fatal(err)
	}
	if version.Revision != assembly.SchemaVersion {
		t.Errorf("assembly.SchemaVersion is %d, want the installed schema's %d", assembly.SchemaVersion, version.Revision)
	}
}
