package sandbox

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// misread reads Ref and every attribute of a resource that lives here as the property of another resource does, and returns
// the first that is not what the sandbox has at its place, "" when all are.
func misread(typ *schema.Type, id string, model map[string]any) string {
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

// refOf writes the Ref that the schema describes from the values of the live resource.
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
			continue // a rule of the default bus goes by its name alone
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
