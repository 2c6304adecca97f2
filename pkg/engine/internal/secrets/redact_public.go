package secrets

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// A secret can be an ordinary word, such as the user name "postgres". It is not redacted inside text that the state has anyway. Releases up
// to 0.6.0 did redact it there, so this file also repairs what they have stored.

// PublicTexts returns the texts that a resource's entry has in clear text: its physical ID, the parts of that ID, and its properties.
// properties must be in the form that is stored, with placeholders for their secrets.
func PublicTexts(physicalID string, properties map[string]any) []string {
	parts := strings.FieldsFunc(physicalID, func(r rune) bool { return strings.ContainsRune(":/|", r) })
	return slices.Concat([]string{physicalID}, parts, jsonvalue.Texts(properties))
}

// placeholder matches what a redaction has put in the place of a secret.
var placeholder = lazy.Regexp(`\{\{resolve:[^}]*\}\}|` + regexp.QuoteMeta(secret.Mask))

// CorruptedAttributes returns the attributes of an entry in which a placeholder may have replaced public text. Only a read can tell.
func CorruptedAttributes(r *state.Resource) (names []string) {
	if resourcetype.IsCustom(r.ResourceType) || resourcetype.IsStack(r.ResourceType) {
		return nil // A handler can't be read, and a nested stack repairs its own outputs.
	}
	for name, value := range r.Attributes {
		if r.Properties[name] == nil && jsonvalue.Any(value, func(leaf any) bool { return mayBeCorrupted(leaf, r) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// mayBeCorrupted reports whether a placeholder follows the start of a public text or precedes its end, or is in a host name or an ARN.
// That spares the read of an attribute that really has a secret, such as a connection string.
func mayBeCorrupted(leaf any, r *state.Resource) bool {
	text, _ := leaf.(string)
	if !strings.Contains(text, "{{resolve:") && !strings.Contains(text, secret.Mask) {
		return false
	}
	around := placeholder().Split(text, -1)
	public := PublicTexts(r.PhysicalID, r.Properties)
	for i := 1; i < len(around); i++ {
		before := around[i-1]
		after := around[i]
		continues := func(p string) bool {
			for n := 2; n < len(p); n++ {
				if strings.HasSuffix(before, p[:n]) || strings.HasPrefix(after, p[len(p)-n:]) {
					return true
				}
			}
			return false
		}
		if strings.HasPrefix(text, "arn:") || strings.HasPrefix(after, ".") || slices.ContainsFunc(public, continues) {
			return true
		}
	}
	return false
}

// Repair has the corrected values of a resource's entry. They have no secrets.
type Repair struct {
	PhysicalID string         `json:"physicalId"`
	Attributes map[string]any `json:"attributes,omitempty"`
	Observed   map[string]any `json:"observed,omitempty"`
}

// RepairOf compares an entry with what a read has returned, which need not be redacted. It takes from the read only public text at the
// position of a placeholder. So it resolves no reference, and it is safe although a secret may have changed since.
func RepairOf(r *state.Resource, live provider.Snapshot) Repair {
	public := PublicTexts(r.PhysicalID, r.Properties)
	corrected := func(stored, read map[string]any) map[string]any {
		out := map[string]any{}
		for name, value := range stored {
			sent := r.Properties[name]
			if secret.HasReference(sent) || HasMask(sent) {
				continue // It was redacted by its position.
			}
			fixed := value
			jsonvalue.Walk(value, nil, func(path []string, leaf any) {
				was, _ := leaf.(string)
				now, _ := jsonvalue.At(read[name], path)
				if is, _ := now.(string); restored(was, is, public) != was {
					fixed = jsonvalue.Replace(fixed, path, restored(was, is, public))
					out[name] = fixed
				}
			})
		}
		return out
	}
	return Repair{PhysicalID: r.PhysicalID, Attributes: corrected(r.Attributes, live.Attributes), Observed: corrected(r.ObservedProperties, live.Properties)}
}

// restored returns a stored text without the placeholders at which the live text has public text. The rest of the two must be equal.
func restored(stored, live string, public []string) string {
	marks := placeholder().FindAllString(stored, -1)
	if len(marks) == 0 || stored == secret.Mask {
		return stored
	}
	around := placeholder().Split(stored, -1)
	pattern, err := regexp.Compile(`(?s)^` + strings.Join(collections.Map(around, regexp.QuoteMeta), `(.{4,}?)`) + `$`)
	if err != nil {
		return stored
	}
	at := pattern.FindStringSubmatchIndex(live)
	if at == nil {
		return stored
	}
	var out strings.Builder
	out.WriteString(around[0])
	for i, mark := range marks {
		from := at[2*i+2]
		to := at[2*i+3]
		if texts.Covers(public, live, from, to) {
			mark = live[from:to]
		}
		out.WriteString(mark + around[i+1])
	}
	return out.String()
}

// Apply returns the corrected copy of an entry. It returns nil if the entry is nil, or is that of another resource.
func (fix Repair) Apply(r *state.Resource) *state.Resource {
	if r == nil || r.PhysicalID != fix.PhysicalID {
		return nil
	}
	repaired := *r
	repaired.Attributes = collections.Merge(r.Attributes, fix.Attributes)
	if len(fix.Observed) > 0 {
		repaired.ObservedProperties = collections.Merge(r.ObservedProperties, fix.Observed)
	}
	return &repaired
}
