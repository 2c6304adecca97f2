package mapped

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Text returns the scalar at a path (see jsonapi.At) as a string, or "".
func Text(v any, path string) string { return sdk.Text(jsonapi.At(v, path)) }

// Int is the number at a path, 0 when there is none.
func Int(v any, path string) int {
	n, _ := strconv.ParseFloat(Text(v, path), 64)
	return int(n)
}

// True reports whether the value at a path is true.
func True(v any, path string) bool { return strings.EqualFold(Text(v, path), "true") }

// List is the list at a path.
func List(v any, path string) []any {
	list, _ := jsonapi.At(v, path).([]any)
	return list
}

// Object returns a copy of the object at a path, without the listed fields. It is never nil.
func Object(v any, path string, without ...string) Doc {
	out := Doc{}
	if object, ok := sdk.Parsed(jsonapi.At(v, path)).(Doc); ok {
		maps.Copy(out, object)
	}
	for _, name := range without {
		delete(out, name)
	}
	return out
}

// Move renames a field, if it exists.
func Move(d Doc, from, to string) {
	if v, ok := d[from]; ok {
		delete(d, from)
		d[to] = v
	}
}

// Default sets a field if it is missing.
func Default(d Doc, name string, v any) {
	if jsonapi.At(d, name) == nil {
		d[name] = v
	}
}

// Unhandled builds a value for Kind.Unhandled. It maps each of the space-separated properties to the same explanation of why the provider
// can't set the property.
func Unhandled(properties, why string) map[string]string {
	out := map[string]string{}
	for name := range strings.FieldsSeq(properties) {
		out[name] = why
	}
	return out
}

// Templates maps names to strings with these placeholders:
//
//	{id} {0} {1} {2}                      the physical ID, and its parts between "|"
//	{Name} {Input/Name}                   a property, from the template or else from the state
//	{.name}                               a field of the resource, as the service describes it
//	{partition} {region} {account} {dns}  the resource's partition, region, account and URL suffix
//	{arn:service}                         the ARN prefix arn:{partition}:service:{region}:{account}
//	{a,b}                                 the first of these placeholders that has a value
//
// A string is omitted if one of its placeholders has no value.
type Templates map[string]string

func (t Templates) fill(c *Call, described Doc) Doc {
	out := Doc{}
	for name, template := range t {
		if text := fill(template, c, described); text != "" {
			out[name] = text
		}
	}
	return out
}

func fill(template string, c *Call, described Doc) string {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(template, "{")
		out.WriteString(before)
		if !found {
			return out.String()
		}
		var names, text string
		names, template, _ = strings.Cut(rest, "}")
		for name := range strings.SplitSeq(names, ",") {
			text = cmp.Or(text, valueOf(name, c, described))
		}
		if text == "" {
			return ""
		}
		out.WriteString(text)
	}
}

func valueOf(name string, c *Call, described Doc) string {
	switch name {
	case "id":
		return c.PhysicalID
	case "0", "1", "2":
		return Text(sdk.Models(strings.Split(c.PhysicalID, "|")), name)
	case "partition":
		return sdk.Partition(c.Region)
	case "region":
		return c.Region
	case "account":
		return c.Account
	case "dns":
		return intrinsic.URLSuffixOf(c.Region)
	}
	if service, ok := strings.CutPrefix(name, "arn:"); ok {
		return fill("arn:{partition}:"+service+":{region}:{account}", c, nil)
	}
	if path, ok := strings.CutPrefix(name, "."); ok {
		return Text(described, path)
	}
	property, path, _ := strings.Cut(name, "/")
	return Text(c.Known(property), path)
}
