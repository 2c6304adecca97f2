package resolver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/resource/typesource"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Schemas extends the embedded schemas for one plan or drift check of one stack, with those of its account's registry. It requests a type
// only after a miss (see package schemacache), and only once. It is not safe for concurrent use.
type Schemas struct {
	lookups Lookups
	stack   addrs.StackRef
	// newerCDK is that of the request.
	newerCDK string
	// types receives the extended schemas.
	types schema.Registered
	// reads has the result of the request for each type.
	reads    map[string]schemaRead
	warnings diag.Diagnostics
}

// schemaRead is the result of a request to the registry. If the registry has no such type, it is the zero value.
type schemaRead struct {
	found bool
	err   error
}

// Schemas returns the Schemas of a stack. They add to types, which is the result of Gatherer.Types or an empty map.
func (g Gatherer) Schemas(req request.Request, stack addrs.StackRef, types schema.Registered) *Schemas {
	return &Schemas{lookups: g.Lookups, stack: stack, newerCDK: req.NewerCDK, types: types, reads: map[string]schemaRead{}}
}

// Check is diff.Check with the schemas that the template needs, and those that the state needs for a change or its rollback. in.Schema
// must look into the types of s.
func (s *Schemas) Check(ctx context.Context, in diff.Input) diag.Diagnostics {
	misses := map[string][]schemacache.Miss{}
	errs := map[string]diag.Diagnostics{}
	missed := false
	in.Missed = func(m schemacache.Miss, d diag.Diagnostic) diag.Diagnostic {
		missed = true
		if schemacache.Extensible(m.Type) {
			misses[m.Type] = append(misses[m.Type], m)
			errs[m.Type] = append(errs[m.Type], d)
		}
		return d
	}
	found := diff.Check(in)
	for _, name := range slices.Sorted(maps.Keys(misses)) {
		s.read(ctx, name)
		if s.mayAssume(name) && s.newerCDK != "" {
			s.assume(name, misses[name], errs[name])
		}
	}
	var deployed []*state.Resource
	if in.Record != nil {
		for id, r := range in.Record.Resources {
			// What the sandbox assumes of the state must not hide an error of the template.
			refused := len(misses[r.ResourceType]) > 0 && s.newerCDK == ""
			if in.Template.Resources[id] != nil && !refused {
				deployed = append(deployed, r)
			}
		}
	}
	warnings := s.Cover(ctx, deployed)
	if missed {
		in.Missed = s.Explain
		found = diff.Check(in)
	}
	return slices.Concat(found, s.warnings, warnings)
}

// Cover extends the schemas that lack a property of deployed resources. It returns a warning for each type that can't be read, because
// what is deployed has to go on without the registry.
func (s *Schemas) Cover(ctx context.Context, deployed []*state.Resource) (warnings diag.Diagnostics) {
	if s.lookups.TypeSchemas == nil {
		return nil
	}
	misses := map[string][]schemacache.Miss{}
	for _, r := range deployed {
		if !schemacache.Extensible(r.ResourceType) {
			continue
		}
		t, _ := s.types.Lookup(r.ResourceType)
		// The sandbox validates the whole model in each update, so it has to know of the deployed values too.
		if found := schemacache.Deployed(t, r.Properties, s.lookups.Simulated); len(found) > 0 {
			misses[t.Name] = append(misses[t.Name], found...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(misses)) {
		s.read(ctx, name)
		if s.mayAssume(name) {
			t, _ := s.types.Lookup(name)
			slices.SortFunc(misses[name], func(a, b schemacache.Miss) int { return slices.Compare(a.Path, b.Path) })
			s.types[name] = schemacache.Assume(t, misses[name])
		} else if err := s.reads[name].err; err != nil {
			paths := collections.Map(misses[name], func(m schemacache.Miss) string { return m.Path[len(m.Path)-1] })
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "schema_unread",
				Summary: "a deployed " + name + " has properties that Slipway's schemas lack: " + strings.Join(collections.SortUnique(paths), ", "),
				Detail:  "the registry can't be read, so Slipway does not check them for drift, and assumes that they are updated in place: " + err.Error(),
				Next:    "Allow " + describeType + ", or upgrade Slipway.",
			})
		}
	}
	return warnings
}

