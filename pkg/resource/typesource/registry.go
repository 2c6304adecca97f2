package typesource

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// registry has the CloudFormation registry's resource type schemas for one region, read from cfn-lint. In its wheel,
// data/schemas/providers/REGION.json maps type names to content hashes. data/schemas/resources/HASH.json is the schema, including its
// handlers and cfn-lint's corrections.
type registry struct {
	version string
	date    string
	types   map[string]*regType
	// stateful is the set of types listed in cfn-lint's AdditionalSpecs/StatefulResources.json.
	stateful map[string]bool
	// readable is the set of types for which Fn::GetAtt can read every property. The list comes from cfn-lint's schema/_getatts.py.
	readable map[string]bool
}

// regType is a resource type schema:
// https://docs.aws.amazon.com/cloudformation-cli/latest/userguide/resource-type-schema.html
type regType struct {
	regSchema
	Definitions           map[string]*regSchema `json:"definitions"`
	Handlers              map[string]regHandler `json:"handlers"`
	PrimaryIdentifier     []string              `json:"primaryIdentifier"`
	AdditionalIdentifiers identifiers           `json:"additionalIdentifiers"`
	ReadOnly              []string              `json:"readOnlyProperties"`
	WriteOnly             []string              `json:"writeOnlyProperties"`
	CreateOnly            []string              `json:"createOnlyProperties"`
	ConditionalCreateOnly []string              `json:"conditionalCreateOnlyProperties"`
	ReplacementStrategy   string                `json:"replacementStrategy"`
	Tagging               struct {
		Taggable  *bool  `json:"taggable"`
		Updatable *bool  `json:"tagUpdatable"`
		Property  string `json:"tagProperty"`
	} `json:"tagging"`

	// followed counts the references ($ref) that the resolve method has followed. Once it exceeds limit, all further references resolve to
	// nil. A limit of 0 means no limit.
	followed, limit int
}

// regHandler is a handler in a registry schema.
type regHandler struct {
	// Permissions are the IAM actions that the handler may need. Their capitalization varies.
	Permissions []string `json:"permissions"`
}

type regSchema struct {
	Ref                  string                `json:"$ref"`
	Type                 oneOrMany             `json:"type"`
	Properties           map[string]*regSchema `json:"properties"`
	PatternProperties    map[string]*regSchema `json:"patternProperties"`
	AdditionalProperties boolOrSchema          `json:"additionalProperties"`
	Items                boolOrSchema          `json:"items"`
	Required             []string              `json:"required"`
	Enum                 []any                 `json:"enum"`
	AnyCase              []any                 `json:"enumCaseInsensitive"`
	Const                any                   `json:"const"`
	Pattern              string                `json:"pattern"`
	Format               string                `json:"format"`
	MinLength            *float64              `json:"minLength"`
	MaxLength            *float64              `json:"maxLength"`
	Minimum              *float64              `json:"minimum"`
	Maximum              *float64              `json:"maximum"`
	MinItems             *float64              `json:"minItems"`
	MaxItems             *float64              `json:"maxItems"`
	InsertionOrder       *bool                 `json:"insertionOrder"`
	OneOf                []*regSchema          `json:"oneOf"`
	AnyOf                []*regSchema          `json:"anyOf"`
	AllOf                []*regSchema          `json:"allOf"`
	Relationship         *struct {
		Type     string `json:"typeName"`
		Property string `json:"propertyPath"`
	} `json:"relationshipRef"`
}

// identifiers is a list of a resource type's identifiers. Each identifier is a list of property paths. Some schemas write an identifier
// that has only one path as a plain string.
type identifiers [][]string

func (i *identifiers) UnmarshalJSON(raw []byte) error {
	var entries []oneOrMany
	if err := json.Unmarshal(raw, &entries); err != nil {
		return err
	}
	for _, entry := range entries {
		*i = append(*i, entry)
	}
	return nil
}

type oneOrMany []string

func (o *oneOrMany) UnmarshalJSON(raw []byte) error {
	var one string
	if json.Unmarshal(raw, &one) == nil {
		*o = oneOrMany{one}
		return nil
	}
	return json.Unmarshal(raw, (*[]string)(o))
}

// boolOrSchema is a value that can be false, true or a schema. If the value is absent, anything is allowed.
type boolOrSchema struct {
	closed bool
	schema *regSchema
}

func (b *boolOrSchema) UnmarshalJSON(raw []byte) error {
	var allowed bool
	if json.Unmarshal(raw, &allowed) == nil {
		b.closed = !allowed
		return nil
	}
	if len(raw) > 0 && raw[0] == '[' { // A list of schemas describes a tuple. The items of a tuple are not validated.
		return nil
	}
	return json.Unmarshal(raw, &b.schema)
}

