package sandbox

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed shapes.txt
var shapesTable string

// rule is a line of shapes.txt that says how to generate one identifier or attribute, such as "RestApiId = {alnum10}".
type rule struct {
	path     string
	template string
	// condition is the path of the property that decides whether the rule applies. If it is empty, the rule always applies.
	condition string
	// value is what the property named by condition must equal for the rule to apply. If value is empty, that property only has to be set,
	// and to be neither false nor an empty list.
	value string
	// unless is true if the rule applies when its condition does not hold, instead of when it holds.
	unless bool
}

// claim is a property whose value must be unique, although it is not the resource's identifier. An example is the name of a resource that
// has a random ID.
type claim struct {
	path   string
	global bool
}

// shape describes the formats of the identifiers and attributes of one resource type. It is parsed from the type's block in shapes.txt.
type shape struct {
	rules  []rule
	claims []claim
	// directAPI describes the resource's IDs and attributes as its own AWS service (such as EC2) returns them. It is nil if Cloud Control
	// returns the same ones.
	directAPI *directAPI
}

// find returns the rule that generates the identifier or attribute at path.
func (s *shape) find(path string) (rule, bool) {
	if s == nil {
		return rule{}, false
	}
	for _, r := range s.rules {
		if r.path == path {
			return r, true
		}
	}
	return rule{}, false
}

// parseShapes parses shapes.txt, which gives the formats of the IDs and attributes of each resource type. The comment at the top of that
// file describes its syntax.
func parseShapes(table string) (map[string]*shape, error) {
	out := map[string]*shape{}
	var current *shape
	for n, line := range strings.Split(table, "\n") {
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
		case !strings.HasPrefix(line, " "):
			if out[line] != nil {
				return nil, fmt.Errorf("shape table, line %d: %s twice", n+1, line)
			}
			current = &shape{}
			out[line] = current
		case current == nil:
			return nil, fmt.Errorf("shape table, line %d: a rule before any type", n+1)
		default:
			line = strings.TrimSpace(line)
			if rest, ok := strings.CutPrefix(line, "name global "); ok {
				current.claims = append(current.claims, claim{rest, true})
				continue
			}
			if rest, ok := strings.CutPrefix(line, "name "); ok {
				current.claims = append(current.claims, claim{rest, false})
				continue
			}
			if rest, ok := strings.CutPrefix(line, "direct "); ok {
				if err := current.parseDirectAPI(rest); err != nil {
					return nil, fmt.Errorf("shape table, line %d: %w", n+1, err)
				}
				continue
			}
			path, rest, ok := strings.Cut(line, " = ")
			if !ok {
				return nil, fmt.Errorf("shape table, line %d: no template", n+1)
			}
			r := rule{path: path, template: rest}
			if template, condition, ok := strings.Cut(rest, " unless "); ok {
				r.template = template
				r.condition = condition
				r.unless = true
			} else if template, condition, ok := strings.Cut(rest, " if "); ok {
				r.template = template
				r.condition, r.value, _ = strings.Cut(condition, " is ")
			}
			current.rules = append(current.rules, r)
		}
	}
	return out, nil
}

// applies reports whether a resource with the given properties meets the condition of this line of shapes.txt. A line without a condition
// always applies.
func (r rule) applies(model map[string]any) bool {
	if r.condition == "" {
		return true
	}
	v, given := get(model, r.condition)
	if b, ok := v.(bool); ok {
		given = b
	}
	if l, ok := v.([]any); ok {
		given = len(l) > 0
	}
	if r.value != "" {
		given = getString(model, r.condition) == r.value
	}
	return given != r.unless
}

// generator generates the values that AWS would choose for one resource.
type generator struct {
	caller Caller
	t      *schema.Type
	shape  *shape
	model  map[string]any
	now    time.Time
	rng    *rand.Rand
	// label is the name that the client passed to Client.Create, or "". It becomes part of the ID for types whose ID the client chooses.
	label string
	// sequence returns 1, 2, 3 and so on for successive calls with the same key. It numbers things such as revisions and versions.
	sequence func(key string) (int, error)
	// complete is true once all of the resource's properties and attributes have their final values. Nothing is generated after that.
	complete bool
	// physical is the resource's physical ID. It is set only after all other values have been generated.
	physical string

	filled []string // filled lists the property paths at which the generator has written a value.
	busy   map[string]bool
	err    error
}

