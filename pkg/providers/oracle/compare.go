package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Stack holds the resources and outputs that one deploy, by Slipway or by CloudFormation, has produced.
type Stack struct {
	Resources map[string]Resource
	Outputs   map[string]string
	// Order lists the logical IDs in dependency order. Before two stacks are compared, each generated name is replaced with a placeholder
	// that is based on the resource's logical ID. If several resources have the same generated name, the logical ID that comes first in
	// Order is used.
	Order []string
	// Given is the text of the template. Names that appear in this text are not treated as generated names.
	Given string
}

// Resource is one resource as its service describes it.
type Resource struct {
	Type string
	// ID is the physical ID that the provider uses to read the resource. Ref is the value of the Ref intrinsic.
	ID, Ref    string
	Properties map[string]any
	Attributes map[string]any
}

// Difference is a value that differs between the two deploys.
type Difference struct {
	Stage     string `json:"stage"`
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	What      string `json:"what"`
	Ours      string `json:"ours"`
	Theirs    string `json:"theirs"`
}

// Compare returns the number of values compared, and the differences. It first replaces generated names and IDs with placeholders that are
// based on logical IDs.
func Compare(stage string, ours, theirs Stack) (values int, out []Difference) {
	a := ours.normalized()
	b := theirs.normalized()
	for _, id := range collections.UnionKeys(a.Resources, b.Resources) {
		x := a.Resources[id]
		y := b.Resources[id]
		typeName := cmp.Or(x.Type, y.Type)
		differ := func(what string, ours, theirs any) {
			values++
			if sdk.Same(typeName, strings.TrimPrefix(what, "property "), ours, theirs) || text(ours) == text(theirs) {
				return
			}
			out = append(out, Difference{Stage: stage, LogicalID: id, Type: typeName, What: what, Ours: text(ours), Theirs: text(theirs)})
		}
		differ("Ref", x.Ref, y.Ref)
		for _, name := range collections.UnionKeys(x.Properties, y.Properties) {
			differ("property "+name, x.Properties[name], y.Properties[name])
		}
		for _, name := range collections.UnionKeys(x.Attributes, y.Attributes) {
			differ("attribute "+name, x.Attributes[name], y.Attributes[name])
		}
	}
	for _, name := range collections.UnionKeys(a.Outputs, b.Outputs) {
		values++
		if a.Outputs[name] != b.Outputs[name] {
			out = append(out, Difference{Stage: stage, What: "output " + name, Ours: a.Outputs[name], Theirs: b.Outputs[name]})
		}
	}
	return values, out
}

func text(v any) string {
	if v == nil {
		return "–"
	}
	text, err := format.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(text)
}

// Atoms maps each name or ID that a deploy generated to a placeholder, so that the results of two deploys can be compared.
type Atoms map[string]string

var (
	// generatedID matches IDs that services generate, such as "vpc-0123abcd", "AROA…" or a UUID.
	generatedID = regexp.MustCompile(`^([a-z]+(-[a-z]+)*-[0-9a-f]{8,}|[A-Z0-9]{16,}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[a-z0-9]{10})$`)
	// emulatorURL matches the emulator's address, which has several spellings.
	emulatorURL = regexp.MustCompile(`https?://(localhost|127\.0\.0\.1)(:\d+)?/`)
	// host matches the generated host name of an endpoint.
	host = regexp.MustCompile(`https://[a-z0-9]{10,32}\.(lambda-url|execute-api)\.`)
	// digest matches the hash of a zip archive. The hash differs between Slipway and CloudFormation, because each builds its own archive,
	// and archives contain timestamps.
	digest = regexp.MustCompile(`^[A-Za-z0-9+/]{43}=$`)
	// random matches any value of 32 hex digits, which is the form of Slipway's tokens. It also matches the random parts of the host names,
	// IDs and ARNs of load balancers, databases, distributions, Auto Scaling groups and scaling policies.
	random = regexp.MustCompile(`\b[a-z0-9]{8,14}(\.us-east-1\.(?:docdb|elb|rds)\.|\.cloudfront\.net)|\b[0-9A-F]{20}$|[0-9a-f-]{36}(:autoScalingGroupName|:resource/)|^[0-9a-f]{32}$`)
	// secretSuffix matches the random end of a secret's ARN, after the secret's name has become a placeholder.
	secretSuffix = regexp.MustCompile(`(:secret:<\w+>)-[A-Za-z0-9]{6}\b`)
	timestamp    = regexp.MustCompile(`\b20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|\+\d\d:?\d\d)?`)
)

