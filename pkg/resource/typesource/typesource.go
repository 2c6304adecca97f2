// Package typesource builds a schema.Type from AWS's descriptions of a resource type. Read merges the two published archives from which
// the embedded index is generated: the CDK's service specification and cfn-lint's copy of the registry. Parse converts a single schema
// from an account's registry.
package typesource

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Sources holds two descriptions of AWS's resource types: the CDK's service specification, and the CloudFormation registry's schemas for
// one region.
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

// Names returns the sorted names of the resource types that are in the CDK's service specification or in the CloudFormation registry.
func (s *Sources) Names() []string { return collections.UnionKeys(s.spec.resources, s.registry.types) }

// Type builds the schema of the named resource type, by merging its descriptions in the CDK's service specification and in the
// CloudFormation registry.
func (s *Sources) Type(name string) *schema.Type {
	return mergeType(name, s.spec, s.registry, &s.stats)
}

// Differences summarizes how the CDK's service specification and the CloudFormation registry disagreed about the resource types merged so
// far.
func (s *Sources) Differences() string { return s.stats.String() }

// maxFollowed limits how many $ref references are followed in the schema of a third-party resource type.
const maxFollowed = 20_000

// Parse converts a resource type schema that DescribeType has returned.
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
