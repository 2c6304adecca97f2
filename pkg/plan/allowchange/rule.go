// Package allowchange parses the values of --allow-change, and matches them against the changes of a plan.
//
// A value has the form [CHECKS=]RESOURCE[#PROPERTY]. Its syntax and meaning are those of the CDK CLI 2.1152, whose README describes them
// under "Allowing expected changes". The checks "stateful", "revert" and "inexact" are Slipway's own, and apply only to a value that names them.
package allowchange

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// These are the checks that a value can name. Each is also an approval level.
const (
	AnyChange   = "any-change"
	Broadening  = "broadening"
	Destructive = "destructive"
	Stateful    = "stateful"
)

// These checks stand alone, and their value has no wildcards. It is the ID of the revert that holds a stack, or the name of a stack whose
// revert is not exact.
const (
	Revert  = "revert"
	Inexact = "inexact"
)

// Rule is one parsed value.
type Rule struct {
	// Text is the value as the user wrote it.
	Text string

	checks []string
	// selector is the value's RESOURCE, and resource is its compiled form.
	selector string
	resource glob
	// property matches paths with "/" between their names. It is nil if the rule allows every change of a resource.
	property *glob
}

// Rules are the values of one command, in their order.
type Rules []Rule

// Parse parses values. The error names the first invalid one, and says what is wrong with it.
func Parse(values []string) (Rules, error) {
	var rules Rules
	for _, text := range values {
		rule, err := parseRule(text)
		if err != nil {
			return nil, fmt.Errorf("%q is not a valid value: %w", text, err)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

// Valid returns the rules of the values that parse. It is for the values of a request, where an invalid one simply allows nothing.
func Valid(values []string) Rules {
	var rules Rules
	for _, text := range values {
		if rule, err := parseRule(text); err == nil {
			rules = append(rules, rule)
		}
	}
	return rules
}

// For returns the rules that apply to a check.
func (rules Rules) For(check string) Rules {
	return slices.DeleteFunc(slices.Clone(rules), func(r Rule) bool { return !r.AppliesTo(check) })
}

// AppliesTo reports whether the rule allows changes for a check.
func (r Rule) AppliesTo(check string) bool { return slices.Contains(r.checks, check) }

// checksPrefix matches the checks of a value. Lowercase words before the first "=" are always checks, so that a misspelled one is an error.
var checksPrefix = lazy.Regexp(`^([a-z-]+(?:\s*,\s*[a-z-]+)*\s*)=\s*`)

func parseRule(text string) (Rule, error) {
	switch strings.TrimSpace(text) {
	case "":
		return Rule{}, errors.New("it is empty")
	case text:
	default:
		return Rule{}, errors.New("it starts or ends with whitespace")
	}

	if check, name, found := strings.Cut(text, "="); found && (check == Revert || check == Inexact) {
		return parseExact(text, check, name)
	}

	checks, rest, err := cutChecks(text)
	if err != nil {
		return Rule{}, err
	}

	selector, property, hasProperty := strings.Cut(rest, "#")
	rule := Rule{Text: text, checks: checks, selector: strings.Trim(selector, "/")}
	switch {
	case rule.selector == "":
		return Rule{}, errors.New("it names no resource type and no construct path")
	case strings.HasPrefix(rule.selector, "!"):
		return Rule{}, errors.New("a selector can't be negated")
	}
	if rule.resource, err = compileGlob(rule.selector); err != nil {
		return Rule{}, err
	}

	if hasProperty {
		rule.property, err = parseProperty(property)
	}
	return rule, err
}

var exactName = lazy.Regexp(`^[\w.-]+$`)

func parseExact(text, check, name string) (rule Rule, err error) {
	if !exactName().MatchString(name) {
		return Rule{}, fmt.Errorf("the check %s takes the value that the refusal has printed, without wildcards", check)
	}

	rule = Rule{Text: text, checks: []string{check}, selector: name}
	rule.resource, err = compileGlob(name)
	return rule, err
}

// cutChecks returns the checks of a value, and the text after them.
func cutChecks(text string) (checks []string, rest string, err error) {
	ofCDK := []string{AnyChange, Broadening, Destructive}
	m := checksPrefix().FindStringSubmatch(text)
	if m == nil {
		return ofCDK, text, nil
	}
	if strings.ContainsFunc(m[0], unicode.IsSpace) {
		return nil, "", errors.New("it has whitespace around its checks")
	}

	checks = strings.Split(m[1], ",")
	for _, check := range checks {
		if check != Stateful && !slices.Contains(ofCDK, check) {
			return nil, "", fmt.Errorf("the check %q is not any-change, broadening, destructive or stateful", check)
		}
	}
	return checks, text[len(m[0]):], nil
}

func parseProperty(text string) (*glob, error) {
	if text == "" || strings.HasPrefix(text, ".") || strings.HasSuffix(text, ".") || strings.HasPrefix(text, "!") {
		return nil, errors.New(`the text after "#" is not a property path such as Code.S3Key`)
	}
	g, err := compileGlob(strings.ReplaceAll(text, ".", "/"))
	return &g, err
}
