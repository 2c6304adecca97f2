package drift

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// Alike reports whether a live value may be AWS's spelling of a declared one. Services change the case, the order and the spacing, complete
// versions and ARNs, add fields, and leave out what is turned off.
func Alike(declared, live any) bool { return AlikeAt("", declared, live) }

// settings matches the names of the lists to which AWS adds an item for each setting that the template leaves out.
var settings = lazy.Regexp(`(Attributes|Settings|Parameters|OptionsSpecifications|^Schema)$`)

// AlikeAt is Alike for the value of a property or field.
func AlikeAt(path string, declared, live any) bool {
	live = document(live)
	switch want := document(declared).(type) {
	case nil:
		return true
	case map[string]any:
		fields, _ := live.(map[string]any)
		for name, field := range want {
			if !AlikeAt(name, field, fieldOf(fields, name)) {
				return false
			}
		}
		return true
	case []any:
		items := jsonvalue.Items(live)
		return (len(items) == len(want) || settings().MatchString(path)) && !slices.ContainsFunc(want, func(item any) bool {
			return !slices.ContainsFunc(items, func(other any) bool { return Alike(item, other) })
		})
	}
	if live == nil {
		return off(declared)
	}
	a := spelling(declared)
	b := spelling(live)
	return text(declared) == text(live) || a == b || completes(a, b) || completes(b, a) || isVersionOf(a, b) || (a == "latest" && strings.HasSuffix(path, "Version"))
}

func document(v any) any {
	var parsed any
	if s, _ := v.(string); strings.ContainsAny(s, "{[") && json.Unmarshal([]byte(s), &parsed) == nil {
		return parsed
	}
	return v
}

func fieldOf(fields map[string]any, name string) any {
	if v, found := fields[name]; found {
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

// completes reports whether arn is the ARN of the resource or account with a name.
func completes(name, arn string) bool {
	return strings.HasPrefix(arn, "arn:") && name != "*" &&
		(strings.HasSuffix(arn, "/"+name) || strings.HasSuffix(arn, ":"+name) || strings.HasSuffix(arn, ":"+name+":root"))
}

func isVersionOf(short, full string) bool {
	return strings.Trim(short, "0123456789.") == "" && strings.HasPrefix(full, short+".")
}