// Add records the generated names and IDs of a resource. It skips values that appear in the template, whose text is the `given` argument.
func (a Atoms) Add(logicalID string, r Resource, given string) {
	put := func(value, token string) {
		if len(value) >= 5 && a[value] == "" && !strings.Contains(given, `"`+value+`"`) {
			a[value] = "<" + token + ">"
		}
	}
	if rule, ok := provider.NameRuleOf(r.Type); ok {
		name, _ := r.Properties[rule.Property].(string)
		put(name, logicalID)
	}
	put(last(r.ID), logicalID)
	put(last(r.Ref), logicalID)
	for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
		list, ok := r.Attributes[name].([]any)
		if !ok {
			list = []any{r.Attributes[name]}
		}
		for _, v := range list {
			if s, ok := v.(string); ok && (generatedID.MatchString(last(s)) || name == "RootResourceId") {
				put(last(s), logicalID+"."+name)
			}
		}
	}
}

// last is the last part of an ARN, a URL or a path.
func last(id string) string { return id[strings.LastIndexAny(id, ":/|")+1:] }

// Plain replaces generated values with their placeholders.
func (a Atoms) Plain(v any) any {
	var pairs []string
	for _, value := range a.longestFirst() {
		pairs = append(pairs, value, a[value])
	}
	once := strings.NewReplacer(pairs...)
	return mapped(v, func(s string) string { return once.Replace(s) })
}

// Own replaces placeholders with the values that this deploy generated. It is the inverse of Plain.
func (a Atoms) Own(v any) any {
	var pairs []string
	for _, value := range a.longestFirst() {
		pairs = append(pairs, a[value], value)
	}
	once := strings.NewReplacer(pairs...)
	return mapped(v, func(s string) string { return once.Replace(s) })
}

func (a Atoms) longestFirst() []string {
	return slices.SortedFunc(maps.Keys(a), func(x, y string) int { return cmp.Or(cmp.Compare(len(y), len(x)), cmp.Compare(x, y)) })
}

func mapped(v any, f func(string) string) any {
	return jsonvalue.Map(v, func(leaf any) any {
		if text, ok := leaf.(string); ok {
			return f(text)
		}
		return leaf
	})
}

// atoms maps each name or ID that was generated for the stack's resources to its placeholder.
func (s Stack) atoms() Atoms {
	a := Atoms{}
	for _, id := range slices.Concat(s.Order, slices.Sorted(maps.Keys(s.Resources))) {
		a.Add(id, s.Resources[id], s.Given)
	}
	return a
}

// normalized returns the stack with placeholders instead of generated values.
func (s Stack) normalized() Stack {
	a := s.atoms()
	clean := func(v any) any {
		return mapped(a.Plain(v), func(s string) string {
			s = host.ReplaceAllString(emulatorURL.ReplaceAllString(s, "https://<emulator>/"), "https://<id>.$1.")
			s = secretSuffix.ReplaceAllString(random.ReplaceAllString(s, "<id>$1$2"), "$1")
			return digest.ReplaceAllString(timestamp.ReplaceAllString(s, "<time>"), "<digest>")
		})
	}
	out := Stack{Resources: map[string]Resource{}, Outputs: map[string]string{}}
	for id, r := range s.Resources {
		plain := Resource{Type: r.Type, ID: clean(r.ID).(string), Ref: clean(r.Ref).(string)}
		plain.Properties, _ = clean(r.Properties).(map[string]any)
		plain.Attributes, _ = clean(r.Attributes).(map[string]any)
		out.Resources[id] = plain
	}
	for name, value := range s.Outputs {
		out.Outputs[name] = clean(value).(string)
	}
	return out
}
