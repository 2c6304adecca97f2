package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
)

// Mask stands for a value that is never shown or stored.
const Mask = "***"

// dynamicReference starts a reference to a secret or parameter that only the deploy resolves.
const dynamicReference = "{{resolve:"

// secretPlace is a place inside a resource's properties that derives from a secret.
type secretPlace struct {
	path    []string
	changed bool // it has another value than the one that the record was made with
}

// anotherSecret stands for what is made from a secret attribute and is not what was recorded.
const anotherSecret = Mask + " (another value)"

// secretNames are what the scope calls secret: the NoEcho parameters, unless it says more.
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

// conceal takes the marks of a resource's properties. What is as it was recorded stands as it is recorded, "***", and is a
// secret no more.
func (d *differ) conceal(id string, desired map[string]any, marks []intrinsic.Mark) map[string]any {
	for _, m := range marks {
		if !m.Past {
			d.result.Secrets[id] = append(d.result.Secrets[id], m)
			if d.in.Kept != nil && d.in.recorded(id) != nil {
				as, same := d.asRecorded(id, m, desired)
				if desired = jsonvalue.ReplaceIn(desired, m.Path, as); same {
					continue
				}
			}
		}
		changed := m.Past || d.in.Kept != nil || slices.ContainsFunc(m.Secrets, func(name string) bool { return d.in.ChangedParameters[name] })
		d.secrets[id] = append(d.secrets[id], secretPlace{path: segments(m.Path), changed: changed})
	}
	return desired
}

// asRecorded is what a place that derives from a secret is compared as, and whether it has not changed.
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

// segments cuts a path as places are compared: keys may hold dots.
func segments(path []string) []string {
	if len(path) == 0 {
		return nil
	}
	return strings.Split(dotted(path), ".")
}

// covers reports whether the place is at, below or above the path.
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

// masked reports whether a recorded value is a masked one, of a NoEcho parameter that has kept its value.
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

// matchesMask reports whether a value can be what was masked: the text around the masks is there, in order.
func (c *comparer) matchesMask(recorded, desired any) bool {
	pattern := recorded.(string)
	if pattern == Mask {
		_, unknown := desired.(intrinsic.Unknown)
		return !unknown
	}
	s, ok := scalar.Format(desired)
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

// resolvedBefore reports whether a recorded text may be what the desired one resolves to: cdkd records the
// value of a parameter that {{resolve:ssm:…}} names, not the expression (docs/state-format.md#secrets). Nothing has to
// have changed then, so it is no reason to replace a resource.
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

// Redact prepares a value for display: what is not known yet becomes text that names what it waits for, and
// a secret becomes "***". Dynamic references are expressions, not secrets, and stay.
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
