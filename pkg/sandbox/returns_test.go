package sandbox

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// attributeMismatch evaluates Ref and every Fn::GetAtt of a sandbox resource. It describes the first value that differs from the sandbox's, or
// returns "".
func attributeMismatch(typ *schema.Type, id string, model map[string]any) string {
	const made = "Made"
	resolver := intrinsic.NewResolver(&intrinsic.Scope{
		Template:  &template.Template{Resources: map[string]*template.Resource{made: {LogicalID: made, Type: typ.Name}}},
		Pseudo:    intrinsic.PseudoFor(DefaultAccount, DefaultRegion, "S"),
		Resources: map[string]intrinsic.Resource{made: {Type: typ.Name, PhysicalID: id, Attributes: model}},
	})
	got, err := resolver.Resolve(map[string]any{"Ref": made}, "Properties.P")
	if err != nil {
		return err.Error()
	}
	if want := refOf(typ, id, model); got != want {
		return fmt.Sprintf("Ref is %v, want %s", got, want)
	}
	for _, name := range slices.Sorted(maps.Keys(typ.Attributes)) {
		want, there := get(model, strings.ReplaceAll(name, ".", "/"))
		if !there || want == nil {
			continue
		}
		got, err := resolver.Resolve(map[string]any{"Fn::GetAtt": []any{made, name}}, "Properties.P")
		if err != nil {
			return err.Error()
		}
		if !reflect.DeepEqual(got, want) {
			return fmt.Sprintf("%s is %v, want %v", name, got, want)
		}
	}
	return ""
}

// refOf builds the Ref value of a live resource, in the format that the schema describes.
func refOf(typ *schema.Type, id string, model map[string]any) string {
	parts := strings.Split(id, "|")
	var values []string
	ref := typ.RefTemplate
	for _, path := range typ.RefPaths() {
		v := getString(model, path)
		if i := slices.Index(typ.PrimaryIdentifier, path); v == "" && i >= 0 && len(parts) == len(typ.PrimaryIdentifier) {
			v = parts[i]
		}
		if v == "" && typ.Name == "AWS::Events::Rule" {
			continue // the Ref of a rule on the default bus is only its name
		}
		if v == "" {
			return id
		}
		values = append(values, v)
		ref = strings.ReplaceAll(ref, "${"+path+"}", v)
	}
	switch {
	case len(values) == 0:
		return id
	case ref != "":
		return ref
	}
	return strings.Join(values, "|")
}
