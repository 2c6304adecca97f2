package typesource

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// statistics counts the disagreements between the CDK's service specification and the CloudFormation registry. The counts are for the
// developer who regenerates Slipway's embedded index of resource types.
type statistics struct {
	droppedPatterns, specOnlyEnums, registryOnlyEnums, mixedKinds, relaxedRequired, specOnlyVerdicts, milderVerdicts int
}

func (s *statistics) String() string {
	return fmt.Sprintf("patterns dropped: %d\nenums in the service spec only (dropped): %d\nenums in the registry only: %d\n"+
		"values of different kinds (both accepted): %d\nrequired in one source only (optional): %d\n"+
		"replacement verdicts in the service spec only (kept): %d\n"+
		"replacement verdicts of the service spec made milder: %d\n",
		s.droppedPatterns, s.specOnlyEnums, s.registryOnlyEnums, s.mixedKinds, s.relaxedRequired, s.specOnlyVerdicts, s.milderVerdicts)
}

// mergeType merges the descriptions of one type in the CDK's service specification and in the CloudFormation registry. If they disagree
// about what is valid, the more permissive one wins. If they disagree about replacement, chooseReplacement decides (see
// internal/tools/difforacle/decisions.md).
func mergeType(name string, spec *serviceSpec, reg *registry, stats *statistics) *schema.Type {
	s := spec.resources[name]
	r := reg.types[name]
	m := &merger{
		spec: spec, reg: r, stats: stats,
		named: map[pair]string{}, out: map[string]*schema.Definition{},
	}
	t := &schema.Type{Name: name, Attributes: map[string]*schema.Property{}}
	if r != nil {
		m.registryFacts(t)
	}
	settable := m.settable(s, t)
	var specProperties map[string]*specProperty
	if s != nil {
		specProperties = s.Properties
	}
	t.Definition = *m.object(s != nil, specProperties, settable)
	// Remove read-only properties again, because a branch of the schema (such as one under oneOf) may have added them back.
	maps.DeleteFunc(t.Properties, func(name string, _ *schema.Property) bool { return onlyAttribute(s, t, name) })
	m.attributes(t, s)
	if s != nil {
		m.specFacts(t, s)
	}
	// The default comes from the type declarations of the CDK's service specification: "If missing, the cfnRefIdentifier is the same as the
	// (CC-API) primaryIdentifier".
	if t.RefProperty == "" && len(t.RefIdentifier) == 0 {
		switch len(t.PrimaryIdentifier) {
		case 0:
		case 1:
			t.RefProperty = t.PrimaryIdentifier[0]
		default:
			t.RefIdentifier = t.PrimaryIdentifier
		}
	}
	t.Stateful = t.Stateful || reg.stateful[name]
	t.PropertiesReadable = reg.readable[name]
	t.Definitions = m.out
	if t.Transform != "" {
		loosen(t)
	}
	return t
}

// loosen makes a type accept unknown properties, and makes all of its properties optional. It is used for types that a transform expands
// (AWS::Serverless::*). The service specification's schemas for these types are outdated, and the transform validates the resource anyway.
func loosen(t *schema.Type) {
	t.Open = true
	t.Required = nil
	for _, def := range t.Definitions {
		def.Open = true
		def.Required = nil
	}
}

func (m *merger) registryFacts(t *schema.Type) {
	r := m.reg
	t.PrimaryIdentifier = m.paths(r.PrimaryIdentifier)
	for _, paths := range r.AdditionalIdentifiers {
		t.AdditionalIdentifiers = append(t.AdditionalIdentifiers, m.paths(paths))
	}
	t.ReadOnly, t.WriteOnly = m.paths(r.ReadOnly), m.paths(r.WriteOnly)
	t.CreateOnly, t.ConditionalCreateOnly = m.paths(r.CreateOnly), m.paths(r.ConditionalCreateOnly)
	t.Provisionable, t.Updatable, t.Listable = r.provisionable(), r.has("update"), r.has("list")
	t.DeleteBeforeCreate = r.ReplacementStrategy == "delete_then_create"
	if r.Tagging.Taggable != nil && *r.Tagging.Taggable {
		t.TagProperty = "Tags"
		if r.Tagging.Property != "" {
			t.TagProperty = r.path(r.Tagging.Property)
		}
		if r.Properties[t.TagProperty] == nil {
			t.TagProperty = ""
		}
	}
}

func (m *merger) specFacts(t *schema.Type, s *specResource) {
	t.ARN = s.ARNTemplate
	t.Stateful = s.Stateful
	t.Transform = s.Transform
	if len(t.PrimaryIdentifier) == 0 {
		t.PrimaryIdentifier = s.PrimaryIdentifier
	}
	switch {
	case len(s.RefIdentifier) == 1:
		t.RefProperty = s.RefIdentifier[0]
	case len(s.RefIdentifier) > 1:
		t.RefIdentifier = s.RefIdentifier
	}
	t.TagProperty = cmp.Or(t.TagProperty, s.Tags.Property)
	t.Replacements = m.replacements(t, s)
}