// fill adds the values that AWS would generate to the model. It first applies the type's rules from shapes.txt. It then generates the
// identifiers and attributes that are still missing. It returns the paths that it wrote.
func (m *generator) fill() ([]string, error) {
	m.busy = map[string]bool{}
	if m.shape != nil {
		for _, r := range m.shape.rules {
			m.resolve(r.path)
		}
	}
	for _, path := range m.t.PrimaryIdentifier {
		if _, ok := get(m.model, path); !ok {
			m.write(path, m.fallback(path))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.t.Attributes)) {
		path := strings.ReplaceAll(name, ".", "/")
		if _, ok := get(m.model, path); ok || strings.Contains(path, "*") {
			continue
		}
		if m.withheld(path) || m.hasConditionalParts(path) {
			continue
		}
		m.write(path, m.fallback(path))
	}
	return m.filled, m.err
}

// withheld reports whether the attribute at path must not be generated. shapes.txt can set a condition for an attribute, or for an object
// that contains it. The attribute is withheld if this resource does not meet that condition.
func (m *generator) withheld(path string) bool {
	for {
		if r, ok := m.shape.find(path); ok && !r.applies(m.model) {
			return true
		}
		i := strings.LastIndexByte(path, '/')
		if i < 0 {
			return false
		}
		path = path[:i]
	}
}

// hasConditionalParts reports whether the attribute at path is an object with a field that exists only under a condition ("if …" in
// shapes.txt). The sandbox does not make up values for all fields of such an object. It generates only those that shapes.txt lists.
func (m *generator) hasConditionalParts(path string) bool {
	if m.shape == nil {
		return false
	}
	return slices.ContainsFunc(m.shape.rules, func(r rule) bool { return r.condition != "" && strings.HasPrefix(r.path, path+"/") })
}

func (m *generator) write(path string, value any) {
	if value == nil {
		return
	}
	if set(m.model, path, value) {
		m.filled = append(m.filled, path)
	}
}

// resolve generates the ID or attribute at path in the format that shapes.txt gives for it. It does nothing if the resource already has a
// value there.
func (m *generator) resolve(path string) {
	if _, ok := get(m.model, path); ok || m.busy[path] {
		return
	}
	r, ok := m.shape.find(path)
	if !ok || !r.applies(m.model) {
		return
	}
	m.busy[path] = true
	m.write(path, m.typed(path, m.expand(r.template)))
}

// typed converts a generated value from text to the JSON type, such as a number or a list, that the resource schema requires at path.
func (m *generator) typed(path, text string) any {
	kind := schema.KindString
	if p := m.t.At(strings.Split(path, "/")); p != nil {
		kind = p.Kind
	}
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		list := []any{}
		for _, item := range strings.Split(text[1:len(text)-1], ",") {
			if item != "" {
				list = append(list, item)
			}
		}
		return list
	}
	switch kind {
	case schema.KindInteger, schema.KindNumber:
		return json.Number(text)
	case schema.KindBoolean:
		return text == "true"
	case schema.KindList:
		return []any{text}
	}
	return text
}

// expand replaces the placeholders in a template from shapes.txt, such as {region} or {alnum10}.
func (m *generator) expand(template string) string {
	var b strings.Builder
	for {
		open := strings.IndexByte(template, '{')
		if open < 0 {
			break
		}
		end := strings.IndexByte(template[open:], '}')
		if end < 0 {
			break
		}
		b.WriteString(template[:open])
		name := template[open+1 : open+end]
		template = template[open+end+1:]
		if name == "" { // "{}" is not a placeholder, but a literal empty JSON object
			b.WriteString("{}")
			continue
		}
		b.WriteString(m.placeholder(name))
	}
	b.WriteString(template)
	return b.String()
}

