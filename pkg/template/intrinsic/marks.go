package intrinsic

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// Mark identifies a part of a resolved value that is derived from secrets. The derivation may pass through functions such as Fn::Base64,
// Fn::Split and Fn::Select.
type Mark struct {
	// Path is the position in the resolved value. Each element is an object key or a decimal list index.
	Path []string
	// Secrets are the sorted names of the secrets that the value derives from. A name is "Name" for a parameter, and "LogicalID.Attribute"
	// for an attribute (see NameOf).
	Secrets []string
	// Origin is the template expression that produced the value, with everything resolved except the references to secrets. With it, a
	// deploy can detect changes without comparing secret values. If neither Origin nor the secrets have changed, the value has not changed
	// either.
	Origin any
	// Waits is the sorted list of references that the value depends on and that can't be resolved yet.
	Waits []string
	// Past is true if the value is not secret now, but comes from an Fn::If whose other branch is secret. An earlier deploy may have selected
	// that branch, so the previously deployed value may have been secret. If Past is true, Path is the only other field that is set.
	Past bool
}

// marking returns a new tracker of the secrets that one evaluation reads, or nil if the scope has no secrets.
func (r *Resolver) marking() *marking {
	if r.scope.Secret == nil {
		return nil
	}
	m := &marking{origins: Origins{Secret: r.scope.Secret, Conditions: r.scope.Conditions, Resolve: r.Resolve}}
	if r.scope.Template != nil {
		m.origins.Mappings = r.scope.Template.Mappings
	}
	m.origins.imported = r.importedSecrets
	return m
}

// importedSecrets returns the secrets that a value reads from other stacks. It has to evaluate the value, because the imported names may
// be computed.
func (r *Resolver) importedSecrets(v any) (names []string) {
	if !mayImport(v) {
		// The value can't read another stack, so don't evaluate it. That matters because this method is called at every nesting level of an
		// expression, and each evaluation counts toward a limit on the total work.
		return nil
	}
	note := func(name string) bool {
		if Foreign(name) && r.scope.Secret(name) {
			names = append(names, name)
		}
		return false
	}
	_, _ = r.resolve(v, "", &marking{inside: true, origins: Origins{Secret: note}}) // the main evaluation reports any error
	return names
}

// mayImport reports whether an expression contains Fn::ImportValue or Fn::GetStackOutput, which read other stacks. Fn::FindInMap counts
// too, because a value in the Mappings section can contain one of those two.
func mayImport(v any) bool {
	for key := range jsonvalue.Keys(v) {
		if key == "Fn::ImportValue" || key == "Fn::GetStackOutput" || key == "Fn::FindInMap" {
			return true
		}
	}
	return false
}

// marking tracks which intrinsic functions have read a secret during an evaluation. Its recording methods do nothing on a nil receiver.
type marking struct {
	origins Origins
	marks   []Mark
	at      []string // the position in the resolved value
	inside  bool     // true while an intrinsic function is being evaluated
	read    bool     // true if the current intrinsic function has read a secret
}

// reads notes that the current intrinsic function has read the named parameter or attribute. If that is a secret, it sets m.read.
func (m *marking) reads(name string) {
	if m != nil && m.inside {
		m.read = m.read || m.origins.Secret(name)
	}
}

func (m *marking) key(k string) {
	if m != nil && !m.inside {
		m.at = append(m.at, k)
	}
}

func (m *marking) item(i int) {
	if m != nil && !m.inside {
		m.at = append(m.at, strconv.Itoa(i))
	}
}

func (m *marking) leave() {
	if m != nil && !m.inside {
		m.at = m.at[:len(m.at)-1]
	}
}

// refers reports whether a template value refers to a secret. It searches both branches of every Fn::If.
func (m *marking) refers(v any) bool {
	found := false
	template.WalkReferences(v, "", func(ref template.Reference) { found = found || m.origins.Secret(NameOf(ref)) })
	return found
}

// mark records that the part of the result that is being evaluated now derives from secrets. It returns the new record, which names those
// secrets.
func (m *marking) mark(expression any) Mark {
	mark := m.origins.Of(expression)
	for _, name := range mark.Secrets {
		if id, _, attribute := strings.Cut(name, "."); attribute && !Foreign(name) {
			// The secret is an attribute of a resource, so it may change if that resource is replaced. Resolve a Ref to the resource only
			// for its side effect: if a replacement is planned, the resource is added to mark.Waits, the list of unresolved references.
			m.origins.resolved(map[string]any{"Ref": id}, &mark.Waits)
		}
	}
	mark.Path = slices.Clone(m.at)
	mark.Waits = collections.SortUnique(mark.Waits)
	m.marks = append(m.marks, mark)
	return mark
}

// marked evaluates an intrinsic function. If the result derives from a secret, it records a Mark (a note of which part of the result is
// secret). For an Fn::If, it marks only the secret parts of the selected branch, and not the whole result.
func (e *evaluation) marked(expression any, name string, arg any, path string) any {
	m := e.marking
	switch {
	case m == nil || m.inside:
		return e.function(name, arg, path)
	case name == "Fn::If":
		before := len(m.marks)
		out := e.function(name, arg, path)
		if len(m.marks) == before && m.refers(arg) {
			m.marks = append(m.marks, Mark{Path: slices.Clone(m.at), Past: true})
		}
		return out
	}
	m.inside = true
	m.read = false
	out := e.function(name, arg, path)
	m.inside = false
	if m.read {
		// Mark.Origin (the expression with its non-secret parts resolved) must fit the size limits too. It can contain the whole Mappings
		// section, and it is later serialized to compute a digest. This check also reports any limit that was exceeded while Origin was being
		// resolved.
		if size := budget.Measure(m.mark(expression).Origin); !e.withinLimit(size, path) || !e.spend(size.Total(), path) {
			return failed{}
		}
	}
	return out
}
