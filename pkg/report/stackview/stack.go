package stackview

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Stack is the response to a Details query. If Entry.Problem is set, the lists may be incomplete.
type Stack struct {
	Entry
	// Values is false if the caller may see only names. Every value, physical ID and ARN is then empty.
	Values      bool       `json:"values"`
	Description string     `json:"description,omitempty"`
	Protected   bool       `json:"protected,omitempty"`
	Resources   []Resource `json:"resources,omitempty"`
	Outputs     []Value    `json:"outputs,omitempty"`
	Parameters  []Value    `json:"parameters,omitempty"`
	Exports     []Value    `json:"exports,omitempty"`
	Imports     []Import   `json:"imports,omitempty"`
	// Nested lists the names of the stacks that are nested in this stack, at any depth.
	Nested []string `json:"nested,omitempty"`
	// Past lists the stack's earlier deploys, newest first. Both Slipway and cdkd (another deploy tool) write this history. It is kept
	// longer than the runs' own logs.
	Past []state.DeploymentRun `json:"past,omitempty"`
	// Notes lists the errors that occurred while reading the stack's files, except for the state file.
	Notes []string `json:"notes,omitempty"`
}

// Resource is a resource of a stack.
type Resource struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	Path       string `json:"path,omitempty"`
	PhysicalID string `json:"physicalId,omitempty"`
	ARN        string `json:"arn,omitempty"`
	// Name is the name under which a plan shows the resource. It is empty if that is also the ID of a retained or replaced resource, and in
	// the response of release 0.4.0 or earlier.
	Name string `json:"name,omitempty"`
	// Unfinished is true if a stopped or failed run has written the resource, and it is not known to be stable.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Value is an output, an export or a parameter.
type Value struct {
	Name        string `json:"name"`
	Text        string `json:"text,omitempty"`
	Description string `json:"description,omitempty"`
	// Secret is true for a NoEcho parameter, whose value is not stored.
	Secret bool `json:"secret,omitempty"`
	// Default is true for a parameter whose value is the template's default.
	Default bool `json:"default,omitempty"`
}

// Import is an export or an output that one stack reads from another.
type Import struct {
	Name string `json:"name"`
	// Output is true for Fn::GetStackOutput, and false for Fn::ImportValue.
	Output bool `json:"output,omitempty"`
	// Stack is the stack at the other end of the import. In Stack.Imports it is the stack that provides the value. In ImportedBy.Imports it
	// is the stack that reads the value. It is nil if the caller may not see that stack.
	Stack *addrs.StackRef `json:"stack,omitempty"`
}

// ImportedBy is the response to an Importers query.
type ImportedBy struct {
	Imports []Import `json:"imports"`
	// Unread counts the stacks that could not be read. Any imports of those stacks are missing from Imports.
	Unread int `json:"unread,omitempty"`
}

func (r Reader) details(ctx context.Context, ref addrs.StackRef) (*Stack, error) {
	files, rights, err := r.open(ctx, ref)
	if err != nil {
		return nil, err
	}
	s := &Stack{Entry: Entry{StackRef: ref}, Values: rights.Values}
	s.readWithNestedStacks(ctx, files)
	if record, err := (deployed.Store{States: r.bucket()}).Record(ctx, files.StackRef); s.note(err) {
		s.setRecord(record)
	}
	if drift, err := (driftrecord.Store{States: r.bucket()}).Of(ctx, files.StackRef); s.note(err) {
		s.setDrift(drift, rights)
	}
	if index, _, err := files.LoadDeployments(ctx); s.note(err) {
		for _, run := range index.Runs {
			run.Extra = nil
			s.Past = append(s.Past, run)
		}
	}
	rec, etag, warnings, err := files.LoadLenient(ctx)
	if len(warnings) > 0 {
		err = &state.DamagedError{Diagnostics: warnings}
	}
	s.Problem = cmp.Or(problemOf(err, rights), s.Problem)
	if rec == nil {
		return s, nil
	}
	s.ETag = cmp.Or(etag, rec.LegacyETag)
	s.Protected = rec.TerminationProtection
	if s.Modified.IsZero() {
		s.Modified = time.UnixMilli(rec.LastModified).UTC()
	}
	last, err := r.deployedWith(ctx, files, rec)
	complete := s.note(err)
	if p := last.generation.TerminationProtection; p != nil {
		s.Protected = *p
	}
	declared := cmp.Or(last.template, &template.Template{})
	s.Description, s.Resources, s.Parameters = declared.Description, resourcesOf(rec), parametersOf(last.generation, declared)
	if complete {
		s.nameResources(rec.Orphans, last.cleanup)
	}
	s.Outputs, s.Exports = outputsOf(rec, declared)
	for _, i := range rec.Imports {
		s.Imports = append(s.Imports, Import{Name: i.ExportName, Stack: r.visible(ref.Account, i.SourceRegion, i.SourceStack)})
	}
	for _, o := range rec.OutputReads {
		s.Imports = append(s.Imports, Import{Name: o.OutputName, Output: true, Stack: r.visible(ref.Account, o.SourceRegion, o.SourceStack)})
	}
	if !rights.Values {
		s.withholdValues()
	}
	return s, nil
}

