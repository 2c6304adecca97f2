package sandbox

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/sandbox/eventual"
)

// recordWrite records the time of a create (eventual.Made) or an update (eventual.Granted), to simulate eventual consistency. Some
// resources grant permissions to others, as a policy does to its roles. recordWrite then also records a permission change for each of those
// others.
func (o *operation) recordWrite(row *resourceRow, event eventual.Event, at time.Time) error {
	if !o.s.eventual {
		return nil
	}
	if err := o.storeWrite(eventual.News{Type: o.typeName, Name: nameOf(row), Event: event}, at); err != nil {
		return err
	}
	for _, g := range eventual.GrantsOf(o.typeName) {
		for _, name := range textsAt(row.model, g.At) {
			if err := o.storeWrite(eventual.News{Type: g.Of, Name: eventual.NameOf(name), Event: eventual.Granted}, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// recordDeletion records when a resource was deleted, to simulate eventual consistency. For some resource types, the name can't be reused
// for a while after that time.
func (o *operation) recordDeletion(row resourceRow, at time.Time) error {
	if !o.s.eventual {
		return nil
	}
	for _, r := range eventual.For(row.typeName) {
		if r.Of != row.typeName || !slices.Contains(r.After, eventual.Deleted) {
			continue
		}
		for _, path := range r.At {
			if err := o.storeWrite(eventual.News{Type: r.Of, Name: getString(row.model, path), Event: eventual.Deleted}, at); err != nil {
				return err
			}
		}
	}
	return nil
}

func (o *operation) storeWrite(n eventual.News, at time.Time) error {
	if n.Name == "" || !eventual.Matters(n.Type, n.Event) {
		return nil
	}
	if err := o.tx.exec(`DELETE FROM news WHERE at < ?`, millis(o.now.Add(-eventual.Horizon))); err != nil {
		return err
	}
	return o.tx.exec(`INSERT OR REPLACE INTO news (account, region, type, name, event, at) VALUES (?, ?, ?, ?, ?, ?)`,
		o.caller.Account, o.caller.scopeOf(n.Type), n.Type, n.Name, n.Event, millis(at))
}

// consistencyFailure simulates eventual consistency. It returns a failure if the resource's properties (model) refer to something that was
// written too recently to have propagated. It ignores the references that the previous properties already had.
func (o *operation) consistencyFailure(model, previous map[string]any) (f failure, refused bool, err error) {
	if !o.s.eventual {
		return f, false, nil
	}
	for _, r := range eventual.For(o.typeName) {
		before, err := o.referencedNames(r, previous)
		if err != nil {
			return f, false, err
		}
		names, err := o.referencedNames(r, model)
		if err != nil {
			return f, false, err
		}
		for _, name := range names {
			if slices.Contains(before, name) {
				continue
			}
			for _, event := range r.After {
				n := eventual.News{Type: r.Of, Name: name, Event: event}
				var at int64
				written, err := o.tx.row(`SELECT at FROM news WHERE account = ? AND region = ? AND type = ? AND name = ? AND event = ?`,
					[]any{o.caller.Account, o.caller.scopeOf(n.Type), n.Type, n.Name, n.Event}, &at)
				if err != nil {
					return f, false, err
				}
				if written && o.s.lagging(r.Lag.Draw(o.s.seed, r.Service(), n), at, o.now) {
					return ruleFailure(r, n, model), true, nil
				}
			}
		}
	}
	return f, false, nil
}

// referencedNames returns the names of the resources that a resource's properties (model) refer to. It considers only the references that
// r, an eventual consistency rule, applies to.
func (o *operation) referencedNames(r eventual.Rule, model map[string]any) ([]string, error) {
	var names []string
	for _, path := range r.At {
		if path == "*" {
			for _, ref := range o.s.relations.references(o.t, model) {
				names = append(names, eventual.NameOf(ref.value))
			}
			continue
		}
		for _, text := range textsAt(model, path) {
			names = append(names, eventual.NameOf(text))
		}
	}
	if !r.Behind {
		return names, nil
	}
	var roles []string
	for _, name := range names {
		function, found, err := find(o.tx, o.caller, "AWS::Lambda::Function", name)
		if err != nil {
			return nil, err
		}
		if found {
			roles = append(roles, eventual.NameOf(getString(function.model, "Role")))
		}
	}
	return roles, nil
}

// lagging reports whether a write at the given time is still propagating.
func (s *Sandbox) lagging(lag time.Duration, at int64, now time.Time) bool {
	return lag > 0 && now.Before(time.UnixMilli(at).Add(time.Duration(float64(lag)/s.waits)))
}

// notYetVisible reports whether a resource is still too new to appear in reads and lists.
func (s *Sandbox) notYetVisible(r resourceRow, now time.Time) bool {
	if !s.eventual {
		return false
	}
	lag := eventual.SeenAfter(r.typeName).Draw(s.seed, "reads", eventual.News{Type: r.typeName, Name: r.identifier, Event: eventual.Made})
	return s.lagging(lag, r.createdAt, now)
}

// ruleFailure returns the error that an eventual consistency rule prescribes. It has the form that a Cloud Control handler reports: a
// handler error code and the service's message.
func ruleFailure(r eventual.Rule, n eventual.News, model map[string]any) failure {
	code := failureInvalidRequest
	switch {
	case strings.HasPrefix(r.Code, "AccessDenied"):
		code = failureAccessDenied
	case strings.HasSuffix(r.Code, "NotFound") || r.Code == "NoSuchEntity":
		code = failureNotFound
	}
	message := r.Says(n, func(field string) string {
		var found string
		visitTexts(model, func(name, text string) {
			if name == field && found == "" {
				found = text
			}
		})
		return found
	})
	return failure{code, fmt.Sprintf("%s (Service: %s, Status Code: %d)", message, r.Service(), r.Status)}
}

// nameOf returns the name by which other resources refer to r.
func nameOf(r *resourceRow) string { return eventual.NameOf(r.identifier) }

// textsAt returns all strings at or below a path. It descends into lists and into strings that contain JSON.
func textsAt(model map[string]any, path string) []string {
	var out []string
	var descend func(v any, path []string)
	descend = func(v any, path []string) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				descend(item, path)
			}
		case map[string]any:
			if len(path) > 0 {
				descend(v[path[0]], path[1:])
				return
			}
			for _, name := range slices.Sorted(maps.Keys(v)) {
				descend(v[name], nil)
			}
		case string:
			if len(path) == 0 {
				out = append(out, v)
			} else if document, err := decodeObject(v); err == nil {
				descend(document, path)
			}
		}
	}
	descend(model, strings.Split(path, "/"))
	return out
}

// visitTexts calls f with the key and value of every string field in a model and its nested objects.
func visitTexts(model map[string]any, f func(name, text string)) {
	for _, name := range slices.Sorted(maps.Keys(model)) {
		switch v := model[name].(type) {
		case string:
			f(name, v)
		case map[string]any:
			visitTexts(v, f)
		}
	}
}
