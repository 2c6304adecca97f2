package cloudcontrol

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// PatchOperation is one operation of an RFC 6902 JSON Patch.
type PatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// Patch returns the patch that leads from the properties that were sent last to the desired ones, nil when there
// is nothing to change. Both are coerced. live is the resource as it was last read (its recorded attributes); nil
// when that is not known.
//
// The patch works on whole top-level properties:
//
//   - One is set with "add", which replaces what stands.
//   - A property with a write-only part is not in the live model, and AWS takes what is not in the patched model for
//     removed: it is sent again along with any other change. When only such a part is removed there is nothing to say.
//   - Create-only and read-only properties are never sent.
//   - Inside of an object that holds read-only values (of a secret: the ARN that AWS chose) the members are set one
//     by one, because to replace the object would change those.
//   - A property is removed by setting and then removing it: a mere "remove" fails when the live model does not
//     have the property, as somebody has removed it by hand or the service does not return it.
func Patch(t *schema.Type, previous, desired, live map[string]any) []PatchOperation {
	if t == nil {
		t = &schema.Type{}
	}
	p := &patcher{t: t}
	p.object(nil, previous, desired, live)
	if !p.changed {
		return nil
	}
	return append(p.set, p.removed...)
}

type patcher struct {
	t            *schema.Type
	set, removed []PatchOperation
	// changed: something is sent that is not merely sent again.
	changed bool
}

func (p *patcher) object(path []string, previous, desired, live map[string]any) {
	for _, k := range slices.Sorted(maps.Keys(desired)) {
		at := append(path[:len(path):len(path)], k)
		if desired[k] == nil || isExactly(p.t.CreateOnly, at) || isExactly(p.t.ReadOnly, at) {
			continue
		}
		if was, is, there, ok := p.inner(at, previous[k], desired[k], live[k]); ok {
			p.object(at, was, is, there)
			continue
		}
		same := jsonvalue.Equal(previous[k], desired[k])
		if same && !p.resent(at) {
			continue
		}
		p.changed = p.changed || !same
		p.set = append(p.set, PatchOperation{Op: "add", Path: pointer(at), Value: desired[k]})
		if other := readBackAs[p.t.Name+pointer(at)]; other != "" && desired[other] == nil && previous[other] == nil {
			p.remove([]string{other}, desired[k])
		}
	}
	for _, k := range slices.Sorted(maps.Keys(previous)) {
		at := append(path[:len(path):len(path)], k)
		if previous[k] == nil || desired[k] != nil || isExactly(p.t.CreateOnly, at) || isExactly(p.t.ReadOnly, at) || p.unreadable(at, previous[k]) {
			continue
		}
		if was, is, there, ok := p.inner(at, previous[k], map[string]any{}, live[k]); ok {
			p.object(at, was, is, there)
			continue
		}
		p.changed = true
		p.remove(at, previous[k])
	}
}

// remove removes a property whether or not the live model has it. placeholder is any value of the property's type.
func (p *patcher) remove(at []string, placeholder any) {
	p.removed = append(p.removed, PatchOperation{Op: "add", Path: pointer(at), Value: placeholder}, PatchOperation{Op: "remove", Path: pointer(at)})
}

// resent reports whether an unchanged property is sent along with other changes, because the live model lacks it.
//
// The source of a restored database or a read replica is not sent. RDS's handler compares the patched model with the live one, and would
// take it for a new source, which it can't change (ImmutabilityHelper in aws-cloudformation-resource-providers-rds).
func (p *patcher) resent(at []string) bool {
	isDatabase := p.t.Name == "AWS::RDS::DBInstance"
	return reaches(p.t.WriteOnly, at) && !(isDatabase && isExactly(p.t.ConditionalCreateOnly, at))
}

// readBackAs maps a write-only property to the alternative that the live model has in its place. The handler accepts only one of the two.
var readBackAs = map[string]string{"AWS::CloudFormation::StackSet/TemplateURL": "TemplateBody"}

// inner returns the three versions of an object that must be patched member by member: one that is there and holds
// read-only values.
func (p *patcher) inner(at []string, previous, desired, live any) (was, is, there map[string]any, ok bool) {
	was, okWas := previous.(map[string]any)
	okWas = okWas || previous == nil
	is, okIs := desired.(map[string]any)
	there, okThere := live.(map[string]any)
	if !okWas || !okIs || !okThere {
		return nil, nil, nil, false
	}
	for _, pattern := range p.t.ReadOnly {
		if below, found := strings.CutPrefix(pattern, strings.Join(at, "/")+"/"); found && holds(there, strings.Split(below, "/")) {
			return was, is, there, true
		}
	}
	return nil, nil, nil, false
}

// unreadable reports whether nothing of a value is ever read back, so that it is not in the live model.
func (p *patcher) unreadable(at []string, v any) bool {
	if p.t.IsWriteOnly(at) {
		return true
	}
	if !reaches(p.t.WriteOnly, at) {
		return false
	}
	switch x := v.(type) {
	case map[string]any:
		for k, e := range x {
			if !p.unreadable(append(at[:len(at):len(at)], k), e) {
				return false
			}
		}
		return true
	case []any:
		return !slices.ContainsFunc(x, func(e any) bool { return !p.unreadable(append(slices.Clip(at), "*"), e) })
	}
	return false
}

// isExactly reports whether one of the patterns names the path itself.
func isExactly(patterns []string, path []string) bool {
	return slices.Contains(patterns, strings.Join(path, "/"))
}

// reaches reports whether one of the patterns names the path or something below it.
func reaches(patterns []string, path []string) bool {
	at := strings.Join(path, "/")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return pattern == at || strings.HasPrefix(pattern, at+"/") || strings.HasPrefix(at, pattern+"/")
	})
}

// holds reports whether an object has a value at a path; "*" and lists end the search.
func holds(v any, path []string) bool {
	field, _ := jsonvalue.Field(v, path...)
	return field != nil
}

// pointer writes a path as a JSON Pointer (RFC 6901).
func pointer(path []string) string {
	var b strings.Builder
	for _, k := range path {
		b.WriteByte('/')
		b.WriteString(texts.EscapePointer(k))
	}
	return b.String()
}

func encode(v any) (string, error) {
	text, err := format.Marshal(v)
	return string(text), err
}

func decode(s string) (map[string]any, error) {
	var out map[string]any
	err := format.Unmarshal([]byte(s), &out)
	return out, err
}
