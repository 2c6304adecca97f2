// Package iampolicy models IAM policy documents, and evaluates the identity-based policies of one principal as IAM does. A matching Deny
// overrides a matching Allow, and a call that matches neither is denied
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html). The Grants type also applies the
// principal's permissions boundary, and can evaluate an action when only part of the request is known. Resource, organization and session
// policies are not considered.
//
// The subpackage "calls" maps AWS requests to actions and resources, so that a program's policies can be checked against its requests.
package iampolicy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Version is the version of the policy language.
const Version = "2012-10-17"

// Document is a policy.
type Document struct {
	Version   string      `json:"Version"`
	Statement []Statement `json:"Statement"`
}

// Statement is one statement of a policy.
type Statement struct {
	Sid       string   `json:"Sid,omitempty"`
	Effect    string   `json:"Effect"` // Allow or Deny
	Principal any      `json:"Principal,omitempty"`
	Action    []string `json:"Action,omitempty"`
	Resource  []string `json:"Resource,omitempty"`
	// NotAction and NotResource replace Action and Resource in a statement that matches everything except the listed values.
	NotAction   []string `json:"NotAction,omitempty"`
	NotResource []string `json:"NotResource,omitempty"`
	// Condition holds the condition values, by operator and then by condition key.
	Condition map[string]map[string][]string `json:"Condition,omitempty"`
}

// Allow is a statement that allows actions on resources.
func Allow(sid string, actions []string, resources ...string) Statement {
	return Statement{Sid: sid, Effect: "Allow", Action: actions, Resource: resources}
}

// If returns a copy of the statement with an additional condition.
func (s Statement) If(operator, key string, values ...string) Statement {
	condition := map[string]map[string][]string{operator: {key: values}}
	for o, keys := range s.Condition {
		if condition[o] == nil {
			condition[o] = map[string][]string{}
		}
		maps.Copy(condition[o], keys)
	}
	s.Condition = condition
	return s
}

// New returns a policy with these statements.
func New(statements ...Statement) Document { return Document{Version: Version, Statement: statements} }

// JSON encodes the policy as indented JSON, without HTML escaping.
func (d Document) JSON() ([]byte, error) {
	text, err := jsonvalue.Encode(d, "  ")
	if err != nil {
		return nil, fmt.Errorf("encoding a policy: %w", err)
	}
	return text, nil
}

// Parse parses a policy. Where the policy language allows it, a single value is accepted in place of a list.
func Parse(b []byte) (Document, error) {
	var raw struct {
		Version   string
		Statement oneOrMore[struct {
			Sid, Effect             string
			Principal, NotPrincipal any
			Action, NotAction       oneOrMore[string]
			Resource, NotResource   oneOrMore[string]
			Condition               map[string]map[string]oneOrMore[any]
		}]
	}
	if err := json.Unmarshal(b, &raw); err != nil {
		return Document{}, fmt.Errorf("reading a policy: %w", err)
	}
	d := Document{Version: raw.Version}
	for i, r := range raw.Statement {
		if r.Effect != "Allow" && r.Effect != "Deny" {
			return Document{}, fmt.Errorf("reading a policy: statement %d has the effect %q", i, r.Effect)
		}
		if r.NotPrincipal != nil {
			return Document{}, fmt.Errorf("reading a policy: statement %d says whom it is not about, which is not supported", i)
		}
		if (r.Action == nil) == (r.NotAction == nil) || r.Resource != nil && r.NotResource != nil {
			return Document{}, fmt.Errorf("reading a policy: statement %d does not say what it is about, or says it twice", i)
		}
		s := Statement{
			Sid: r.Sid, Effect: r.Effect, Principal: r.Principal,
			Action: r.Action, NotAction: r.NotAction, Resource: r.Resource, NotResource: r.NotResource,
		}
		for operator, keys := range r.Condition {
			for key, values := range keys {
				texts := make([]string, 0, len(values))
				for _, v := range values {
					if n, ok := v.(float64); ok {
						v = strconv.FormatFloat(n, 'f', -1, 64)
					}
					texts = append(texts, fmt.Sprint(v))
				}
				s = s.If(operator, key, texts...)
			}
		}
		d.Statement = append(d.Statement, s)
	}
	return d, nil
}

// oneOrMore is a list that can be decoded from either a JSON array or a single value.
type oneOrMore[T any] []T

// UnmarshalJSON implements json.Unmarshaler.
func (o *oneOrMore[T]) UnmarshalJSON(b []byte) error {
	if trimmed := bytes.TrimSpace(b); len(trimmed) > 0 && trimmed[0] == '[' {
		return json.Unmarshal(b, (*[]T)(o))
	}
	var one T
	if err := json.Unmarshal(b, &one); err != nil {
		return err
	}
	*o = []T{one}
	return nil
}
