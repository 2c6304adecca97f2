package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/archive"
)

func TestARefreshNumbersTheNewProperties(t *testing.T) {
	const name = "AWS::Test::Thing"
	out := filepath.Join(t.TempDir(), "types.bin")
	previous, _ := generate(t).Lookup(name)
	previous.Added = map[string]int{"Mode": 1}
	delete(previous.Properties, "Color")
	writeIndex(t, out, name, previous)

	for _, refresh := range []string{"first", "repeated"} {
		if err := run(sources(t), "us-east-1", testStateful, out, filepath.Join(t.TempDir(), "handlers.bin")); err != nil {
			t.Fatal(err)
		}
		lookup, err := previousTypes(out)
		if err != nil {
			t.Fatal(err)
		}

		got, _ := lookup(name)
		if want := map[string]int{"Mode": 1, "Color": 2}; !maps.Equal(got.Added, want) {
			t.Errorf("the %s refresh gives %v, want %v", refresh, got.Added, want)
		}
	}
}

func writeIndex(t *testing.T, file, name string, only *schema.Type) {
	t.Helper()
	doc, err := json.Marshal(only)
	if err != nil {
		t.Fatal(err)
	}

	packed, err := archive.Pack("{}", map[string][]byte{name: doc})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, packed, 0o600); err != nil {
		t.Fatal(err)
	}
}
