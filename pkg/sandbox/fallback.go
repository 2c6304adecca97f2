package sandbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// fallback makes up a value for a property that has no rule in shapes.txt, the table of AWS's ID and attribute formats. The value is based
// on the property's name, data type and constraints. A text whose format is a guess carries the mark of package madeup, unless the
// constraints leave no room for it.
func (m *generator) fallback(path string) any {
	p := m.t.At(strings.Split(path, "/"))
	if p == nil {
		p = &schema.Property{Kind: schema.KindString}
	}
	if text := m.fromInput(path); text != "" {
		return m.typed(path, text)
	}
	if m.numbered(path) {
		return m.typed(path, m.nextVersion())
	}
	return m.generateValue(path, p, 0)
}

// fromInput takes the value for a path from a top-level property whose name ends in "Input". For example, Name comes from
// ConnectionInput.Name, DatabaseName from DatabaseInput.Name, and IdentifierPartitionInputValues from PartitionInput.Values.
func (m *generator) fromInput(path string) string {
	for _, k := range slices.Sorted(maps.Keys(m.model)) {
		object, ok := m.model[k].(map[string]any)
		kind, input := strings.CutSuffix(k, "Input")
		if !ok || !input {
			continue
		}
		for _, field := range []string{path, strings.TrimPrefix(path, kind), strings.TrimPrefix(path, "Identifier"+k)} {
			switch v := object[field].(type) {
			case string:
				return v
			case []any:
				texts := make([]string, len(v))
				for i, e := range v {
					texts[i] = fmt.Sprint(e)
				}
				return strings.Join(texts, ",")
			}
		}
	}
	return ""
}

// numbered reports whether the property at path should get a sequential version number. That is the case for the read-only version property
// of a resource type such as AWS::Lambda::Version.
func (m *generator) numbered(path string) bool {
	kind := word(m.t.Name)
	return strings.HasSuffix(kind, "Version") && m.t.IsReadOnly([]string{path}) && (path == "Version" || path == "VersionNumber" || path == kind)
}

// nextVersion returns the number for a new version resource, such as a Lambda version. Each parent resource has its own counter. The parent
// is identified by the names, IDs and ARNs among the properties that the caller supplied.
func (m *generator) nextVersion() string {
	key := []string{m.caller.Account, m.caller.Region, m.t.Name}
	for _, name := range slices.Sorted(maps.Keys(m.model)) {
		if text, ok := m.model[name].(string); ok && !slices.Contains(m.filled, name) && owner.MatchString(name) {
			key = append(key, text)
		}
	}
	n, err := m.sequence(strings.Join(key, " "))
	if err != nil {
		m.err = err
	}
	return strconv.Itoa(n)
}

// owner matches the names of properties that identify a resource.
var owner = regexp.MustCompile(`(Id|Identifier|Arn|Name)$`)

func (m *generator) generateValue(path string, p *schema.Property, depth int) any {
	switch p.Kind {
	case schema.KindInteger, schema.KindNumber:
		n := 1.0
		if p.Minimum != nil && *p.Minimum > n {
			n = *p.Minimum
		}
		if p.Maximum != nil && *p.Maximum < n {
			n = *p.Maximum
		}
		if strings.HasSuffix(path, "Port") && p.Maximum == nil {
			n = 443
		}
		return json.Number(fmt.Sprintf("%g", n))
	case schema.KindBoolean:
		return false
	case schema.KindList:
		n := 1
		if p.MinItems != nil && *p.MinItems > n {
			n = *p.MinItems
		}
		list := []any{}
		for range n {
			if p.Elem == nil || depth > 3 {
				break
			}
			// Generate each list item from the singular of the property name, such as "SubnetId" for "SubnetIds".
			item := m.generateValue(strings.TrimSuffix(path, "s"), p.Elem, depth+1)
			if text, ok := item.(string); ok {
				item = m.marked(text, p.Elem) // the length of the list is a guess, even if the format of its items is not
			}
			list = append(list, item)
		}
		return list
	case schema.KindMap, schema.KindJSON:
		return map[string]any{}
	case schema.KindObject:
		object := map[string]any{}
		def := m.t.Definitions[p.Ref]
		if def == nil || depth > 3 {
			return object
		}
		for _, name := range slices.Sorted(maps.Keys(def.Properties)) {
			// Fill in every field of a read-only object, and only the required fields of other objects.
			if m.t.IsReadOnly(strings.Split(path, "/")) || slices.Contains(def.Required, name) {
				object[name] = m.generateValue(path+"/"+name, def.Properties[name], depth+1)
			}
		}
		return object
	case schema.KindUnion:
		for _, a := range p.Alternatives {
			if a.Kind == schema.KindString {
				return m.generateValue(path, a, depth)
			}
		}
		if len(p.Alternatives) > 0 {
			return m.generateValue(path, p.Alternatives[0], depth)
		}
	}
	return m.text(path, p)
}

