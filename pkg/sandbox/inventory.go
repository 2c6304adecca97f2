package sandbox

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"strings"
)

// Resource is one existing resource. Region is GlobalRegion for global services. Identifier and Properties are as returned by the API
// that created the resource, without write-only properties.
type Resource struct {
	Account    string         `json:"account"`
	Region     string         `json:"region"`
	Type       string         `json:"type"`
	Identifier string         `json:"identifier"`
	Properties map[string]any `json:"properties"`

	// primary is the identifier that Cloud Control returns for the resource.
	primary string
	// model has the properties that Cloud Control returns.
	model map[string]any
	// notYetVisible is true while the resource is too new to appear in list calls, which simulates eventual consistency.
	notYetVisible bool
}

// Filter selects resources. An empty field matches everything.
type Filter struct {
	Account    string
	Region     string
	Type       string
	Identifier string
}

// List returns the live resources that match the filter, sorted by account, region, type and identifier.
func (s *Sandbox) List(ctx context.Context, f Filter) ([]Resource, error) {
	where := []string{"1"}
	args := []any{}
	for _, c := range []struct{ condition, value string }{
		{"account = ?", f.Account}, {"region = ?", f.Region}, {"type = ?", f.Type},
		{"CASE route WHEN 'sdk' THEN direct ELSE identifier END = ?", f.Identifier},
	} {
		if c.value != "" {
			where = append(where, c.condition)
			args = append(args, c.value)
		}
	}
	rows, err := s.db.read.QueryContext(ctx, `SELECT `+resourceColumns+` FROM resources WHERE `+strings.Join(where, " AND ")+` ORDER BY account, region, type, identifier`, args...)
	if err != nil {
		return nil, fmt.Errorf("listing the sandbox: %w", err)
	}
	out := []Resource{}
	now := s.now()
	err = eachRow(rows, func(rows *sql.Rows) error {
		r, err := scanResource(rows.Scan)
		if err != nil {
			return err
		}
		if model, ok := r.visible(now); ok {
			if t, ok := s.types(r.typeName); ok {
				model = public(t, model)
			}
			own := model
			if r.route == routeDirect && len(r.attributes) > 0 {
				own = maps.Clone(model)
				maps.Copy(own, r.attributes)
			}
			out = append(out, Resource{r.account, r.region, r.typeName, r.identifierIn(r.route), own, r.identifier, model, s.notYetVisible(r, now)})
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the sandbox: %w", err)
	}
	return out, nil
}

// Show returns one existing resource, or a *Refusal with the code ResourceNotFoundException.
func (s *Sandbox) Show(ctx context.Context, caller Caller, typeName, identifier string) (Resource, error) {
	found, err := s.List(ctx, Filter{caller.Account, caller.scopeOf(typeName), typeName, identifier})
	if err != nil {
		return Resource{}, err
	}
	if len(found) == 0 {
		return Resource{}, apiError(codeNotFound, "Resource of type '%s' with identifier '%s' was not found.", typeName, identifier)
	}
	return found[0], nil
}
