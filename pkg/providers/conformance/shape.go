package conformance

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// shapesFile records the format of the IDs and attributes that the SDK providers return, by test case and emulator. Slipway's simulated AWS
// (the sandbox) must return IDs and attributes in the same format.
const shapesFile = "shapes.json"

// shape is the format of a new resource's physical ID, Ref value and attributes. Placeholders replace everything that varies between test
// runs. That includes the test run's names, property values ({QueueName}), dependencies ({Key}, {Key.Arn}) and values that the service
// generates ({uuid}, {hex}, {random}, {time}, {ip}). In Ref and the attributes, {id} stands for the physical ID.
type shape struct {
	ID         string         `json:"id"`
	Ref        any            `json:"ref"`
	Attributes map[string]any `json:"attributes"`
}

// shapes has the recorded formats of IDs and attributes, by case and emulator.
type shapes map[string]map[string]shape

func readShapes() (shapes, error) {
	raw, err := os.ReadFile(shapesFile)
	if err != nil {
		return nil, err
	}
	var out shapes
	return out, json.Unmarshal(raw, &out)
}

// write saves the shapes to a file, one per line.
func (s shapes) write() error {
	var out strings.Builder
	out.WriteString("{\n")
	for i, name := range slices.Sorted(maps.Keys(s)) {
		if i > 0 {
			out.WriteString(",\n")
		}
		fmt.Fprintf(&out, "%q: {\n", name)
		for i, emulator := range slices.Sorted(maps.Keys(s[name])) {
			if i > 0 {
				out.WriteString(",\n")
			}
			fmt.Fprintf(&out, "  %q: %s", emulator, text(s[name][emulator]))
		}
		out.WriteString("}")
	}
	out.WriteString("\n}\n")
	return os.WriteFile(shapesFile, []byte(out.String()), 0o644)
}

// shapeOf creates the case's resource and deletes it again. It returns the format of the resource's ID and attributes.
func (l *life) shapeOf(endpoint string) (shape, error) {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return shape{}, err
	}
	ref, ok := intrinsic.Ref(
		&intrinsic.Scope{Schema: schema.Lookup, Pseudo: intrinsic.Pseudo{AccountID: l.account, Region: l.region, Partition: "aws"}},
		intrinsic.Resource{Type: l.c.Type, PhysicalID: r.id, Attributes: r.attributes, Properties: l.c.Properties},
	)
	if !ok {
		return shape{}, fmt.Errorf("%s has no Ref", r.id)
	}
	words := l.words(endpoint)
	s := shape{ID: words.text(r.id), Attributes: map[string]any{}}
	words = append(words, word{r.id, "{id}"})
	words.sort()
	s.Ref = words.value(ref)
	for name, v := range r.attributes {
		if v != nil {
			s.Attributes[name] = words.value(v)
		}
	}
	return s, l.remove(r)
}

// word pairs a string that differs between test runs, such as the stack's name, with the placeholder that replaces it, such as "{stack}".
type word struct{ text, placeholder string }

type words []word

// words returns the strings that are known to differ between test runs, such as the account and the stack's name, each with its
// placeholder.
func (l *life) words(endpoint string) words {
	stack := "Conf" + l.seed
	out := words{
		{endpoint, "{endpoint}"}, {l.account, "{account}"}, {l.region, "{region}"}, {stack, "{stack}"}, {strings.ToLower(stack), "{lower:stack}"}, {l.seed, "{seed}"},
	}
	for id, need := range l.needs {
		for name, v := range need.attributes {
			if s, ok := v.(string); ok && s != need.id {
				out = append(out, word{s, "{" + id + "." + name + "}"})
			}
		}
		out = append(out, word{need.id, "{" + id + "}"})
	}
	for name, v := range l.c.Properties {
		if s, ok := v.(string); ok {
			out = append(out, word{s, "{" + name + "}"})
		}
	}
	out.sort()
	return out
}

// sort puts the longest strings first, and orders equal strings by their placeholder. It drops strings of fewer than five bytes, which
// could match by chance.
func (w *words) sort() {
	*w = slices.DeleteFunc(*w, func(e word) bool { return len(e.text) < 5 })
	slices.SortStableFunc(*w, func(a, b word) int {
		return cmp.Or(cmp.Compare(len(b.text), len(a.text)), strings.Compare(a.text, b.text), strings.Compare(a.placeholder, b.placeholder))
	})
}

