package shapes

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"testing"

	validator "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/slipway-cdk/slipway/cli/schemas"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
)

// written holds the schemas that Keep has rewritten, by name. This program embeds their earlier versions.
var written sync.Map

// Keep fails a test unless the committed schema with this name equals s. With SLIPWAY_TEST_UPDATE set, it rewrites the file instead.
func Keep(t testing.TB, name, title string, s *Schema) {
	t.Helper()
	s.Schema = "https://json-schema.org/draft/2020-12/schema"
	s.Title = title
	want, err := json.MarshalIndent(s, "", "\t")
	want = append(want, '\n')
	path := inCheckout(t, "cli/schemas/"+name+".json")
	if err == nil && golden.Update() {
		err = os.WriteFile(path, want, 0o644)
		written.Store(name, want)
	}
	if err != nil {
		t.Fatal(err)
	}
	if have, _ := os.ReadFile(path); !bytes.Equal(have, want) {
		t.Errorf("the schema %s is not that of today's code: `make json-schemas` writes it", name)
	}
}

// Read reads a schema by its path from the root of the repository.
func Read(t testing.TB, path string) (s *Schema) {
	t.Helper()
	body, err := os.ReadFile(inCheckout(t, path))
	if err == nil {
		err = json.Unmarshal(body, &s)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Check validates a document against the named schema. It uses a different library from the one that generated the schema.
func Check(name string, document []byte) error { return check(name, document, func(any) {}) }

// CheckPrinted is like Check, but also rejects any field that the schema does not list. It is used for Slipway's own output.
func CheckPrinted(name string, document []byte) error { return check(name, document, closeObjects) }

func check(name string, document []byte, prepare func(schema any)) error {
	body, err := current(name)
	if err != nil {
		return err
	}
	var schema, value any
	if err := errors.Join(json.Unmarshal(body, &schema), json.Unmarshal(document, &value)); err != nil {
		return err
	}
	prepare(schema)
	c := validator.NewCompiler()
	c.AssertFormat()
	if err := c.AddResource(name, schema); err != nil {
		return err
	}
	compiled, err := c.Compile(name)
	if err != nil {
		return err
	}
	return compiled.Validate(value)
}

// current returns the text of a schema. It reads no file, because a command that a test has started may run outside the repository.
func current(name string) ([]byte, error) {
	if body, ok := written.Load(name); ok {
		return body.([]byte), nil
	}
	return schemas.Files.ReadFile(name + ".json")
}

func closeObjects(schema any) {
	s, ok := schema.(map[string]any)
	if !ok {
		return
	}
	closeObjects(s["items"])
	closeObjects(s["additionalProperties"])
	if members, named := s["properties"].(map[string]any); named {
		s["additionalProperties"] = false
		for _, member := range members {
			closeObjects(member)
		}
	}
}

// Agree checks that a JSON Schema and Slipway's own parser (read) accept the same documents. The map documents says for each document
// whether it is valid. Both must accept the valid ones and reject the others.
func Agree(t testing.TB, name string, read func([]byte) error, documents map[string]bool) {
	t.Helper()
	for document, good := range documents {
		if schema, reader := Check(name, []byte(document)), read([]byte(document)); (schema == nil) != good || (reader == nil) != good {
			t.Errorf("%s: %s\n  the schema: %v\n  the program: %v", name, document, schema, reader)
		}
	}
}
