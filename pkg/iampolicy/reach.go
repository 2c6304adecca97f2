package iampolicy

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// Grants has the policies that authorize a principal's calls: its identity-based policies and its optional permissions boundary, which
// must also allow each call.
type Grants struct {
	Policies []Document
	Boundary *Document
}

// Evaluate decides on a call.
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

// The reaches, from the least on.
const (
	// Denied: no such request is allowed.
	Denied Reach = iota
	// Depends: it is decided by a part of the request that is not known.
	Depends
	// Allowed: such a request is allowed.
	Allowed
)

// Reaches tells of an action before there is a request. A call without a resource is for any: it is allowed where it would be on
// one resource at least. Condition keys that the call's context has are known, with an empty list if the request will not have
// them; any other key may have any value. Those that decide are returned with Depends.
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
			applies, keys, err := s.touches(call)
			switch {
			case err != nil:
				return Denied, nil, err
			case applies == Denied: // it does not speak of the call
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

// touches is Applies for a call that is known in part: Denied where the statement does not apply, Allowed where it does. keys are
// those that decide otherwise.
func (s *Statement) touches(call Call) (applies Reach, keys []string, err error) {
	if !s.names(call.Action) {
		return Denied, nil, nil
	}
	on, keys := s.on(call)
	if !on {
		return Denied, nil, nil
	}
	for operator, conditions := range s.Condition {
		for key, values := range conditions {
			if !knows(call.Context, key) {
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

// on reports whether the statement is about the call's resource. Of a call without one, what allows is about any that it names, and
// what denies only if it leaves none.
func (s *Statement) on(call Call) (bool, []string) {
	if call.Resource == "" {
		return s.Effect != "Deny" || len(s.NotResource) == 0 && slices.ContainsFunc(s.Resource, coversEverything), nil
	}
	patterns, about := s.Resource, true
	if len(s.NotResource) > 0 {
		patterns, about = s.NotResource, false
	}
	var keys []string
	for _, p := range patterns {
		filled, known := substitute(p, call.Context)
		if !known { // as wide as the variable can make it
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

// everything are the patterns that no resource of a service, or none of a kind, is left out of: "*", "arn:aws:sqs:*:*:*",
// "arn:aws:dynamodb:*:111122223333:table/*".
var everything = lazy.Regexp(`^(\*+|arn:[^:]*:[^:]*:\*?:(\*|\d{12})?:([a-z-]+[:/])?\*)$`)

// knows reports whether a context tells of a key, be it that the request does not have it.
func knows(context map[string][]string, key string) bool {
	for k := range context {
		if strings.EqualFold(k, key) {
			return true
		}
	}
	return false
}

// coversEverything reports whether a pattern matches all resources of its service. The objects of one bucket have an ARN of the same form.
func coversEverything(pattern string) bool {
	return everything().MatchString(pattern) && (!strings.Contains(pattern, ":s3:::") || !strings.HasSuffix(pattern, "/*"))
}