func (m *generator) placeholder(name string) string {
	alternatives := strings.Split(name, "|")
	for i, a := range alternatives {
		if fn, argument, ok := strings.Cut(a, ":"); ok {
			return m.function(fn, argument)
		}
		if v, ok := m.builtin(a); ok {
			return v
		}
		if v := m.value(a, i == len(alternatives)-1); v != "" {
			return v
		}
	}
	return ""
}

// value returns the resource's property or attribute at path. If it is missing, value generates it in the format that shapes.txt gives. If
// shapes.txt gives none and must is true, value makes up a generic one.
func (m *generator) value(path string, must bool) string {
	if !m.complete {
		m.resolve(path)
	}
	if v := getString(m.model, path); v != "" {
		return v
	}
	if _, given := get(m.model, path); given || !must || m.complete {
		return ""
	}
	m.write(path, m.fallback(path))
	return getString(m.model, path)
}

// function evaluates a placeholder of the form {fn:argument}, such as {lower:Name}.
func (m *generator) function(fn, argument string) string {
	switch fn {
	case "lower":
		return strings.ToLower(m.value(argument, true))
	case "slug": // Image Builder allows capitals and spaces in a name, but not in an ARN.
		return strings.ToLower(strings.ReplaceAll(m.value(argument, true), " ", "-"))
	case "last":
		return afterLast(m.value(argument, true), "/:")
	case "after":
		marker, path, _ := strings.Cut(argument, ":")
		v := m.value(path, true)
		if _, rest, ok := strings.Cut(v, marker); ok {
			return rest
		}
		return afterLast(v, ":")
	case "dashed":
		v, ok := m.builtin(argument)
		if !ok {
			v = m.value(argument, true)
		}
		return strings.ReplaceAll(v, ".", "-")
	case "record": // {record:X} is the ID of a Route 53 record set. Property X distinguishes record sets that have the same name.
		if m.value(argument, false) != "" && !slices.Contains(m.filled, argument) {
			return m.expand("{Name}|{HostedZoneId}|{Type}|{" + argument + "}")
		}
		return m.expand("{HostedZoneId}|{Name}|{Type}")
	case "part0", "part1", "part2": // {part0:X} is the first of the parts of property X that are separated by "|", and so on
		return append(strings.Split(m.value(argument, false), "|"), "", "")[fn[len("part")]-'0']
	case "nohttps":
		return strings.TrimPrefix(m.value(argument, true), "https://")
	case "fifo":
		if getString(m.model, argument) == "true" {
			return ".fifo"
		}
		return ""
	case "iampath":
		if v := m.value(argument, false); v != "" {
			return v
		}
		return "/"
	case "fn": // {fn:X} is the name of the Lambda function that property X refers to by name, ARN or partial ARN
		return functionName(m.value(argument, true))
	case "qualifier":
		if v := m.value(argument, false); v != "" {
			return ":" + v
		}
		return ""
	case "bus": // the ARN of an EventBridge rule omits the bus name if the rule is on the default bus
		v := afterLast(m.value(argument, false), "/")
		if v == "" || v == "default" {
			return ""
		}
		return v + "/"
	case "schedulegroup":
		if v := m.value(argument, false); v != "" {
			return v
		}
		return "default"
	case "statemachine": // {statemachine:X} is the ARN of the state machine whose versions are listed in property X of an alias
		var arn string
		visit(m.model, []string{argument, "*", "StateMachineVersionArn"}, func(v any) {
			if s, ok := v.(string); ok && arn == "" {
				arn = s
			}
		})
		if i := strings.LastIndexByte(arn, ':'); i > 0 {
			return arn[:i]
		}
		return m.expand("arn:{partition}:states:{region}:{account}:stateMachine:{mixed12}")
	case "slash": // {slash:X} is the value of property X with a "/" in front, unless it already has one
		return "/" + strings.TrimPrefix(m.value(argument, true), "/")
	case "first":
		first, _, _ := strings.Cut(m.joined(argument, "\n"), "\n")
		return first
	case "joined":
		return m.joined(argument, ",")
	case "port": // {port:X} is the port in property X, or -1 (all ports) if X is not set
		if v := m.value(argument, false); v != "" {
			return v
		}
		return "-1"
	case "sequence":
		n, err := m.sequence(m.caller.Account + " " + m.caller.Region + " " + m.t.Name + " " + m.value(argument, true))
		if err != nil {
			m.err = err
		}
		return fmt.Sprint(n)
	}
	m.err = fmt.Errorf("shape of %s: no function %q", m.t.Name, fn)
	return ""
}

