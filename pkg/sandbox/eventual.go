package sandbox

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/eventual"
)

// announce keeps what services are to hear of a resource that was created (eventual.Made) or changed (eventual.Granted): of itself, and of
// what it is attached to.
func (o *operation) announce(row *resourceRow, event eventual.Event, at time.Time) error {
	if !o.s.eventual {
		return nil
	}
	if err := o.announceOf(eventual.News{Type: o.typeName, Name: nameOf(row), Event: event}, at); err != nil {
		return err
	}
	for _, g := range eventual.GrantsOf(o.typeName) {
		for _, name := range textsAt(row.model, g.At) {
			if err := o.announceOf(eventual.News{Type: g.Of, Name: eventual.NameOf(name), Event: eventual.Granted}, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// announceDeletion keeps which name is not free yet.
func (o *operation) announceDeletion(row resourceRow, at time.Time) error {
	if !o.s.eventual {
		return nil
	}
	for _, r := range eventual.For(row.typeName) {
		if r.Of != row.typeName || !slices.Contains(r.After, eventual.Deleted) {
			continue
		}
		for _, path := range r.At {
			if err := o.announceOf(eventual.News{Type: r.Of, Name: getString(row.model, path), Event: eventual.Deleted}, at); err != nil {
				return err
			}
		}
	}
	return nil
}

func (o *operation) announceOf(n eventual.News, at time.Time) error {
	if n.Name == "" || !eventual.Matters(n.Type, n.Event) {
		return nil
	}
	if err := o.tx.exec(`DELETE FROM news WHERE at < ?`, millis(o.now.Add(-eventual.Horizon))); err != nil {
		return err
	}
	return o.tx.exec(`INSERT OR REPLACE INTO news (account, region, type, name, event, at) VALUES (?, ?, ?, ?, ?, ?)`,
		o.caller.Account, o.caller.scopeOf(n.Type), n.Type, n.Name, n.Event, millis(at))
}

// unheard is the refusal of a model that refers to something its service has not heard of yet. What the resource referred to before is
// not looked at again.
func (o *operation) unheard(model, previous map[string]any) (f failure, refused bool, err error) {
	if !o.s.eventual {
		return f, false, nil
	}
	for _, r := range eventual.For(o.typeName) {
		before, err := o.mentioned(r, previous)
		if err != nil {
			return f, false, err
		}
		names, err := o.mentioned(r, model)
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
				told, err := o.tx.row(`SELECT at FROM news WHERE account = ? AND region = ? AND type = ? AND name = ? AND event = ?`,
					[]any{o.caller.Account, o.caller.scopeOf(n.Type), n.Type, n.Name, n.Event}, &at)
				if err != nil {
					return f, false, err
				}
				if told && o.s.lagging(r.Lag.Draw(o.s.seed, r.Service(), n), at, o.now) {
					return refusalBy(r, n, model), true, nil
				}
			}
		}
	}
	return f, false, nil
}

// mentioned are the names in a model that a rule is about.
func (o *operation) mentioned(r eventual.Rule, model map[string]any) ([]string, error) {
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

// lagging reports whether something that happened at a time has not got around yet.
func (s *Sandbox) lagging(lag time.Duration, at int64, now time.Time) bool {
	return lag > 0 && now.Before(time.UnixMilli(at).Add(time.Duration(float64(lag)/s.waits)))
}

// unseen reports whether reads and lists don't show a resource yet.
func (s *Sandbox) unseen(r resourceRow, now time.Time) bool {
	if !s.eventual {
		return false
	}
	lag := eventual.SeenAfter(r.typeName).Draw(s.seed, "reads", eventual.News{Type: r.typeName, Name: r.identifier, Event: eventual.Made})
	return s.lagging(lag, r.born, now)
}

// refusalBy is the refusal of a rule as a handler reports it: with the code of the handler, and the service's words.
func refusalBy(r eventual.Rule, n eventual.News, model map[string]any) failure {
	code := failureInvalidRequest
	switch {
	case strings.HasPrefix(r.Code, "AccessDenied"):
		code = failureAccessDenied
	case strings.HasSuffix(r.Code, "NotFound") || r.Code == "NoSuchEntity":
		code = failureNotFound
	}
	message := r.Says(n, func(member string) string {
		var found string
		visitTexts(model, func(name, text string) {
			if name == member && found == "" {
				found = text
			}
		})
		return found
	})
	return failure{code, fmt.Sprintf("%s (Service: %s, Status Code: %d)", message, r.Service(), r.Status)}
}

// nameOf is how others refer to a resource.
func nameOf(r *resourceRow) string { return eventual.NameOf(r.identifier) }

// textsAt are all texts at or below a path, through lists and through documents that are texts themselves.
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

// visitTexts calls f for every text in a model, with the name of the member that holds it.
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
