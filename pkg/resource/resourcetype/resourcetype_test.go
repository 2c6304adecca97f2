package resourcetype_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// This test catches two mistakes: a duplicate entry for a type, which would hide the first entry, and a file whose entries were never
// added to the index.
func TestEveryEntryIsTheOnlyOneOfAKnownType(t *testing.T) {
	files, err := filepath.Glob("types_*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no entries were found: %v", err)
	}
	entry, seen := regexp.MustCompile(`\bType: +"([^"]+)"`), map[string]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range entry.FindAllStringSubmatch(string(source), -1) {
			name := m[1]
			if seen[name] != "" {
				t.Errorf("%s has an entry in %s and one in %s", name, seen[name], file)
			}
			seen[name] = file
			if resourcetype.Of(name).Type != name {
				t.Errorf("the entry of %s in %s is not listed in resourcetype.go", name, file)
			}
			if _, ok := schema.Lookup(name); !ok {
				t.Errorf("%s in %s has no schema", name, file)
			}
		}
	}
}