// builtin returns the value of a placeholder in shapes.txt that does not depend on the resource's properties, such as {region} or
// {account}. It returns false for any other placeholder.
func (m *generator) builtin(name string) (string, bool) {
	part := partition.Of(m.caller.Region)
	switch name {
	case "partition":
		return part.Name, true
	case "dns":
		return part.URLSuffix, true
	case "region":
		return m.caller.Region, true
	case "account":
		return m.caller.Account, true
	case "label":
		if m.label == "" {
			return strings.ToLower(word(m.t.Name)), true
		}
		return m.label, true
	case "nothing":
		return "", true
	case "id":
		return m.physical, m.complete
	case "uuid":
		return fmt.Sprintf("%s-%s-4%s-%s%s-%s", m.random(hexDigits, 8), m.random(hexDigits, 4), m.random(hexDigits, 3),
			m.random("89ab", 1), m.random(hexDigits, 3), m.random(hexDigits, 12)), true
	case "ip":
		return fmt.Sprintf("%d.%d.%d.%d", []int{3, 18, 34, 44, 52, 54}[m.rng.IntN(6)], m.rng.IntN(256), m.rng.IntN(256), 1+m.rng.IntN(254)), true
	case "privateip":
		return fmt.Sprintf("10.0.%d.%d", m.rng.IntN(256), 4+m.rng.IntN(251)), true
	case "now":
		return m.now.UTC().Format("2006-01-02T15:04:05.000Z"), true
	case "streamtime":
		return m.now.UTC().Format("2006-01-02T15:04:05.000"), true
	case "epoch":
		return fmt.Sprint(m.now.Unix()), true
	case "lbkind":
		return map[string]string{"network": "net", "gateway": "gwy"}[getString(m.model, "Type")] + map[bool]string{true: "app"}[getString(m.model, "Type") == "" || getString(m.model, "Type") == "application"], true
	case "gatewaykind":
		if getString(m.model, "VpnGatewayId") != "" {
			return "VGW", true
		}
		return "IGW", true
	case "dbport":
		if strings.Contains(getString(m.model, "Engine"), "postgres") {
			return "5432", true
		}
		return "3306", true
	case "redshiftport":
		return "5439", true
	case "wafscope":
		if getString(m.model, "Scope") == "CLOUDFRONT" {
			return "global", true
		}
		return "regional", true
	case "wafregion":
		if getString(m.model, "Scope") == "CLOUDFRONT" {
			return "us-east-1", true
		}
		return m.caller.Region, true
	}
	for _, set := range []struct{ prefix, alphabet string }{
		{"hex", hexDigits}, {"alnum", lowerDigits}, {"letters", lowerDigits[:26]}, {"upper", upperDigits}, {"digits", digits[1:]}, {"mixed", mixedDigits},
	} {
		count, ok := strings.CutPrefix(name, set.prefix)
		if !ok {
			continue
		}
		var n int
		if _, err := fmt.Sscanf(count, "%d", &n); err == nil && fmt.Sprint(n) == count {
			return m.random(set.alphabet, n), true
		}
	}
	return "", false
}

const (
	digits      = "0123456789"
	hexDigits   = digits + "abcdef"
	lowerDigits = "abcdefghijklmnopqrstuvwxyz" + digits
	upperDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZ" + digits
	mixedDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" + digits
)

func (m *generator) random(alphabet string, n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = alphabet[m.rng.IntN(len(alphabet))]
	}
	return string(b)
}

func afterLast(s, separators string) string {
	return s[strings.LastIndexAny(s, separators)+1:]
}

// functionName extracts the bare name of a Lambda function. s may be a name, a partial ARN or a full ARN, with or without a qualifier.
func functionName(s string) string {
	if _, rest, ok := strings.Cut(s, ":function:"); ok {
		s = rest
	}
	name, _, _ := strings.Cut(s, ":")
	return name
}