// text makes up a string value for a property. It tries several formats in order, and returns the first value that fits the schema's
// constraints.
func (m *generator) text(path string, p *schema.Property) string {
	if len(p.Enum) > 0 {
		for _, stable := range []string{"ACTIVE", "Active", "AVAILABLE", "Available", "ENABLED", "READY", "COMPLETED", "CREATED"} {
			if slices.Contains(p.Enum, stable) {
				return stable
			}
		}
		return p.Enum[0]
	}
	least, most := lengths(p)
	candidates := m.candidates(path)
	for _, c := range candidates {
		if fits(c, p) {
			return c
		}
	}
	if p.Pattern != "" {
		if s, ok := example(p.Pattern, least, most, m.rng); ok {
			return m.marked(s, p)
		}
	}
	s := candidates[0]
	for utf8.RuneCountInString(s) < least {
		s += m.random(lowerDigits, 8)
	}
	if r := []rune(s); len(r) > most {
		s = string(r[len(r)-most:])
	}
	return s
}

// lengths returns the shortest and the longest text that a property allows.
func lengths(p *schema.Property) (least, most int) {
	most = 1024
	if p.MinLength != nil {
		least = *p.MinLength
	}
	if p.MaxLength != nil {
		most = *p.MaxLength
	}
	return least, most
}

// fits reports whether a property allows a text.
func fits(s string, p *schema.Property) bool {
	least, most := lengths(p)
	n := utf8.RuneCountInString(s)
	return n >= least && n <= most && (len(p.Enum) == 0 || slices.Contains(p.Enum, s)) && (p.Pattern == "" || matches(p.Pattern, s))
}

// madeUp returns a new mark that ends in n random characters.
func (m *generator) madeUp(alphabet string, n int) string { return madeup.Word + m.random(alphabet, n) }

// marked appends a mark to a text that has none, if the property allows that.
func (m *generator) marked(s string, p *schema.Property) string {
	if longer := s + m.madeUp(lowerDigits, 6); !madeup.Is(s) && fits(longer, p) {
		return longer
	}
	return s
}

// candidates returns values in the formats that a property's name suggests, most likely first.
func (m *generator) candidates(path string) []string {
	last := afterLast(path, "/")
	kind := strings.ToLower(word(m.t.Name))
	svc := strings.ToLower(service(m.t.Name))
	random := m.madeUp(lowerDigits, 6)
	var out []string
	has := func(suffixes ...string) bool {
		return slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(last, s) })
	}
	switch {
	case has("Arn", "ARN"):
		out = append(out, m.arn(last, true), m.arn(last, false))
	case has("Url", "URL", "Uri", "URI"):
		out = append(out, m.expand("https://"+random+"."+svc+".{region}.{dns}"))
	case has("DnsName", "DNSName", "DomainName", "Domain", "Endpoint", "Hostname", "HostName", "Dns", "DNS"), strings.HasPrefix(path, "Endpoint/Address"):
		out = append(out, m.expand(random+"."+svc+".{region}.{dns}"))
	case has("Time", "At", "Date", "Timestamp", "CreatedOn", "ModifiedOn"):
		out = append(out, m.expand("{now}"), m.expand("{epoch}"))
	case last == "Status" || last == "State" || has("Status", "State"):
		out = append(out, "ACTIVE", "Active")
	case has("Version", "VersionNumber", "Revision"):
		out = append(out, "1", "1.0.0")
	case has("Port"):
		out = append(out, "443")
	case has("IpAddress", "IPAddress", "PrivateIp"):
		out = append(out, m.expand("{privateip}"))
	case has("AccountId", "OwnerId", "AccountID") || last == "Account":
		out = append(out, m.caller.Account)
	case last == "Region" || has("AwsRegion"):
		out = append(out, m.caller.Region)
	case has("CreatedBy", "UpdatedBy", "LastModifiedBy"):
		out = append(out, m.expand("arn:{partition}:iam::{account}:root"))
	case has("HostedZoneId", "HostedZoneID"):
		out = append(out, m.expand("Z{upper13}"))
	case has("Id", "ID", "Identifier"):
		out = append(out, kind+"-"+m.madeUp(hexDigits, 11), m.expand(kind+"-{hex17}"), m.expand("{uuid}"), m.random(lowerDigits, 10), m.random(upperDigits, 10),
			m.random(digits[1:], 12))
	}
	return append(out, kind+"-"+random, kind+random, kind+"_"+random, word(m.t.Name)+"-"+random, word(m.t.Name)+random, strings.ToUpper(kind+random),
		"/"+kind+"/"+random, random, m.expand("{uuid}"), m.random(digits[1:], 12))
}

