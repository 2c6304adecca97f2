package diff

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file finds the settings that guard access to an existing resource, and that an update or a replacement turns off.

// lostGuard returns the gain of a resource that loses the guard at a path. on names the part or the other resource that was guarded.
func lostGuard(allows, path, on string) remainder {
	e := entryOf(Broadening{Allows: allows, On: on})
	e.setting = strings.ReplaceAll(path, ".*", "")
	e.property = topLevel(path)
	return remainder{entry: e, parts: []part{{permission: e.permission}}}
}

// lostGuards returns the guards that a resource had, and is not known to keep. A part that is added or removed loses none.
// desired includes the removed settings that keep their values.
func lostGuards(c Change, had, desired map[string]any) (lost []remainder) {
	if c.Action == ActionCreate {
		return nil
	}

	reported := map[[2]string]bool{}
	for _, g := range resourcetype.GuardsOf(c.Type) {
		before := guardedParts(g, had)
		after := guardedParts(g, desired)
		for _, name := range slices.Sorted(maps.Keys(before)) {
			if after[name] == nil || guardState(g, before[name]) == guardOff || guardState(g, after[name]) == guardOn {
				continue
			}
			changed := changedPaths(c, g, before[name], after[name])
			known := slices.ContainsFunc(changed, func(path string) bool { return reported[[2]string{path, name}] })
			if len(changed) == 0 || known || hasAny(settingAt(after[name], g.Moot.Path), g.Moot.Values) {
				continue
			}
			reported[[2]string{changed[0], name}] = true
			lost = append(lost, lostGuard(g.Allows, changed[0], name))
		}
	}
	return lost
}

// changedPaths returns the whole paths of a guard's settings that may get another value.
func changedPaths(c Change, g resourcetype.Guard, before, after any) (changed []string) {
	for _, path := range g.Paths {
		whole := strings.TrimPrefix(g.Each+"."+path, ".")
		now := guardValues(g, after, path)

		// Equal texts may stand for different values, if they are masks or if one is absent from a property that is new.
		losesDefault := g.OnByDefault && guardState(g, before) == guardOn
		differs := losesDefault || !slices.Equal(guardValues(g, before, path), now)
		newSecret := slices.Contains(now, Mask) && changesSecret(c)
		if differs || newSecret {
			changed = append(changed, whole)
		}
	}
	return changed
}

// guardedParts returns the parts of a resource that may have a guard, by their names. The resource itself has the name "".
func guardedParts(g resourcetype.Guard, properties map[string]any) map[string]any {
	parts := map[string]any{"": properties}
	if g.Each == "" {
		return parts
	}
	for key := range strings.SplitSeq(g.Each, ".") {
		inner := map[string]any{}
		for name, v := range parts {
			fields, _ := v.(map[string]any)
			if key != "*" {
				inner[name] = fields[key]
				continue
			}
			for field, value := range fields {
				inner[strings.TrimSpace(name+" "+field)] = value
			}
			for _, item := range jsonvalue.Objects(v) {
				inner[readable(item[g.Key])] = item
			}
		}
		parts = inner
	}
	return parts
}

// These are the states of a guard.
const (
	guardOff = iota
	guardUnknown
	guardOn
)

func guardState(g resourcetype.Guard, part any) int {
	if _, set := jsonvalue.Field(part, topLevel(g.Paths[0])); g.OnByDefault && !set {
		return guardOn
	}
	var values []string
	for _, path := range g.Paths {
		values = append(values, guardValues(g, part, path)...)
	}

	// The ID of a new web ACL or key group is not known yet, but it is there.
	anyValueCounts := g.On == nil && g.Off == nil
	isSet := slices.ContainsFunc(values, func(v string) bool { return v != "" && v != notKnown })
	switch {
	case hasAny(values, g.On), anyValueCounts && isSet:
		return guardOn
	case hasAny(values, g.Off):
		return guardOff
	case !isLiteral(strings.Join(values, " ")):
		return guardUnknown
	case g.Off != nil:
		return guardOn
	}
	return guardOff
}

// guardValues is like settingAt, but gives an absent setting the guard's default if its parent exists.
func guardValues(g resourcetype.Guard, part any, path string) []string {
	values := settingAt(part, path)
	keys := strings.Split(path, ".")
	if parent, _ := jsonvalue.Field(part, keys[:len(keys)-1]...); parent != nil && slices.Equal(values, []string{""}) {
		return []string{g.Default}
	}
	return values
}

func hasAny(values, wanted []string) bool {
	return slices.ContainsFunc(values, func(v string) bool {
		return slices.ContainsFunc(wanted, func(w string) bool { return strings.EqualFold(v, w) })
	})
}

// isLiteral reports whether a text from settingAt is the value that AWS gets.
func isLiteral(text string) bool {
	return isKnown(text) && !strings.Contains(text, Mask) && !strings.Contains(text, notKnown)
}

// settingAt returns the values at a dot-separated path as texts, and at least one. An absent value is "", and an object gives its keys.
// A value within an object that is unknown or secret is notKnown.
func settingAt(v any, path string) (texts []string) {
	key, rest, _ := strings.Cut(path, ".")
	fields, isObject := v.(map[string]any)
	_, unknown := v.(intrinsic.Unknown)
	switch {
	case path == "" && isObject:
		texts = slices.Sorted(maps.Keys(fields))
	case path == "":
		texts = []string{readable(v)}
	case key == "*":
		for _, item := range jsonvalue.Items(v) {
			texts = append(texts, settingAt(item, rest)...)
		}
	case isObject:
		texts = settingAt(fields[key], rest)
	case unknown || v == Mask:
		texts = []string{notKnown}
	}

	if len(texts) == 0 {
		return []string{""}
	}
	return texts
}
