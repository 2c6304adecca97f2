// Package conformance tests the providers that call each service's own API (SDK providers) against AWS emulators. It records the results by
// resource type, emulator and check. A test case is a file in testdata/*.json that describes one resource. A check is a test, such as
// "create" or "delete", that is the same for all cases. The test that runs the checks has the build tag "emulators".
package conformance

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

//go:embed testdata/*.json
var files embed.FS

// Case is a test case, which describes how to test the provider of one resource. Property values may refer to the resource's dependencies,
// as in {"Ref": "Key"} and {"Fn::GetAtt": ["Key", "Arn"]}. They may also refer to the account and region, as in {"Fn::Sub":
// "arn:aws:sqs:${AWS::Region}:${AWS::AccountId}:q"}.
type Case struct {
	// Name is the file's name without ".json".
	Name string `json:"-"`
	Type string `json:"type"`
	// Needs are the resources to create, in order, before the case runs. They are deleted afterward.
	Needs []Need `json:"needs"`
	// Properties are the properties with which the test creates the resource.
	Properties map[string]any `json:"properties"`
	// Named is true if the properties include a name that must be unique.
	Named bool `json:"named"`
	// Shared is true if creating the same resource a second time succeeds and reuses the existing resource, as it does in CloudFormation.
	Shared bool `json:"shared"`
	// Heals is true if updating a deleted resource recreates it. This happens when the provider can't distinguish a deleted resource from a
	// partly updated one.
	Heals bool `json:"heals"`
	// Stays is true if the resource can still be read after its deletion, because it is a setting of another resource.
	Stays bool `json:"stays"`
	// Once is set for a resource type whose create can't be retried, because the response contains a secret that can't be read later. The
	// value of Once is a regular expression that matches the resource's physical ID.
	Once string `json:"once"`
	// Replace holds alternative values for properties whose change causes a replacement. A type whose provider finds the resource by a
	// stored attribute needs them, because the law "Replacements" runs only for the cases that have them.
	Replace map[string]any `json:"replace"`
	// Change holds an alternative value for every mutable property. The test changes and reverts each property separately, and then all of
	// them together.
	Change map[string]any `json:"change"`
	// Together lists properties that the test changes only with all the others, because the service rejects changing them alone.
	Together []string `json:"together"`
	// Irreversible lists the properties of Change that the service can't change back, such as a size that can only grow. The test does not
	// revert them, except in a rollback, where the provider has to keep the new value.
	Irreversible []string `json:"irreversible"`
	// Faults is the name of the property that the fault injection tests update. It defaults to the first property in Change.
	Faults string `json:"faults"`
	// Removed has the expected live value of each optional property after its removal from the template. Null means that it is absent.
	Removed map[string]any `json:"removed"`
	// Unread lists the properties that the service does not return when the resource is read.
	Unread []string `json:"unread"`
	// Attributes lists the dotted names of the attributes that must have a value after the create.
	Attributes []string `json:"attributes"`
	// Unlike lists the attributes to which every emulator gives a different format than AWS and Slipway's simulated AWS do. Each key is an
	// attribute name, or "id" for the physical ID. Each value explains the difference. The test fails if a listed attribute does not
	// differ.
	Unlike map[string]string `json:"unlike"`
	// Creates is the name of the create API call, if repeating that call would create a second resource. It is "" if the call is idempotent.
	Creates string `json:"creates"`
	// Calls limits how many API calls the provider may make for each operation, such as a create.
	Calls Calls `json:"calls"`
	// Differs lists the checks that fail because an emulator differs from AWS. Such a check still runs, and must fail with the recorded
	// error. An entry therefore can't hide another failure, and has to be removed once the emulator is fixed.
	Differs []Difference `json:"differs"`
}

// Need is a resource that must exist before the tested resource can be created, because the test case refers to it.
type Need struct {
	ID         string         `json:"id"`
	Type       string         `json:"type"`
	Properties map[string]any `json:"properties"`
}

