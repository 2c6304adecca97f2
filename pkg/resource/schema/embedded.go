package schema

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/resource/schema/archive"
)

//go:embed types.bin
var typesFile []byte

// SourceVersions holds the versions of the data from which the embedded index was generated.
type SourceVersions struct {
	ServiceSpec string `json:"serviceSpec"` // npm @aws-cdk/aws-service-spec
	CfnLint     string `json:"cfnLint"`     // PyPI cfn-lint
	SchemaDate  string `json:"schemaDate"`  // when cfn-lint downloaded the registry schemas, in RFC 3339 format
	Region      string `json:"region"`      // the region that the registry schemas come from
}

// Index looks up resource types in one generated file. It decodes each type on first use and caches it. It is safe for concurrent use.
type Index struct {
	file    *archive.Reader
	sources SourceVersions
	types   sync.Map // types caches the decoded schemas. It maps a resource type's name to its *Type.
	// patterns caches the compiled regular expressions of all types. Many types share a pattern, and a template often has many resources of
	// the same type.
	patterns patternCache
}

// Open returns an Index for data, which is a file of resource type schemas that schemagen has written. The Index keeps using data, so the
// caller must not modify it afterwards.
func Open(data []byte) (*Index, error) {
	file, err := archive.Open(data)
	if err != nil {
		return nil, fmt.Errorf("opening the resource-type index: %w", err)
	}
	index := &Index{file: file}
	if err := json.Unmarshal([]byte(file.Metadata), &index.sources); err != nil {
		return nil, fmt.Errorf("reading the versions of the resource-type index: %w", err)
	}
	return index, nil
}

// embedded opens the resource type schemas that are compiled into the binary. It does so once, on first use. It panics on an error, which
// can occur only if the binary was tampered with.
var embedded = sync.OnceValue(func() *Index {
	index, err := Open(typesFile)
	if err != nil {
		panic(err)
	}
	return index
})

// Lookup returns the schema of a resource type, such as "AWS::SQS::Queue", or false if the type is unknown. Every Custom:: type is
// known. The result is shared and must not be modified.
func Lookup(name string) (*Type, bool) { return embedded().Lookup(name) }

// Names lists all resource types, sorted. Custom:: types are not among them. The slice must not be modified.
func Names() []string { return embedded().Names() }

// Sources returns the versions of the data that the embedded index was generated from.
func Sources() SourceVersions { return embedded().Sources() }

// Lookup is like the package-level Lookup, but uses this index.
func (x *Index) Lookup(name string) (*Type, bool) {
	if t, special := special(name); special {
		return t, true
	}
	if t, found := x.types.Load(name); found {
		return t.(*Type), true
	}
	raw, found, err := x.file.Read(name)
	if err != nil || !found {
		return nil, false
	}
	t := &Type{}
	if err := json.Unmarshal(raw, t); err != nil {
		return nil, false
	}
	t.patterns = &x.patterns
	kept, _ := x.types.LoadOrStore(strings.Clone(name), t)
	return kept.(*Type), true
}

// Sources is like the package-level Sources, but uses this index.
func (x *Index) Sources() SourceVersions { return x.sources }

// Names is like the package-level Names, but uses this index.
func (x *Index) Names() []string { return x.file.Names() }