// describeType names the permission that reads the registry.
const describeType = "cloudformation:DescribeType for the role that deploys the stack"

// read extends the schema of an embedded type, unless that was tried before.
func (s *Schemas) read(ctx context.Context, name string) {
	if _, tried := s.reads[name]; tried || s.lookups.TypeSchemas == nil {
		return
	}
	document, err := s.lookups.TypeSchemas.TypeSchema(ctx, s.stack.Account, s.stack.Region, name)
	var registered *schema.Type
	if err == nil && document != nil {
		registered, err = typesource.Parse(name, document)
	}
	s.reads[name] = schemaRead{found: registered != nil, err: err}
	if registered != nil {
		embedded, _ := schema.Lookup(name)
		s.types[name] = schemacache.Extend(embedded, registered)
	}
}

// mayAssume reports whether the account is the sandbox, and has no newer schema of a type.
func (s *Schemas) mayAssume(name string) bool {
	read, tried := s.reads[name]
	return s.lookups.Simulated && tried && !read.found && read.err == nil
}

// assume allows the misses of one type, and turns their errors into warnings.
func (s *Schemas) assume(name string, misses []schemacache.Miss, errs diag.Diagnostics) {
	t, _ := s.types.Lookup(name)
	s.types[name] = schemacache.Assume(t, misses)
	for i, m := range misses {
		if m.Kind == schemacache.Limit {
			continue
		}
		d := errs[i]
		d.Severity = diag.Warning
		d.Code = "schema_assumed"
		d.Detail = after(d.Detail, mayBeNewer(m)+". The app's CDK "+s.newerCDK+" is newer than those, so the sandbox "+assumptions[m.Kind])
		d.Next = "To have it checked, " + saveSchema(name) + ", or upgrade Slipway."
		s.warnings = append(s.warnings, d)
	}
}

var assumptions = map[schemacache.Kind]string{
	schemacache.Property:  "accepts it, and treats a change of it as a possible replacement",
	schemacache.Attribute: "makes up its value",
	schemacache.Value:     "accepts it",
}

// Explain adds to the error of a miss what the registry has said, or why it has said nothing. It is a value for diff.Input.Missed.
func (s *Schemas) Explain(m schemacache.Miss, d diag.Diagnostic) diag.Diagnostic {
	if _, embedded := schema.Lookup(m.Type); !embedded {
		if s.lookups.Simulated && strings.HasPrefix(m.Type, "AWS::") {
			d.Next += " If the type is new, " + saveSchema(m.Type) + ", or upgrade Slipway."
		}
		return d
	}
	read := s.reads[m.Type]
	isName := m.Kind == schemacache.Property || m.Kind == schemacache.Attribute
	why := mayBeNewer(m)
	remedy := "upgrade Slipway"
	switch {
	case read.found && isName && !s.lookups.Simulated:
		d.Detail = strings.TrimSuffix("the registry of "+s.stack.Region+" does not have it either; "+d.Detail, "; ")
		return d
	case read.err != nil:
		why += ", and the registry can't be read: " + read.err.Error()
		remedy = "allow " + describeType + ", or " + remedy
	case read.found, m.Kind == schemacache.Limit:
		return d
	case s.mayAssume(m.Type):
		remedy = saveSchema(m.Type) + ", or " + remedy
	}
	d.Detail = after(d.Detail, why)
	if d.Next == "" {
		d.Next = "Correct the app."
	}
	d.Next += " If the " + nouns[m.Kind] + " is new, " + remedy + "."
	return d
}

var nouns = map[schemacache.Kind]string{
	schemacache.Property: "property", schemacache.Attribute: "attribute", schemacache.Value: "value", schemacache.Limit: "setting",
}

func mayBeNewer(m schemacache.Miss) string {
	return "the " + nouns[m.Kind] + " may be newer than Slipway's schemas of " + schemacache.Date()
}

func saveSchema(typeName string) string {
	return "save the output of `aws cloudformation describe-type --type RESOURCE --type-name " + typeName +
		" --query Schema --output text` as a JSON file in .slipway/types"
}

// after puts a clause after a suggestion, which may be empty.
func after(suggestion, clause string) string {
	if suggestion == "" {
		return clause
	}
	return suggestion + " Otherwise " + clause
}
