package policyfile

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// selector is one of the three lists with which a rule or a freeze selects stacks.
type selector struct {
	// key is the list's key in the policy, and noun is what its patterns match.
	key, noun string
	// form is a regular expression for the values that a control plane admits, and formInWords says the same to the user.
	form, formInWords string
	// repair removes the usual mistakes from a pattern.
	repair func(pattern string) string
	value  func(addrs.StackRef) string
}

var (
	byName = selector{
		key: "stacks", noun: "stack name", form: `[A-Za-z][-A-Za-z0-9]*`, repair: repairName,
		formInWords: "the policy matches stack names, which begin with a letter and have only letters, digits and hyphens",
		value:       func(s addrs.StackRef) string { return state.OutermostStack(s.Name) },
	}
	byAccount = selector{
		key: "accounts", noun: "account ID", form: `[0-9]{12}`, repair: repairAccount,
		formInWords: "an account ID has 12 digits",
		value:       func(s addrs.StackRef) string { return s.Account },
	}
	byRegion = selector{
		key: "regions", noun: "region", form: `[a-z]{2,8}(-[a-z]+)+-[0-9]{1,2}`, repair: repairRegion,
		formInWords: "a region has a name such as eu-west-1",
		value:       func(s addrs.StackRef) string { return s.Region },
	}
)

// canMatch reports whether a pattern matches any value of the selector's form.
func (s selector) canMatch(pattern string) bool { return globMeets(pattern, s.form) }

// whyMalformed says why a pattern can match nothing.
func (s selector) whyMalformed(pattern string) string {
	address := addrs.ParseStack(pattern)
	switch {
	case s.key != byName.key:
	case address.Account != "":
		return `the policy matches only a stack's name here, and its account and region belong in "accounts" and "regions"`
	case address.IsPath():
		return "the policy matches stack names, and not construct paths"
	case address.Nested != "":
		return "the policy matches a nested stack by the name of its outermost stack"
	}
	return s.formInWords
}

// meant returns the quoted patterns that the author of a malformed pattern has probably meant, or "". There are several if the author
// has written a list as one string.
func (s selector) meant(pattern string) string {
	var quoted []string
	for part := range strings.SplitSeq(pattern, ",") {
		part = strings.TrimSpace(part)
		if !s.canMatch(part) {
			part = s.repair(part)
		}
		if !s.canMatch(part) {
			return ""
		}
		quoted = append(quoted, strconv.Quote(part))
	}
	return strings.Join(quoted, ", ")
}

// nameRepairs turns a construct path into the CDK's default stack name, and a regular expression into a glob pattern.
var nameRepairs = strings.NewReplacer("/", "-", "_", "-", "**", "*", ".*", "*", ".+", "*")

func repairName(pattern string) string {
	name := addrs.ParseStack(pattern).Name
	if strings.HasSuffix(name, "/") {
		name += "*"
	}
	return nameRepairs.Replace(strings.TrimSuffix(strings.TrimLeft(name, "^/"), "$"))
}

// accountInText matches an account ID in a longer text such as an ARN, also in the groups of four digits that the AWS console shows.
var accountInText = lazy.Regexp(`\b(\d{4})[- ]?(\d{4})[- ]?(\d{4})\b`)

func repairAccount(pattern string) string {
	if m := accountInText().FindStringSubmatch(pattern); m != nil {
		return strings.Join(m[1:], "")
	}
	return pattern
}

// looseRegion matches a region with wrong or missing separators, the beginning of a region, and an Availability Zone.
var looseRegion = lazy.Regexp(`^(us[-_ ]?gov|[a-z]{2})(?:[-_ ]?((?:north|south)?(?:east|west)|north|south|central)(?:[-_ ]?(\d\d?|\*)[a-z]?)?)?$`)

func repairRegion(pattern string) string {
	m := looseRegion().FindStringSubmatch(pattern)
	if m == nil {
		return strings.ReplaceAll(pattern, "_", "-")
	}

	area := m[1]
	direction := m[2]
	number := m[3]
	if strings.HasSuffix(area, "gov") {
		area = "us-gov"
	}
	return texts.JoinNonEmpty("-", area, direction, cmp.Or(number, "*"))
}