// arn generates an ARN attribute. The resource's own ARN follows the schema's ARN template. Any other ARN attribute gets a generic ARN of
// the same service. If mark is true, the parts that are guesses get a mark.
func (m *generator) arn(name string, mark bool) string {
	kind := word(m.t.Name)
	own := name == "Arn" || name == "ARN" || strings.EqualFold(name, kind+"Arn") || strings.EqualFold(name, "ResourceArn")
	if !own || m.t.ARN == "" {
		resource := strings.ToLower(kind)
		if !own {
			resource += "/" + strings.ToLower(strings.TrimSuffix(strings.TrimSuffix(name, "Arn"), "ARN"))
		}
		parents := m.parents()
		if mark || len(parents) > 0 {
			basis := append([]any{m.t.Name, name}, parents...)
			digest := madeup.From(basis...) // not random, so that equal names give equal ARNs
			if !mark {
				digest = strings.TrimPrefix(digest, madeup.Word)
			}
			resource += "-" + digest
		}
		region := "{region}"
		if isGlobal(m.t.Name) {
			region = ""
		}
		return m.expand("arn:{partition}:" + strings.ToLower(service(m.t.Name)) + ":" + region + ":{account}:" + resource + "/" + m.distinct())
	}
	text := m.t.ARN
	for {
		start := strings.Index(text, "${")
		if start < 0 {
			return text
		}
		end := strings.IndexByte(text[start:], '}')
		if end < 0 {
			return text
		}
		value, guessed := m.variable(text[start+2 : start+end])
		if mark && guessed && !madeup.Is(value) {
			value = m.madeUp(lowerDigits, 10)
		}
		text = text[:start] + value + text[start+end+1:]
	}
}

// variable returns the value of a variable in a service's ARN template, such as "QueueName" or "ApiId". guessed is true if the value
// only distinguishes the resource, and AWS probably has another one.
func (m *generator) variable(name string) (value string, guessed bool) {
	switch name {
	case "Partition", "Region", "Account":
		v, _ := m.builtin(strings.ToLower(name))
		return v, false
	}
	kind := word(m.t.Name)
	for _, candidate := range []string{name, strings.ReplaceAll(name, "WithPath", ""), strings.TrimPrefix(name, kind), kind + name} {
		for _, known := range slices.Sorted(maps.Keys(m.model)) {
			if strings.EqualFold(known, candidate) {
				if v := getString(m.model, known); v != "" && !strings.HasPrefix(v, "arn:") {
					return v, false
				}
			}
		}
		if _, ok := m.shape.find(candidate); ok {
			if v := m.value(candidate, false); v != "" {
				return v, false
			}
		}
	}
	if parent := m.parent(name); parent != "" {
		return afterLast(parent, "/:"), false
	}
	value = m.distinct()
	return value, !strings.HasSuffix(name, "Name") && value != identifierOf(m.t, m.model)
}

// identifying matches the end of a property or variable that identifies a resource.
var identifying = regexp.MustCompile(`(Id|ID|Identifier|Arn|ARN|Name)$`)

// parentProperties returns the sorted names of the properties that say which resources this one belongs to. They are required and
// create-only, and they are not the resource's own name.
func (m *generator) parentProperties() (names []string) {
	for _, name := range slices.Sorted(slices.Values(m.t.Required)) {
		own := strings.HasSuffix(word(m.t.Name), identifying.ReplaceAllString(name, ""))
		if !own && identifying.MatchString(name) && slices.Contains(m.t.CreateOnly, name) && getString(m.model, name) != "" {
			names = append(names, name)
		}
	}
	return names
}

// parents returns the identifiers of the resources that this one belongs to. Its name is unique only among their children.
func (m *generator) parents() (ids []any) {
	for _, name := range m.parentProperties() {
		ids = append(ids, getString(m.model, name))
	}
	return ids
}

// parent returns the identifier of the parent that a variable of an ARN template stands for, or "". For example, ${InstanceId} is in the
// property InstanceArn.
func (m *generator) parent(variable string) string {
	noun := strings.ToLower(identifying.ReplaceAllString(variable, ""))
	for _, name := range m.parentProperties() {
		if noun != "" && strings.HasSuffix(strings.ToLower(identifying.ReplaceAllString(name, "")), noun) {
			return getString(m.model, name)
		}
	}
	return ""
}

// distinct returns a string that distinguishes the resource from others of its type: a part of its identifier that is not an ARN, or
// else a random string.
func (m *generator) distinct() string {
	for _, path := range append(append([]string{}, m.t.PrimaryIdentifier...), "Id", word(m.t.Name)+"Id", word(m.t.Name)+"Name", "Name") {
		if v := getString(m.model, path); v != "" && !strings.Contains(v, ":") {
			return v
		}
	}
	return m.madeUp(lowerDigits, 10)
}