func readRegistry(file, region string) (*registry, error) {
	wheel, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer wheel.Close()
	const data = "cfnlint/data/"
	read := func(name string, into any) error {
		f, err := wheel.Open(name)
		if err != nil {
			return fmt.Errorf("opening %s (has the wheel's layout changed?): %w", name, err)
		}
		defer func() { _ = f.Close() }() // the file is only read, so a Close error doesn't matter
		if err := json.NewDecoder(f).Decode(into); err != nil {
			return fmt.Errorf("reading %s: %w", name, err)
		}
		return nil
	}
	r := &registry{types: map[string]*regType{}, stateful: map[string]bool{}}
	if r.readable, err = readable(wheel); err != nil {
		return nil, err
	}
	for _, f := range wheel.File {
		if dir := path.Dir(f.Name); path.Base(f.Name) == "METADATA" && strings.HasSuffix(dir, ".dist-info") {
			r.version = strings.TrimPrefix(strings.TrimSuffix(dir, ".dist-info"), "cfn_lint-")
		}
	}
	var version struct {
		Date string `json:"schema_date"`
	}
	hashes := map[string]string{}
	var stateful struct{ ResourceTypes map[string]json.RawMessage }
	if err := errors.Join(read(data+"schemas/version.json", &version), read(data+"schemas/providers/"+region+".json", &hashes),
		read(data+"AdditionalSpecs/StatefulResources.json", &stateful)); err != nil {
		return nil, err
	}
	r.date = version.Date
	for name := range stateful.ResourceTypes {
		r.stateful[name] = true
	}
	for name, hash := range hashes {
		t := &regType{}
		if err := read(data+"schemas/resources/"+hash+".json", t); err != nil {
			return nil, fmt.Errorf("schema of %s: %w", name, err)
		}
		r.types[name] = t
	}
	if r.version == "" || len(r.types) == 0 {
		return nil, errors.New("the wheel holds no version or no schemas: has its layout changed?")
	}
	return r, nil
}

// readable returns the types for which Fn::GetAtt can read every property. It extracts them from cfn-lint's Python source, because the
// schemas don't have this information.
func readable(wheel *zip.ReadCloser) (map[string]bool, error) {
	const file = "cfnlint/schema/_getatts.py"
	f, err := wheel.Open(file)
	if err != nil {
		return nil, fmt.Errorf("opening %s (has the wheel's layout changed?): %w", file, err)
	}
	defer func() { _ = f.Close() }() // the file is only read, so a Close error doesn't matter
	source, err := io.ReadAll(f)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	_, list, found := strings.Cut(string(source), "_all_property_types = [")
	list, _, closed := strings.Cut(list, "]")
	if !found || !closed {
		return nil, fmt.Errorf("%s has no list _all_property_types any more", file)
	}
	types := map[string]bool{}
	for _, item := range strings.Split(list, ",") {
		if name := strings.Trim(item, " \n\"'"); strings.HasPrefix(name, "AWS::") {
			types[name] = true
		}
	}
	return types, nil
}

// resolve follows local references, and returns the resulting schema and the name of the last reference. The schema is nil if s is nil or
// a reference is unknown. A nil schema accepts any JSON.
func (t *regType) resolve(s *regSchema) (*regSchema, string) {
	name := ""
	for depth := 0; s != nil && s.Ref != "" && depth < 10; depth++ {
		if t.followed++; t.limit > 0 && t.followed > t.limit {
			return nil, ""
		}
		local, found := strings.CutPrefix(s.Ref, "#/definitions/")
		if found {
			name = local
			s = t.Definitions[local]
			continue
		}
		local, found = strings.CutPrefix(s.Ref, "#/properties/")
		if !found {
			return nil, ""
		}
		name = local
		s = t.Properties[local]
	}
	return s, name
}

// path converts a JSON Pointer from a registry schema to Slipway's path notation. If Rules is a list,
// "/properties/Rules/items/properties/Name" and "/properties/Rules/Name" both become "Rules/*/Name".
func (t *regType) path(pointer string) string {
	segments := strings.Split(strings.Trim(pointer, "/"), "/")
	at := &t.regSchema
	var out []string
	for _, segment := range segments {
		at, _ = t.resolve(at)
		segment = strings.NewReplacer("~1", "/", "~0", "~").Replace(segment)
		if t.child(at, segment) == nil {
			if segment == "properties" || segment == "definitions" {
				continue
			}
			if element := t.element(at); element != nil {
				out = append(out, "*")
				at = element
				if segment == "*" || segment == "items" || segment == "patternProperties" || texts.IsDigits(segment) {
					continue
				}
				at, _ = t.resolve(at)
			}
		}
		out, at = append(out, segment), t.child(at, segment)
	}
	return strings.Join(out, "/")
}

func (t *regType) child(s *regSchema, name string) *regSchema {
	if s == nil {
		return nil
	}
	if p, found := s.Properties[name]; found {
		return p
	}
	for _, branch := range branches(s) {
		branch, _ = t.resolve(branch)
		if p := t.child(branch, name); p != nil {
			return p
		}
	}
	return nil
}

// element returns the schema of a list's items or a map's values.
func (t *regType) element(s *regSchema) *regSchema {
	if s == nil {
		return nil
	}
	if s.Items.schema != nil {
		return s.Items.schema
	}
	for _, key := range slices.Sorted(maps.Keys(s.PatternProperties)) {
		return s.PatternProperties[key]
	}
	for _, branch := range branches(s) {
		branch, _ = t.resolve(branch)
		if e := t.element(branch); e != nil {
			return e
		}
	}
	return nil
}

func branches(s *regSchema) []*regSchema {
	var all []*regSchema
	all = append(all, s.AllOf...)
	all = append(all, s.OneOf...)
	return append(all, s.AnyOf...)
}

// provisionable reports whether the type has create, read and delete handlers. DescribeType then returns the ProvisioningType
// FULLY_MUTABLE or IMMUTABLE instead of NON_PROVISIONABLE.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_DescribeType.html
func (t *regType) provisionable() bool {
	return t.has("create") && t.has("read") && t.has("delete")
}

func (t *regType) has(handler string) bool {
	_, found := t.Handlers[handler]
	return found
}
