package sandbox

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// directAPI describes the ID and the attributes that a resource type has in its service's own API, where they differ from those in Cloud
// Control.
type directAPI struct {
	// id is a pattern for the physical ID, such as "{ResourceId}". The ID never changes after the resource is created.
	id string
	// of is the list of properties that identify the resource's parent. They distinguish resources with the same ID: for example, many APIs
	// can have a stage named "prod". If the list is empty, the ID is unique in the account and region.
	of []string
	// name is the property that the ID was made from, if an update can change it. The service then knows the resource by its new name.
	name string
	// attributes has the attributes that Cloud Control lacks or returns differently.
	attributes []rule
}

// parseDirectAPI parses a "direct" line of shapes.txt, such as "direct id = {ResourceId} of RestApiId". The argument is the text after
// "direct".
func (s *shape) parseDirectAPI(line string) error {
	path, template, ok := strings.Cut(line, " = ")
	if !ok {
		return fmt.Errorf("no template after direct %s", path)
	}
	if s.directAPI == nil {
		s.directAPI = &directAPI{}
	}
	if path == "name" {
		s.directAPI.name = template
		return nil
	}
	if path != "id" {
		s.directAPI.attributes = append(s.directAPI.attributes, rule{path: path, template: template})
		return nil
	}
	s.directAPI.id, _, _ = strings.Cut(template, " of ")
	if _, of, ok := strings.Cut(template, " of "); ok {
		s.directAPI.of = strings.Fields(of)
	}
	return nil
}

// fillDirect sets the ID and the attributes that a resource has in its service's own API (the direct API). The resource's properties must
// already be complete, because fillDirect generates no further values for them.
func (m *generator) fillDirect(row *resourceRow) {
	row.direct = row.identifier
	if m.shape == nil || m.shape.directAPI == nil {
		return
	}
	m.complete = true
	if m.shape.directAPI.id != "" {
		row.direct = m.expand(m.shape.directAPI.id)
	}
	m.physical = row.direct
	row.attributes = map[string]any{}
	for _, r := range m.shape.directAPI.attributes {
		row.attributes[r.path] = m.typed(r.path, m.expand(r.template))
	}
}

// joined returns the strings in the list property at path, joined with separator.
func (m *generator) joined(path, separator string) string {
	var texts []string
	visit(m.model, []string{path, "*"}, func(v any) {
		if s, ok := v.(string); ok {
			texts = append(texts, s)
		}
	})
	return strings.Join(texts, separator)
}

// identifierIn returns the identifier that the resource has on the given route: Cloud Control or the direct API.
func (r *resourceRow) identifierIn(via route) string {
	if via == routeDirect {
		return r.direct
	}
	return r.identifier
}

// query returns the SQL that selects resources by identifier, oldest first. The argument via says whose identifier it is: Cloud Control's,
// or that of the service's own API.
func query(via route, caller Caller, typeName, identifier string) (statement string, args []any) {
	column := "identifier"
	if via == routeDirect {
		column = "direct"
	}
	return `SELECT ` + resourceColumns + ` FROM resources WHERE type IN (?, ?) AND account = ? AND region = ? AND ` + column + ` = ? ORDER BY id`,
		[]any{typeName, otherTableType(typeName), caller.Account, caller.scopeOf(typeName), identifier}
}

// scanAll returns a callback that decodes one database row into a resource and appends it to *into. The query must select resourceColumns.
func scanAll(into *[]resourceRow) func(*sql.Rows) error {
	return func(rows *sql.Rows) error {
		r, err := scanResource(rows.Scan)
		*into = append(*into, r)
		return err
	}
}

