package drift

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Alike reports whether a live value may be AWS's spelling of a declared one. Services change the case, the order and the spacing, complete
// versions and ARNs, add fields, and leave out what is turned off.
func Alike(declared, live any) bool { return anySpelling.agrees("", declared, live) }

// settings matches the names of the lists to which AWS adds an item for each setting that the template leaves out.
var settings = lazy.Regexp(`(Attributes|Settings|Parameters|OptionsSpecifications|^Schema)$`)

// tolerance says whether another spelling of a value agrees with it.
type tolerance int

const (
	sameSpelling tolerance = iota
	anySpelling
)

// agrees reports whether the live value of a property or field has all that is declared. AWS may have reordered lists, added fields and
// settings, and left out what is turned off.
func (t tolerance) agrees(path string, declared, live any) bool {
	live = document(live)
	switch want := document(declared).(type) {
	case nil:
		return true
	case map[string]any:
		fields, _ := live.(map[string]any)
		for name, field := range want {
			if !t.agrees(name, field, t.fieldOf(fields, name)) {
				return false
			}
		}
		// An empty object can be a choice, as in {"Block": {}}.
		return t == anySpelling || len(want) > 0 || fields != nil
	case []any:
		items := jsonvalue.Items(live)
		onlyAddsRoot := len(items) == len(want)+1 && slices.ContainsFunc(items, isRootVolume) && !slices.ContainsFunc(want, isRootVolume)
		return (len(items) == len(want) || onlyAddsRoot || settings().MatchString(path)) && !slices.ContainsFunc(want, func(item any) bool {
			return !slices.ContainsFunc(items, func(other any) bool { return t.agrees("", item, other) })
		})
	}
	switch {
	case live == nil:
		return off(declared)
	case t == sameSpelling:
		return sameScalar(declared, live)
	}
	a := spelling(declared)
	b := spelling(live)
	return text(declared) == text(live) || a == b || completes(a, b) || completes(b, a) || isVersionOf(a, b) || (a == "latest" && strings.HasSuffix(path, "Version"))
}

// isRootVolume reports whether a list item has a device name that EC2 reserves for the root volume
// (https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/device_naming.html). An instance lists that volume with the declared ones.
func isRootVolume(item any) bool {
	fields, _ := item.(map[string]any)
	return slices.ContainsFunc([]string{"/dev/sda1", "/dev/xvda"}, func(name string) bool { return fields["Device"] == name || fields["DeviceName"] == name })
}

// sameScalar reports whether two scalars are equal. Services return numbers and booleans as strings, in a notation of their own.
func sameScalar(a, b any) bool {
	if _, isText := a.(string); isText {
		a, b = b, a
	}
	written, isText := b.(string)
	switch a.(type) {
	case bool:
		return strings.EqualFold(text(a), text(b))
	case json.Number:
		if isText {
			b = json.Number(written)
		}
	}
	return text(a) == text(b)
}

func document(v any) any {
	var parsed any
	if s, _ := v.(string); strings.ContainsAny(s, "{[") && json.Unmarshal([]byte(s), &parsed) == nil {
		return parsed
	}
	return v
}

func (t tolerance) fieldOf(fields map[string]any, name string) any {
	if v, found := fields[name]; found || t == sameSpelling {
		return v
	}
	for other, v := range fields {
		if strings.EqualFold(name, other) {
			return v
		}
	}
	return nil
}

func spelling(v any) string {
	var count int
	var unit string
	if _, err := fmt.Sscanf(fmt.Sprint(v), "rate(%d %3s", &count, &unit); err == nil {
		return fmt.Sprint("every ", count*map[string]int{"min": 1, "hou": 60, "day": 1440}[unit])
	}
	return strings.TrimRight(strings.ToLower(strings.Join(strings.Fields(fmt.Sprint(v)), " ")), "./")
}

// completes reports whether arn is the ARN of the resource or account with a name. API Gateway also completes "execute-api:/PATH" in the
// policy of a REST API, which can only be about that API.
func completes(name, arn string) bool {
	if path, isShort := strings.CutPrefix(name, "execute-api:/"); isShort {
		api, rest, _ := strings.Cut(arn, "/")
		return strings.HasPrefix(api, "arn:") && strings.Contains(api, ":execute-api:") && !strings.Contains(api, "*") && rest == path
	}
	return strings.HasPrefix(arn, "arn:") && name != "*" &&
		(strings.HasSuffix(arn, "/"+name) || strings.HasSuffix(arn, ":"+name) || strings.HasSuffix(arn, ":"+name+":root"))
}

func isVersionOf(short, full string) bool {
	return strings.Trim(short, "0123456789.") == "" && strings.HasPrefix(full, short+".")
}
