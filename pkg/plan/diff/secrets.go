package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Mask is the placeholder for a secret value that must never be shown or stored.
const Mask = "***"

// dynamicReference is the prefix of a dynamic reference to a secret or a parameter. Such references are resolved only during the deploy.
const dynamicReference = "{{resolve:"

// secretPlace is the position of a property value that derives from a secret.
type secretPlace struct {
	path    []string
	changed bool // the secret has changed since the state was written
}

// anotherSecret is the placeholder for a changed value that comes from a secret attribute of a resource. The state stores such a value as
// "***". This placeholder is different from that, so the comparison finds a change without showing the secret.
const anotherSecret = Mask + " (another value)"

// secretNames returns scope.Secret if it is set. Otherwise it returns a function that matches the NoEcho parameters, or nil if there
// are none.
func secretNames(scope *intrinsic.Scope) func(name string) bool {
	if scope.Secret != nil {
		return scope.Secret
	}
	for _, p := range scope.Template.Parameters {
		if p.NoEcho {
			return func(name string) bool {
				p := scope.Template.Parameters[name]
				return p != nil && p.NoEcho
			}
		}
	}
	return nil
}

// maskSecrets records which positions in a resource's properties derive from secrets. It replaces each unchanged secret with its stored
// form, "***", which can then be compared like any other value.
func (d *differ) maskSecrets(id string, desired map[string]any, marks []intrinsic.Mark) map[string]any {
	for _, m := range marks {
		if !m.Past {
			d.result.Secrets[id] = append(d.result.Secrets[id], m)
			if d.in.Kept != nil && d.in.recorded(id) != nil {
				as, same := d.asRecorded(id, m, desired)
				desired = jsonvalue.ReplaceIn(desired, m.Path, as)
				if same {
					continue
				}
			}
		}
		changed := m.Past || d.in.Kept != nil || slices.ContainsFunc(m.Secrets, func(name string) bool { return d.in.ChangedParameters[name] })
		d.secrets[id] = append(d.secrets[id], secretPlace{path: segments(m.Path), changed: changed})
	}
	return desired
}

// asRecorded returns what to compare with the state for a property value that derives from a secret, and whether the secret is unchanged.
// For an unchanged secret, it returns the masked value from the state itself, so that the comparison finds no difference.
func (d *differ) asRecorded(id string, m intrinsic.Mark, desired map[string]any) (value any, same bool) {
	if recorded, same := d.in.Kept(id, m); same {
		return recorded, true
	}
	if len(m.Waits) > 0 {
		return intrinsic.Unknown{Refs: m.Waits}, false
	}
	value, _ = jsonvalue.At(desired, m.Path)
	fromAttribute := slices.ContainsFunc(m.Secrets, func(name string) bool { return strings.Contains(name, ".") })
	if fromAttribute && len(intrinsic.HasUnknown(value)) == 0 {
		return anotherSecret, false
	}
	return value, false
}

// segments splits the keys of a path at their dots, so that ["a.b", "c"] and ["a", "b", "c"] compare as equal.
func segments(path []string) []string {
	if len(path) == 0 {
		return nil
	}
	return strings.Split(dotted(path), ".")
}

// covers reports whether the secret's path equals the given path, or is an ancestor or a descendant of it.
func (s secretPlace) covers(path []string) bool {
	if len(s.path) == 0 {
		return true
	}
	at := segments(path)
	for i := range min(len(at), len(s.path)) {
		if at[i] != s.path[i] && !position(at[i]) && !position(s.path[i]) {
			return false
		}
	}
	return true
}

func position(segment string) bool {
	return segment == "*" || segment != "" && strings.Trim(segment, "0123456789") == ""
}

func (c *comparer) secret(path []string) bool {
	return slices.ContainsFunc(c.secrets, func(s secretPlace) bool { return s.covers(path) })
}

// masked reports whether a value in the state has a secret that is hidden as "***", and that secret has not changed since the last deploy.
func (c *comparer) masked(path []string, recorded any) bool {
	s, ok := recorded.(string)
	if !ok || !strings.Contains(s, Mask) {
		return false
	}
	found := false
	for _, place := range c.secrets {
		if place.covers(path) {
			if place.changed {
				return false
			}
			found = true
		}
	}
	return found
}

// matchesMask reports whether the desired value matches a string in the state. Each "***" (a hidden secret) in that string matches any
// text, so "pw=***" matches "pw=abc".
func (c *comparer) matchesMask(recorded, desired any) bool {
	pattern := recorded.(string)
	if pattern == Mask {
		_, unknown := desired.(intrinsic.Unknown)
		return !unknown
	}
	s, ok := jsonvalue.FormatScalar(desired)
	if !ok {
		return false
	}
	parts := strings.Split(pattern, Mask)
	if !strings.HasPrefix(s, parts[0]) {
		return false
	}
	s = s[len(parts[0]):]
	last := parts[len(parts)-1]
	for _, part := range parts[1 : len(parts)-1] {
		i := strings.Index(s, part)
		if i < 0 {
			return false
		}
		s = s[i+len(part):]
	}
	return strings.HasSuffix(s, last)
}

// resolvedBefore reports whether a string in the state could be the template's string with its {{resolve:ssm:…}} references filled in.
// cdkd, another tool that writes the same state format, stores the resolved value instead of the reference (docs/maintainers/state-format.md#secrets).
// The two strings then differ even if the SSM parameter is unchanged, so this difference alone must not replace a resource.
func resolvedBefore(recorded, desired any) bool {
	was, okWas := recorded.(string)
	is, okIs := desired.(string)
	if !okWas || !okIs || strings.Contains(was, dynamicReference) {
		return false
	}
	const ssm = dynamicReference + "ssm:"
	var pattern strings.Builder
	for {
		before, rest, found := strings.Cut(is, ssm)
		pattern.WriteString(before)
		if !found {
			break
		}
		_, after, closed := strings.Cut(rest, "}}")
		if !closed {
			return false
		}
		pattern.WriteString(Mask)
		is = after
	}
	c := &comparer{}
	return strings.Contains(pattern.String(), Mask) && c.matchesMask(pattern.String(), was)
}

// Redact prepares a value for display: an unknown value becomes "(known after deploy: …)", and a secret becomes "***". Dynamic references
// are left unchanged, because they don't contain the secret itself.
func Redact(v any, secret bool) any {
	if secret {
		if v == nil {
			return nil
		}
		return Mask
	}
	return jsonvalue.Map(v, func(leaf any) any {
		if unknown, ok := leaf.(intrinsic.Unknown); ok {
			return "(known after deploy: " + strings.Join(unknown.Refs, ", ") + ")"
		}
		return leaf
	})
}

// hasDynamicReference reports whether a value holds a dynamic reference anywhere.
func hasDynamicReference(v any) bool {
	return jsonvalue.Contains(v, dynamicReference)
}
