package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/resource/typesource"
)

const (
	// typesFolder holds the schemas of the types that are registered in every simulated account, one JSON file each.
	typesFolder = "types"
	// maxSchema is the maximum size, in bytes, of a resource type schema that DescribeType returns.
	maxSchema = 16 << 20
)

// register loads the resource type schemas in dir, in addition to those that are embedded in Slipway. A file for an embedded type
// extends that schema. The directory need not exist.
func (s *Sandbox) register(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the registered types: %w", err)
	}
	registered := schema.Registered{}
	s.types = registered.Lookup
	s.schemas = map[string][]byte{}
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".json" {
			continue
		}
		path := filepath.Join(dir, file.Name())
		if err := s.registerFile(path, registered); err != nil {
			return diag.Diagnostic{
				Severity: diag.Error, Code: "invalid_type_schema", Summary: path + " can't be registered as a resource type", Detail: err.Error(),
				Next: "Put there what `aws cloudformation describe-type --query Schema --output text` prints, or remove the file.",
			}
		}
	}
	return nil
}

func (s *Sandbox) registerFile(path string, into schema.Registered) error {
	document, err := input.File(path, maxSchema)
	if err != nil {
		return err
	}
	if document, err = input.JSON(document); err != nil {
		return err
	}
	var head struct {
		Name string `json:"typeName"`
	}
	if err := input.Decode(document, &head); err != nil {
		return err
	}
	if !typePattern().MatchString(head.Name) {
		return errors.New("it has no typeName like Company::Service::Thing")
	}
	if into[head.Name] != nil {
		return errors.New(head.Name + " is known already")
	}
	t, err := typesource.Parse(head.Name, document)
	if err != nil {
		return err
	}
	if embedded, known := schema.Lookup(head.Name); known {
		t = schemacache.Extend(embedded, t)
	}
	s.schemas[head.Name] = document
	into[head.Name] = t
	return nil
}

// assumedKey marks the context of a request that has schemacache.AssumedHeader.
type assumedKey struct{}

// enforced returns the schema that the model of a request must satisfy.
func (s *Sandbox) enforced(ctx context.Context, t *schema.Type) *schema.Type {
	if ctx.Value(assumedKey{}) != nil && s.schemas[t.Name] == nil {
		return schemacache.Loosened(t)
	}
	return t
}

// TypeSchema returns a registered type's schema as DescribeType would, or nil for any other type.
func (s *Sandbox) TypeSchema(typeName string) []byte { return s.schemas[typeName] }
