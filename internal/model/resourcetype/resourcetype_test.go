package resourcetype_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// A second entry would hide the first, and a file that the package does not list would be ignored.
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

// The engine may name only the types that it implements itself, such as nested stacks, and pseudo parameters.
func TestTheEngineNamesNoResourceType(t *testing.T) {
	literal, files := regexp.MustCompile("[\"`]AWS::(\\w+)::\\w*"), 0
	err := filepath.WalkDir("../../../pkg/run", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files++
		source, err := os.ReadFile(path)
		for _, m := range literal.FindAllStringSubmatch(string(source), -1) {
			if m[1] != "CloudFormation" {
				t.Errorf("%s names %s: make it a field of resourcetype.Facts", path, m[0][1:])
			}
		}
		return err
	})
	if err != nil || files == 0 {
		t.Fatalf("read %d files of the engine: %v", files, err)
	}
}
