package iampolicy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Call is one IAM action on one resource, such as s3:GetObject on an object's ARN. It is the unit that policies allow or deny.
type Call struct {
	Action   string `json:"action"`   // for example, "s3:GetObject"
	Resource string `json:"resource"` // an ARN, or "*" for an action that has no resource
	// Context maps the request's condition keys to their values. If a key is missing from the map, the request does not have it.
	Context map[string][]string `json:"context,omitempty"`
}

// Decision is the result of evaluating policies for a call.
type Decision struct {
	Allowed bool
	// By is the deciding statement, or nil if no statement matches the call.
	By *Statement
}

// Evaluate decides whether the policies allow a call. It returns an error, and no decision, if a policy uses something unsupported.
func Evaluate(call Call, documents ...Document) (Decision, error) {
	var d Decision
	for i := range documents {
		for j := range documents[i].Statement {
			s := &documents[i].Statement[j]
			applies, err := s.Applies(call)
			if err != nil {
				return Decision{}, fmt.Errorf("statement %s: %w", s.Sid, err)
			}
			switch {
			case !applies:
			case s.Effect == "Deny":
				return Decision{By: s}, nil
			case !d.Allowed:
				d = Decision{Allowed: true, By: s}
			}
		}
	}
	return d, nil
}

// Applies reports whether the statement matches a call.
func (s *Statement) Applies(call Call) (bool, error) {
	if !s.coversAction(call.Action) {
		return false, nil
	}
	on := func(pattern string) bool {
		pattern, known := substitute(pattern, call.Context)
		return known && Matches(pattern, call.Resource)
	}
	if len(s.NotResource) > 0 && slices.ContainsFunc(s.NotResource, on) || len(s.NotResource) == 0 && !slices.ContainsFunc(s.Resource, on) {
		return false, nil
	}
	for operator, keys := range s.Condition {
		for key, values := range keys {
			holds, err := holds(operator, key, values, call.Context)
			if err != nil || !holds {
				return false, err
			}
		}
	}
	return true, nil
}

// coversAction reports whether the statement covers an action.
func (s *Statement) coversAction(action string) bool {
	is := func(pattern string) bool { return Matches(strings.ToLower(pattern), strings.ToLower(action)) }
	if len(s.NotAction) > 0 {
		return !slices.ContainsFunc(s.NotAction, is)
	}
	return slices.ContainsFunc(s.Action, is)
}

// Matches reports whether text matches a pattern, in which "*" stands for any characters and "?" for one
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_resource.html).
func Matches(pattern, text string) bool {
	// p is the position of the latest "*" in the pattern, and t is the corresponding position in the text. On a mismatch, go back to those
	// positions and let the "*" match one more character.
	i := 0
	j := 0
	p := -1
	t := 0
	for j < len(text) {
		switch {
		case i < len(pattern) && pattern[i] == '*':
			p = i
			t = j
			i++
		case i < len(pattern) && (pattern[i] == '?' || pattern[i] == text[j]):
			i++
			j++
		case p >= 0:
			t++
			i = p + 1
			j = t
		default:
			return false
		}
	}
	return strings.Trim(pattern[i:], "*") == ""
}

var variable = lazy.Regexp(`\$\{([^}]*)\}`)

// substitute replaces policy variables, such as ${aws:userid}, with the request's values
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html). The result "known" is false if a variable can't be
// replaced. That includes a value with "*" or "?", which IAM takes literally but Matches would treat as a wildcard.
func substitute(pattern string, context map[string][]string) (out string, known bool) {
	known = true
	out = variable().ReplaceAllStringFunc(pattern, func(v string) string {
		name := variable().FindStringSubmatch(v)[1]
		switch name {
		case "*", "?", "$":
			known = false // The escapes ${*}, ${?} and ${$} are not supported.
			return v
		}
		values := context[name]
		if len(values) != 1 || strings.ContainsAny(values[0], "*?") {
			known = false
			return v
		}
		return values[0]
	})
	return out, known
}