// nameResources sets the Name of each resource.
func (s *Stack) nameResources(orphans []state.Orphan, cleanup []state.OldHalf) {
	taken := map[string]bool{}
	take := func(logicalID string, r *state.Resource) {
		taken[logicalID] = true
		if r != nil {
			taken[r.PhysicalID] = true
		}
	}
	for _, o := range orphans {
		take(o.LogicalID, o.Resource)
	}
	for _, old := range cleanup {
		take(old.LogicalID, old.Resource)
	}
	for i, r := range s.Resources {
		if name := addrs.InStack(s.Name, r.LogicalID, r.Path); r.Path != "" && !taken[name] {
			s.Resources[i].Name = name
		}
	}
}

// note adds a non-fatal error to s.Notes. It returns true if err is nil.
func (s *Stack) note(err error) bool {
	switch {
	case err == nil:
		return true
	case s.Values:
		s.Notes = append(s.Notes, err.Error())
	default:
		s.Notes = []string{"some of the stack's files can't be read"} // hide the error's text, which may include file contents
	}
	return false
}

func (s *Stack) readWithNestedStacks(ctx context.Context, files stackstate.Files) {
	family, err := files.Family(ctx)
	s.note(err)
	for _, l := range family {
		if l.Name != s.Name {
			s.Nested = append(s.Nested, l.Name)
			continue
		}
		s.Entry = entryOf(l)
		if l.Locked {
			s.readLock(ctx, files)
		}
	}
}

func (s *Stack) withholdValues() {
	s.Description = ""
	for i, res := range s.Resources {
		s.Resources[i] = Resource{LogicalID: res.LogicalID, Type: res.Type, Path: res.Path, Name: res.Name, Unfinished: res.Unfinished}
	}
	for _, list := range [][]Value{s.Outputs, s.Parameters, s.Exports} {
		for i, v := range list {
			list[i] = Value{Name: v.Name, Secret: v.Secret}
		}
	}
}

// visible returns a stack if the caller may see it, and otherwise nil.
func (r Reader) visible(account, region, name string) *addrs.StackRef {
	if ref := (addrs.StackRef{Account: account, Region: partition.Region(region), Name: name}); r.rights(ref).Names {
		return &ref
	}
	return nil
}

func resourcesOf(rec *state.Record) (list []Resource) {
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		res := rec.Resources[id]
		shown := Resource{LogicalID: id, Type: res.ResourceType, Path: res.ConstructPath(), PhysicalID: res.PhysicalID, Unfinished: unfinished.Of(res) != nil}
		if shown.Path == "" {
			shown.Path, _ = res.Metadata["aws:cdk:path"].(string)
		}
		if text, _ := res.Attributes["Arn"].(string); arn.IsARN(text) && !slices.Contains(res.NoEchoAttributeNames, "Arn") {
			shown.ARN = text
		}
		list = append(list, shown)
	}
	return list
}

var outputName = lazy.Regexp(`^[A-Za-z0-9]+$`)

// outputsOf separates outputs from exports. The state stores both in one map (docs/maintainers/state-format.md#outputs-and-exports).
func outputsOf(rec *state.Record, declared *template.Template) (outputs, exports []Value) {
	for _, name := range slices.Sorted(maps.Keys(rec.Outputs)) {
		v := Value{Name: name, Text: text(rec.Outputs[name])}
		out := declared.Outputs[name]
		exported := slices.Contains(rec.ExportNames, name) || !outputName().MatchString(name)
		if exported {
			exports = append(exports, v)
		}
		if out != nil {
			v.Description = out.Description
		}
		// The state alone doesn't show whether an export is also an output. If the template is unavailable, treat an export as an output whenever
		// its name is a valid output name.
		if out != nil || !exported || declared.Outputs == nil && outputName().MatchString(name) {
			outputs = append(outputs, v)
		}
	}
	return outputs, exports
}

// text returns a scalar as it is, and any other value as JSON.
func text(v any) string {
	if s, ok := jsonvalue.FormatScalar(v); ok || v == nil {
		return s
	}
	body, _ := format.Marshal(v) // v was decoded from JSON, so Marshal can't fail
	return string(body)
}

// importers finds the stacks that import an export or read an output of the given stack. Neither is indexed, so it reads the state of every
// stack in the account.
func (r Reader) importers(ctx context.Context, ref addrs.StackRef) (*ImportedBy, error) {
	files, _, err := r.open(ctx, ref)
	if err != nil {
		return nil, err
	}
	found, unread, err := files.FindReaders(ctx)
	if err != nil {
		return nil, err
	}
	out := &ImportedBy{Imports: []Import{}, Unread: len(unread)}
	for _, i := range found {
		if !i.Weak || i.SourceStack == ref.Name { // A nested stack's outputs are on its own page.
			out.Imports = append(out.Imports, Import{Name: i.Name, Output: i.Weak, Stack: r.visible(ref.Account, i.Region, i.Stack)})
		}
	}
	return out, nil
}