func (m *merger) paths(pointers []string) []string {
	var out []string
	for _, pointer := range pointers {
		if path := m.reg.path(pointer); path != "" && !slices.Contains(out, path) {
			out = append(out, path)
		}
	}
	return out
}

// settable returns the registry's schema without the read-only properties. A read-only property is kept if the service specification or
// the documentation lists it as an input.
func (m *merger) settable(s *specResource, t *schema.Type) *regSchema {
	if m.reg == nil {
		return nil
	}
	copied := m.reg.regSchema
	copied.Properties = map[string]*regSchema{}
	for name, property := range m.reg.Properties {
		if onlyAttribute(s, t, name) {
			continue
		}
		copied.Properties[name] = property
	}
	return &copied
}

// onlyAttribute reports whether a property of the registry's schema is read-only, and no other source lists it as an input.
func onlyAttribute(s *specResource, t *schema.Type, name string) bool {
	return slices.Contains(t.ReadOnly, name) && (s == nil || s.Properties[name] == nil) &&
		!slices.Contains(resourcetype.Of(t.Name).DocumentedInputs, name)
}

// attributes sets the type's Fn::GetAtt attributes. It combines the attributes in the service specification with the registry's read-only
// paths, written as dotted names.
func (m *merger) attributes(t *schema.Type, s *specResource) {
	if resourcetype.Of(t.Name).HadIDAttribute {
		t.Attributes["Id"] = &schema.Property{Kind: schema.KindString}
	}
	if s != nil {
		for _, name := range slices.Sorted(maps.Keys(s.Attributes)) {
			t.Attributes[name] = m.property(s.Attributes[name], m.at(name), name)
		}
	}
	for _, path := range t.ReadOnly {
		name := strings.ReplaceAll(path, "/", ".")
		if strings.Contains(path, "*") || t.Attributes[name] != nil {
			continue
		}
		// Skip the "Id" of a type that predates the registry. It is not a real attribute, and only stands for the physical ID.
		if name == "Id" && len(m.reg.Handlers) == 0 && s != nil {
			continue
		}
		t.Attributes[name] = m.property(nil, m.at(name), name)
	}
}

// at returns the registry's schema for a dotted name, or nil if there is none.
func (m *merger) at(dotted string) *regSchema {
	if m.reg == nil {
		return nil
	}
	at := &m.reg.regSchema
	for _, segment := range strings.Split(dotted, ".") {
		at, _ = m.reg.resolve(at)
		if at = m.reg.child(at, segment); at == nil {
			return nil
		}
	}
	return at
}

// replacements returns, for each property path, what the CDK's service specification says about whether a change replaces the resource. It
// omits the paths for which the registry schema already implies the result.
func (m *merger) replacements(t *schema.Type, s *specResource) map[string]schema.Replacement {
	verdicts := map[string]schema.Replacement{}
	note := func(path string, verdict schema.Replacement) {
		if verdicts[path] != schema.ReplaceAlways {
			verdicts[path] = verdict
		}
	}
	for _, path := range s.AdditionalReplacement {
		note(strings.Join(path, "/"), schema.ReplaceAlways)
	}
	var open []string
	var properties func(prefix string, all map[string]*specProperty)
	var value func(path string, v *specType)
	value = func(path string, v *specType) {
		switch v.Type {
		case "array", "map":
			value(path+"/*", v.Element)
		case "union":
			for _, alternative := range v.Types {
				value(path, alternative)
			}
		case "ref":
			if def := m.spec.defs[v.Ref.ID]; def != nil && !slices.Contains(open, v.Ref.ID) {
				open = append(open, v.Ref.ID)
				properties(path+"/", def.Properties)
				open = open[:len(open)-1]
			}
		}
	}
	properties = func(prefix string, all map[string]*specProperty) {
		for name, p := range all {
			switch p.Replaces {
			case "yes":
				note(prefix+name, schema.ReplaceAlways)
			case "maybe":
				note(prefix+name, schema.ReplaceMaybe)
			}
			value(prefix+name, p.Type)
		}
	}
	properties("", s.Properties)
	// Each entry of verdicts says whether changing a property replaces the resource. Drop the entries that the registry schema already
	// implies, for the property itself or for one that contains it.
	registryOnly := *t
	registryOnly.Replacements = nil
	for _, path := range slices.Sorted(maps.Keys(verdicts)) {
		inRegistry := registryOnly.Replacement(strings.Split(path, "/"))
		verdict := m.chooseReplacement(t, path, inRegistry, verdicts[path])
		if verdict != verdicts[path] {
			m.stats.milderVerdicts++
		}
		if inRegistry == verdict || inRegistry == schema.ReplaceAlways || verdict == schema.ReplaceNever {
			delete(verdicts, path)
			continue
		}
		verdicts[path] = verdict
		m.stats.specOnlyVerdicts++
	}
	return verdicts
}
