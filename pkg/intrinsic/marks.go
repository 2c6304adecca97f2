package intrinsic

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Mark identifies a part of a resolved value that is derived from secrets. The derivation may pass through functions such as Fn::Base64,
// Fn::Split and Fn::Select.
type Mark struct {
	// Path is the position in the resolved value. Each element is an object key or a decimal list index.
	Path []string
	// Secrets are the sorted names of the secrets that the value derives from, in the format of NameOf.
	Secrets []string
	// Origin is the expression with everything but the secrets resolved. The value is unchanged if Origin and the secrets are
	// unchanged.
	Origin any
	// Waits is the sorted list of references that the value depends on and that can't be resolved yet.
	Waits []string
	// Past is true if the value is not secret now, but an unselected branch of an Fn::If is secret. The previously deployed value may
	// therefore have been secret. If Past is true, the fields that describe the secret are empty.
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
		return nil // avoid evaluating: this method runs at every level of an expression, and each evaluation counts against the work limit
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

// mayImport reports whether an expression has a function that can read another stack. Fn::FindInMap counts too, because a value in the
// Mappings section can contain such a function.
func mayImport(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, mayImport)
	case map[string]any:
		for key, x := range v {
			if key == "Fn::ImportValue" || key == "Fn::GetStackOutput" || key == "Fn::FindInMap" || mayImport(x) {
				return true
			}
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

// reads records that the named reference is being evaluated.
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

// refers reports whether a value refers to a secret in any of its branches.
func (m *marking) refers(v any) bool {
	found := false
	template.WalkReferences(v, "", func(ref template.Reference) { found = found || m.origins.Secret(NameOf(ref)) })
	return found
}

// mark records and returns the Mark of the expression at the current position.
func (m *marking) mark(expression any) Mark {
	mark := m.origins.Of(expression)
	for _, name := range mark.Secrets {
		if id, _, attribute := strings.Cut(name, "."); attribute && !Foreign(name) {
			// The secret is a resource's attribute, so replacing that resource may change it. Resolve a Ref to the resource, so that a pending
			// replacement is added to mark.Waits.
			m.origins.resolved(map[string]any{"Ref": id}, &mark.Waits)
		}
	}
	mark.Path = slices.Clone(m.at)
	mark.Waits = collections.SortUnique(mark.Waits)
	m.marks = append(m.marks, mark)
	return mark
}

// marked evaluates a function, and marks the result if it derives from a secret. Fn::If is treated as its selected branch.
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
		// Check the size of Mark.Origin against the limits. It can contain the whole Mappings section, and it is serialized to compute its digest.
		// This check also reports any limit that was exceeded while Origin was being resolved.
		if size := budget.Measure(m.mark(expression).Origin); !e.withinLimit(size, path) || !e.spend(size.Total(), path) {
			return failed{}
		}
	}
	return out
}