// Calls has the maximum number of API calls that a provider may make for each operation, such as a create. The calls that read the resource
// afterwards count too.
type Calls struct {
	Create int `json:"create"`
	// Update is the limit for an update of any single property.
	Update int `json:"update"`
	Delete int `json:"delete"`
}

// Difference records that an emulator can't pass one of the conformance checks, because it behaves differently from AWS.
type Difference struct {
	Emulator string `json:"emulator"`
	// Check says which check the emulator can't pass, such as "create". The special value "faults" means all of the case's fault injection
	// tests, which then run on another emulator. If Call is set, Check is instead the name of one injected fault, such as "throttled" (see
	// faultColumns).
	Check string `json:"check"`
	// Call names an API call for which the emulator can't handle the injected fault. The check first injects the fault into that call too,
	// and must fail. It then runs again without injecting into that call.
	Call string `json:"call,omitempty"`
	// Properties lists the properties or attributes that the emulator gets wrong. The check first runs with them, and must fail. It then
	// runs again without them. An empty list means that the emulator can't pass the check at all.
	Properties []string `json:"properties"`
	Because    string   `json:"because"`
	// Source links to a record which shows that AWS behaves differently. It is required if the emulator keeps an old value and the other
	// emulator does not make the check, because AWS may keep that value too.
	Source string `json:"source,omitempty"`
}

// less returns a copy of the test case without the named properties. It is used to leave out the properties that an emulator gets wrong.
func (c Case) less(names []string) Case {
	for _, part := range []*map[string]any{&c.Properties, &c.Change, &c.Removed} {
		*part = maps.Clone(*part)
		for _, name := range names {
			delete(*part, name)
		}
	}
	c.Attributes = slices.DeleteFunc(slices.Clone(c.Attributes), func(a string) bool { return slices.Contains(names, a) })
	return c
}

// Cases returns all cases, sorted by file name.
func Cases() ([]Case, error) {
	names, err := fs.Glob(files, "testdata/*.json")
	if err != nil {
		return nil, err
	}
	var out []Case
	for _, name := range names {
		raw, err := files.ReadFile(name)
		if err != nil {
			return nil, err
		}
		var c Case
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		d.DisallowUnknownFields()
		if err := d.Decode(&c); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		c.Name = strings.TrimSuffix(strings.TrimPrefix(name, "testdata/"), ".json")
		out = append(out, c)
	}
	return out, nil
}

// resolve replaces the references in a test case's property value, such as Ref and Fn::GetAtt, with the values that refs returns.
func resolve(v any, refs func(id, attribute string) (any, error)) (any, error) {
	switch v := v.(type) {
	case map[string]any:
		if id, ok := v["Ref"].(string); ok && len(v) == 1 {
			return refs(id, "")
		}
		if at, ok := v["Fn::GetAtt"].([]any); ok && len(v) == 1 && len(at) == 2 {
			return refs(fmt.Sprint(at[0]), fmt.Sprint(at[1]))
		}
		if text, ok := v["Fn::Sub"].(string); ok && len(v) == 1 {
			return substitute(text, refs)
		}
		out := make(map[string]any, len(v))
		for _, k := range slices.Sorted(maps.Keys(v)) {
			e, err := resolve(v[k], refs)
			if err != nil {
				return nil, err
			}
			out[k] = e
		}
		return out, nil
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			r, err := resolve(e, refs)
			if err != nil {
				return nil, err
			}
			out[i] = r
		}
		return out, nil
	}
	return v, nil
}

func substitute(text string, refs func(id, attribute string) (any, error)) (any, error) {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		out.WriteString(before)
		if !found {
			return out.String(), nil
		}
		name, after, _ := strings.Cut(rest, "}")
		id, attribute, _ := strings.Cut(name, ".")
		v, err := refs(id, attribute)
		if err != nil {
			return nil, err
		}
		fmt.Fprint(&out, v)
		text = after
	}
}