// generatedPatterns match the values that services generate. They are applied in order.
var generatedPatterns = []struct {
	pattern     *regexp.Regexp
	placeholder string
}{
	{regexp.MustCompile(`^[a-z0-9]{6,10}$`), "{random}"}, // the ID of an API or one of its child resources
	{regexp.MustCompile(`\b(AKIA|da2-)[A-Za-z0-9-]{8,}|^[A-Za-z0-9+/_-]{40,}$`), "{key}"},
	{regexp.MustCompile(`\b_[A-Za-z0-9]{9,}\b`), "_{random}"}, // the suffix of a user pool ID
	{regexp.MustCompile(`\|[a-z0-9]{6,}$`), "|{random}"},      // the ID of a child resource, in Cloud Control's format
	{regexp.MustCompile(`\w+\.cloudfront\.net$`), "{random}.cloudfront.net"},
	{regexp.MustCompile(`(-\d{1,3}){4}\b`), "-{ip}"},                       // an IP address in a host name
	{regexp.MustCompile(`-Resource-[a-z0-9]{8}\.`), "-Resource-{random}."}, // part of a load balancer's host name
	{regexp.MustCompile(`\w+\.use1\.cache`), "{random}.use1.cache"},
	{regexp.MustCompile(`/apikeys/[0-9a-f]{6}$`), "/apikeys/{random}"},
	{regexp.MustCompile(`localhost:\d+`), "localhost"},
	{regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}`), "{uuid}"},
	{regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[0-9.Z:+-]*`), "{time}"},
	{regexp.MustCompile(`\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b`), "{ip}"},
	{regexp.MustCompile(`\b[0-9a-f]{8,}\b`), "{hex}"},
	{regexp.MustCompile(`^[A-Z0-9]{13,22}$`), "{random}"},                 // the ID of a distribution or a hosted zone
	{regexp.MustCompile(`/[a-z0-9]{16}\b`), "/{random}"},                  // the ID of a load balancer or a related resource
	{regexp.MustCompile(`\b[a-z0-9]{12}\.`), "{random}."},                 // part of a database's host name
	{regexp.MustCompile(`\bA(ROA|NPA)[A-Z0-9]{12,}\b`), "{random}"},       // the ID of a role or a managed policy
	{regexp.MustCompile(`-[A-Za-z0-9]{6}$`), "-{random}"},                 // the suffix of a secret's ARN
	{regexp.MustCompile(`\b[a-z0-9]{20,}\b`), "{random}"},                 // the generated part of a URL
	{regexp.MustCompile(`\b[A-Za-z0-9]{26}$`), "{random}"},                // the ID of a user pool client, which may have no digit
	{regexp.MustCompile(`\bus-east-1[a-f]\b|\x00.\x00[a-f]\b`), "{zone}"}, // the Availability Zone assigned to a subnet
	{regexp.MustCompile(`\buse1-az[1-6]\b`), "{zone id}"},
	{regexp.MustCompile(`\b[A-Za-z]*[0-9][A-Za-z0-9]{5,}\b|\b[A-Za-z0-9]{5,}[0-9][A-Za-z0-9]*\b`), "{random}"},
}

// text replaces the varying parts of a string with placeholders.
func (w words) text(s string) string {
	// Replace each match with a temporary marker first, and insert the placeholders only at the end. Otherwise a later pattern could match
	// the text of a placeholder.
	var found []string
	keep := func(placeholder string) string {
		found = append(found, placeholder)
		return fmt.Sprintf("\x00%c\x00", 'A'+len(found)-1)
	}
	for _, e := range w {
		for strings.Contains(s, e.text) {
			s = strings.Replace(s, e.text, keep(e.placeholder), 1)
		}
	}
	for _, m := range generatedPatterns {
		s = m.pattern.ReplaceAllStringFunc(s, func(string) string { return keep(m.placeholder) })
	}
	for i, placeholder := range found {
		s = strings.Replace(s, fmt.Sprintf("\x00%c\x00", 'A'+i), placeholder, 1)
	}
	return s
}

// value calls w.text on every string in v, and replaces every number with a placeholder.
func (w words) value(v any) any {
	return jsonvalue.Map(v, func(leaf any) any {
		switch leaf := leaf.(type) {
		case string:
			return w.text(leaf)
		case bool, nil:
			return leaf
		}
		return "{number}"
	})
}

// differences describes the parts of a resource's ID and attributes whose format matches none of the recorded formats. Matching the format
// from one emulator is enough, because each emulator gets some formats wrong.
func (s shape) differences(recorded map[string]shape) []string {
	var out []string
	differ := func(what string, of func(shape) any) {
		var answers []string
		for _, emulator := range slices.Sorted(maps.Keys(recorded)) {
			answer := text(of(recorded[emulator]))
			if answer == text(of(s)) {
				return
			}
			answers = append(answers, emulator+": "+answer)
		}
		out = append(out, fmt.Sprintf("%s is %s, recorded is %s", what, text(of(s)), strings.Join(answers, ", ")))
	}
	differ("the physical id", func(s shape) any { return s.ID })
	differ("Ref", func(s shape) any { return s.Ref })
	names := maps.Clone(s.Attributes)
	for _, r := range recorded {
		maps.Copy(names, r.Attributes)
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		differ("the attribute "+name, func(s shape) any { return s.Attributes[name] })
	}
	return out
}
