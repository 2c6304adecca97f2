package cloudfront

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudfront"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// submit is like sdk.Submit, but encodes each list as an object with Items and Quantity, as CloudFront requires.
func submit[In, Out any](ctx context.Context, call func(context.Context, *In, ...func(*cloudfront.Options)) (*Out, error), in *In, values map[string]any) (*Out, error) {
	values, _ = counted(values, reflect.TypeFor[In]()).(map[string]any)
	return sdk.Submit(ctx, call, in, values, nil)
}

// counted converts each list in a template's value to CloudFront's form, an object with Items and Quantity. It does so only where the SDK's
// Go type t has that form.
func counted(v any, t reflect.Type) any {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	list, isList := v.([]any)
	if isList && t.Kind() == reflect.Slice {
		out := make([]any, len(list))
		for i, e := range list {
			out[i] = counted(e, t.Elem())
		}
		return out
	}
	object, isObject := v.(map[string]any)
	if t.Kind() != reflect.Struct || !isList && !isObject {
		return v
	}
	if isList {
		object = map[string]any{"Items": list}
	}
	out := map[string]any{}
	for name, e := range object {
		if f, ok := t.FieldByNameFunc(func(field string) bool { return strings.EqualFold(field, name) }); ok {
			e = counted(e, f.Type)
		}
		out[name] = e
	}
	if _, ok := t.FieldByName("Quantity"); ok {
		items, _ := out["Items"].([]any)
		out["Quantity"] = len(items)
		if len(items) == 0 {
			delete(out, "Items")
		}
		if _, ok := t.FieldByName("Enabled"); ok {
			out["Enabled"] = len(items) > 0
		}
	}
	return out
}

// countedInTemplates names the lists that a template already writes in the form of CloudFront's API: an object with Items and Quantity.
var countedInTemplates = []string{"OriginGroups", "Members", "StatusCodes", "GeoRestriction"}

// uncounted converts a CloudFront response to JSON values. Each object with Items and Quantity becomes a plain list.
func uncounted(response any) map[string]any {
	tree := sdk.Tree(response)
	uncount(tree)
	return tree
}

func uncount(v any) {
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			uncount(e)
		}
	case map[string]any:
		for name, e := range v {
			uncount(e)
			if list, ok := e.(map[string]any); ok && list["Quantity"] != nil && !slices.Contains(countedInTemplates, name) {
				v[name] = list["Items"]
				if name == "AllowedMethods" {
					v["CachedMethods"] = list["CachedMethods"]
				}
			}
		}
	}
}
