package policyfile

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"slices"
	"strings"

	"github.com/tailscale/hujson"
	"github.com/tidwall/gjson"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

// Place says where ReplaceRules puts its rules.
type Place bool

// The first rule that allows a request decides it.
const (
	First Place = true
	Last  Place = false
)

// ReplaceRules returns a policy in which some rules take the place of all those whose names are owned. The rest of the file stays as it
// is, with its comments. An empty body stands for the policy without rules.
func ReplaceRules(body []byte, owned func(name string) bool, rules []admission.Rule, place Place) ([]byte, error) {
	if len(body) == 0 {
		body = []byte("{\n  \"version\": 1,\n  \"rules\": []\n}\n")
	}
	root, err := input.Parse(body)
	if err != nil {
		return nil, err
	}
	list, err := rulesOf(&root)
	if err != nil {
		return nil, err
	}

	var added []hujson.Value
	for _, r := range rules {
		v, err := input.Parse(encodeRule(r))
		if err != nil {
			return nil, err
		}
		v.BeforeExtra = []byte("\n    ")
		added = append(added, v)
	}

	kept := slices.DeleteFunc(slices.Clone(list.Elements), func(v hujson.Value) bool { return owned(nameOf(&v)) })
	if len(kept) == len(list.Elements) && len(added) == 0 {
		return body, nil
	}

	if place == First {
		list.Elements = slices.Concat(added, kept)
	} else {
		list.Elements = slices.Concat(kept, added)
	}
	if len(list.AfterExtra) == 0 {
		list.AfterExtra = []byte("\n  ")
	}
	return root.Pack(), nil
}

func rulesOf(root *hujson.Value) (*hujson.Array, error) {
	for _, v := range find(root, "rules") {
		if list, isList := v.Value.(*hujson.Array); isList {
			return list, nil
		}
	}
	return nil, errors.New(`the admission policy has no list "rules"`)
}

func nameOf(rule *hujson.Value) string {
	for _, v := range find(rule, "name") {
		if literal, _ := v.Value.(hujson.Literal); literal.Kind() == '"' {
			return literal.String()
		}
	}
	return ""
}

// encodeRule writes a rule as a person would, with one line for each key.
func encodeRule(r admission.Rule) []byte {
	body, _ := format.Marshal(r) // A rule has only texts, numbers and booleans.
	var lines []string
	gjson.ParseBytes(body).ForEach(func(key, value gjson.Result) bool {
		line, _ := jsontext.AppendFormat(nil, []byte(value.Raw), jsontext.SpaceAfterColon(true), jsontext.SpaceAfterComma(true))
		lines = append(lines, "      "+key.Raw+": "+string(line))
		return true
	})
	return []byte("{\n" + strings.Join(lines, ",\n") + "\n    }")
}

// Shadowing returns the names of the rules that are not owned, and that decide some of the requests which a later, owned rule allows. own is
// the control plane's account.
func Shadowing(p admission.Policy, owned func(name string) bool, own string) (names []string) {
	for i, r := range p.Rules {
		shadows := func(later admission.Rule) bool {
			return owned(later.Name) && (r.Previews == nil) == (later.Previews == nil) && rulesOverlap(r, later, own)
		}
		if !owned(r.Name) && slices.ContainsFunc(p.Rules[i+1:], shadows) {
			names = append(names, RuleName(p, i))
		}
	}
	return names
}

// RuleDiff returns the lines that differ between a rule of one policy and a rule of another. They name principals by their ARNs, as far
// as the policies have those, and have no external ID.
func RuleDiff(oldPolicy admission.Policy, old admission.Rule, newPolicy admission.Policy, now admission.Rule) (lines []string) {
	for _, line := range Diff(readableRule(oldPolicy, old), readableRule(newPolicy, now)) {
		if sign, text, _ := strings.Cut(line, " "); sign == "-" || sign == "+" {
			lines = append(lines, sign+" "+strings.Trim(text, " ,"))
		}
	}
	if len(lines) == 0 {
		return []string{"a role has a new ID or a new external ID"}
	}
	return lines
}

func readableRule(p admission.Policy, r admission.Rule) []byte {
	named := func(id string) string { return cmp.Or(p.ARNOf(strings.Replace(id, "*", "session", 1)), id) }
	r.Principals = collections.Map(r.Principals, named)
	r.Roles = collections.Map(r.Roles, func(role admission.Role) admission.Role { return admission.Role{ARN: role.ARN} })
	if r.Approval != nil {
		r.Approval = new(*r.Approval)
		r.Approval.By = collections.Map(r.Approval.By, named)
	}
	return encodeRule(r)
}
