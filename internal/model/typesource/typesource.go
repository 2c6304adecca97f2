// Package typesource makes a schema.Type of what AWS says of a resource type: of the two published archives that the embedded index is
// generated from, or of the one schema that the registry of an account answers with.
package typesource

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Sources are the service specification and the registry's schemas of one region.
type Sources struct {
	Versions schema.SourceVersions

	spec     *serviceSpec
	registry *registry
	stats    statistics
}

// Read reads the archives of npm @aws-cdk/aws-service-spec and of PyPI cfn-lint.
func Read(specFile, lintFile, region string) (*Sources, error) {
	spec, err := readSpec(specFile)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", specFile, err)
	}
	reg, err := readRegistry(lintFile, region)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", lintFile, err)
	}
	versions := schema.SourceVersions{ServiceSpec: spec.version, CfnLint: reg.version, SchemaDate: reg.date, Region: region}
	return &Sources{Versions: versions, spec: spec, registry: reg}, nil
}

// Names lists the types that either source has, sorted.
func (s *Sources) Names() []string { return collections.UnionKeys(s.spec.resources, s.registry.types) }

// Type joins what both say of one of them.
func (s *Sources) Type(name string) *schema.Type {
	return mergeType(name, s.spec, s.registry, &s.stats)
}

// Differences tells where the sources have differed so far.
func (s *Sources) Differences() string { return s.stats.String() }

// maxFollowed bounds the references that are followed in a schema of somebody else's.
const maxFollowed = 20_000

// Parse reads a resource type schema, as DescribeType gives it.
func Parse(name string, document []byte) (*schema.Type, error) {
	r := &regType{limit: maxFollowed}
	if err := json.Unmarshal(document, r); err != nil {
		return nil, fmt.Errorf("it is not a valid resource type schema: %w", err)
	}
	if len(r.Properties) == 0 || len(r.PrimaryIdentifier) == 0 {
		return nil, errors.New("it is not a valid resource type schema: it needs properties and a primaryIdentifier")
	}
	t := mergeType(name, &serviceSpec{}, &registry{types: map[string]*regType{name: r}}, &statistics{})
	if r.followed > r.limit {
		return nil, errors.New("its definitions refer to each other without end")
	}
	return t, nil
}
