package iampolicy

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Grants has the policies that authorize a principal's calls: its identity-based policies and its optional permissions boundary, which
// must also allow each call.
type Grants struct {
	Policies []Document
	Boundary *Document
}

// Evaluate decides whether the policies and the boundary allow a call.
func (g Grants) Evaluate(call Call) (Decision, error) {
	d, err := Evaluate(call, g.Policies...)
	if err != nil || !d.Allowed || g.Boundary == nil {
		return d, err
	}
	if within, err := Evaluate(call, *g.Boundary); err != nil || !within.Allowed {
		return within, err
	}
	return d, nil
}

// Reach is the result of evaluating an action when only part of the request is known.
type Reach int

// The values of Reach, from least to most permissive.
const (
	// Denied means that the request is denied, whatever its unknown parts are.
	Denied Reach = iota
	// Depends means that the result depends on an unknown part of the request.
	Depends
	// Allowed means that the known parts of the request are enough to allow it.
	Allowed
)

// Reaches evaluates an action when only part of the request is known. A call without a resource counts as allowed if the action is allowed
// on at least one resource. The condition keys in the call's Context are known, and an empty list means that the request won't have that
// key. Any other key may have any value. If the result is Depends, Reaches also returns the unknown keys on which it depends.
func (g Grants) Reaches(call Call) (Reach, []string, error) {
	reach, keys, err := reaches(call, g.Policies)
	if err != nil || reach == Denied || g.Boundary == nil {
		return reach, keys, err
	}
	within, more, err := reaches(call, []Document{*g.Boundary})
	if err != nil || within == Denied {
		return within, nil, err
	}
	return min(reach, within), collections.SortUnique(slices.Concat(keys, more)), nil
}

func reaches(call Call, documents []Document) (Reach, []string, error) {
	reach := Denied
	var allowing, denying []string
	for _, d := range documents {
		for i := range d.Statement {
			s := &d.Statement[i]
			applies, keys, err := s.appliesPartially(call)
			switch {
			case err != nil:
				return Denied, nil, err
			case applies == Denied: // Here, Denied only means that the statement does not match the call.
			case s.Effect != "Deny":
				reach = max(reach, applies)
				allowing = append(allowing, keys...)
			case applies == Allowed:
				return Denied, nil, nil
			default:
				denying = append(denying, keys...)
			}
		}
	}
	switch {
	case reach == Denied:
		return Denied, nil, nil
	case reach == Allowed && len(denying) == 0:
		return Allowed, nil, nil
	case reach == Allowed:
		return Depends, collections.SortUnique(denying), nil
	}
	return Depends, collections.SortUnique(slices.Concat(allowing, denying)), nil
}

// appliesPartially is like Applies, but for a partly known call. It returns Allowed if the statement matches, and Denied if it does not. If the
// match depends on unknown condition keys, it returns Depends and those keys.
func (s *Statement) appliesPartially(call Call) (applies Reach, keys []string, err error) {
	if !s.coversAction(call.Action) {
		return Denied, nil, nil
	}
	on, keys := s.matchesCallResource(call)
	if !on {
		return Denied, nil, nil
	}
	for operator, conditions := range s.Condition {
		for key, values := range conditions {
			if !hasContextKey(call.Context, key) {
				keys = append(keys, key)
				continue
			}
			if holds, err := holds(operator, key, values, call.Context); err != nil || !holds {
				return Denied, nil, err
			}
		}
	}
	if len(keys) > 0 {
		return Depends, keys, nil
	}
	return Allowed, nil, nil
}

// matchesCallResource reports whether the statement matches the call's resource. A call without a resource asks whether the action is
// allowed anywhere. For such a call, every Allow statement matches, and a Deny statement matches only if it covers all resources.
func (s *Statement) matchesCallResource(call Call) (bool, []string) {
	if call.Resource == "" {
		return s.Effect != "Deny" || len(s.NotResource) == 0 && slices.ContainsFunc(s.Resource, coversEverything), nil
	}
	patterns := s.Resource
	about := true
	if len(s.NotResource) > 0 {
		patterns = s.NotResource
		about = false
	}
	var keys []string
	for _, p := range patterns {
		filled, known := substitute(p, call.Context)
		if !known { // The value of a policy variable is unknown, so let the variable match anything.
			filled = variable().ReplaceAllString(p, "*")
		}
		switch {
		case !Matches(filled, call.Resource):
		case known:
			return about, nil
		default:
			for _, v := range variable().FindAllStringSubmatch(p, -1) {
				keys = append(keys, v[1])
			}
		}
	}
	return len(keys) > 0 || !about, keys
}

// everything matches the patterns that cover all resources of a service or of a type, such as "*", "arn:aws:sqs:*:*:*" and
// "arn:aws:dynamodb:*:111122223333:table/*".
var everything = lazy.Regexp(`^(\*+|arn:[^:]*:[^:]*:\*?:(\*|\d{12})?:([a-z-]+[:/])?\*)$`)

// hasContextKey reports whether context has an entry for key, even an empty one.
func hasContextKey(context map[string][]string, key string) bool {
	for k := range context {
		if strings.EqualFold(k, key) {
			return true
		}
	}
	return false
}

// coversEverything reports whether an ARN pattern matches all resources of a service or of a resource type, as "…:table/*" does. The S3
// pattern "arn:aws:s3:::bucket/*" looks similar but covers only one bucket's objects, so it does not count.
func coversEverything(pattern string) bool {
	return everything().MatchString(pattern) && (!strings.Contains(pattern, ":s3:::") || !strings.HasSuffix(pattern, "/*"))
}