// read looks up a resource by the identifier that it has in the API via (Cloud Control or the service's own API). It returns the resource
// and the properties that a read shows now. If there is no such resource, it returns a *Refusal with the code ResourceNotFoundException.
func (s *Sandbox) read(ctx context.Context, via route, caller Caller, typeName, identifier string, known map[string]any) (resourceRow, map[string]any, error) {
	statement, args := query(via, caller, typeName, identifier)
	reader, err := s.db.reader(ctx, statement)
	if err != nil {
		return resourceRow{}, nil, err
	}
	rows, err := reader.QueryContext(ctx, args...)
	if err != nil {
		return resourceRow{}, nil, fmt.Errorf("reading from the sandbox: %w", err)
	}
	var found []resourceRow
	if err := eachRow(rows, scanAll(&found)); err != nil {
		return resourceRow{}, nil, fmt.Errorf("reading from the sandbox: %w", err)
	}
	now := s.now()
	found = slices.DeleteFunc(found, func(r resourceRow) bool {
		if via == routeDirect && r.createdAt > millis(now) {
			return false // A service describes a resource that it is still creating.
		}
		_, there := r.visible(now)
		return !there || s.notYetVisible(r, now)
	})
	r, ok := disambiguate(s.shapes[typeName], found, []map[string]any{known})
	if !ok {
		return resourceRow{}, nil, apiError(codeNotFound, "Resource of type '%s' with identifier '%s' was not found.", typeName, identifier)
	}
	r = r.describedAs(typeName)
	model, there := r.visible(now)
	if !there {
		model = r.model
	}
	return r, model, nil
}

// disambiguate chooses among resources with the same ID. It returns the first whose parent matches the known properties.
func disambiguate(s *shape, found []resourceRow, known []map[string]any) (resourceRow, bool) {
	for _, r := range found {
		if s == nil || s.directAPI == nil || s.directAPI.belongs(r.model, known) {
			return r, true
		}
	}
	return resourceRow{}, false
}

// belongs reports whether a stored resource has the parent that a request refers to, for example whether a stage belongs to the right API.
// `model` has the resource's properties, and `known` has the request's. It also returns true if either of them specifies no parent.
func (o *directAPI) belongs(model map[string]any, known []map[string]any) bool {
	if len(o.of) == 0 {
		return true
	}
	var want []string
	var names []any
	for _, properties := range known {
		want = append(want, o.owners(properties)...)
		if name, isText := properties[o.name].(string); isText {
			names = append(names, name)
		}
	}
	if len(names) > 0 && !slices.Contains(names, model[o.name]) && !hasPlaceholder(names) {
		return false
	}
	owners := o.owners(model)
	return len(want) == 0 || len(owners) == 0 || slices.ContainsFunc(owners, func(v string) bool { return slices.Contains(want, v) })
}

// hidesParent reports whether a placeholder stands for the parent of a resource. s may be nil.
func (s *shape) hidesParent(known map[string]any) bool {
	return s != nil && s.directAPI != nil && hasPlaceholder(strings.Join(s.directAPI.owners(known), " "))
}

// hasPlaceholder reports whether a value has "***" or a dynamic reference in place of a secret.
func hasPlaceholder(v any) bool {
	return jsonvalue.Contains(v, "***") || jsonvalue.Contains(v, "{{resolve:")
}

// owners returns the values of the properties that identify a resource's parent, such as the RestApiId of a stage. Each value is prefixed
// with its property's name.
func (o *directAPI) owners(model map[string]any) []string {
	var out []string
	for _, path := range o.of {
		visit(model, []string{path}, func(v any) {
			if list, ok := v.([]any); ok {
				for _, item := range list {
					out = append(out, path+" "+encode(item))
				}
				return
			}
			out = append(out, path+" "+encode(v))
		})
	}
	return out
}

// settableOf returns only those of a resource's properties that a template may set.
func settableOf(t *schema.Type, model map[string]any) map[string]any {
	m := withoutReadOnly(t, model)
	maps.DeleteFunc(m, func(name string, _ any) bool { return len(t.Properties) > 0 && !settable(t, []string{name}) })
	return m
}

// attributesOf returns a resource's Fn::GetAtt attributes for the direct API. An object attribute is returned whole instead of field by
// field.
func attributesOf(t *schema.Type, model, attributes map[string]any) map[string]any {
	out := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(t.Attributes)) {
		head, _, nested := strings.Cut(name, ".")
		if _, whole := t.Attributes[head]; nested && whole {
			continue
		}
		if v, ok := get(model, strings.ReplaceAll(name, ".", "/")); ok {
			out[name] = v
		}
	}
	maps.Copy(out, attributes)
	return out
}
