package sandbox

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestAnUpdateOfTagsRemovesOnlyThoseThatWereDeclared(t *testing.T) {
	asList := func(keys ...string) any {
		var tags []any
		for _, key := range keys {
			tags = append(tags, map[string]any{"Key": key, "Value": "v"})
		}
		return tags
	}
	asMap := func(keys ...string) any {
		tags := map[string]any{}
		for _, key := range keys {
			tags[key] = "v"
		}
		return tags
	}

	for name, tags := range map[string]func(...string) any{"a list": asList, "a map": asMap} {
		o := operation{t: &schema.Type{TagProperty: "Tags"}}
		o.known = map[string]any{"Tags": tags("old")}
		o.desired = map[string]any{"Tags": tags("new")}
		updated := format.Clone(o.desired)

		o.keepOtherTags(updated, map[string]any{"Tags": tags("old", "scanned")})

		if want := tags("new", "scanned"); !reflect.DeepEqual(updated["Tags"], want) {
			t.Errorf("%s: the tags are %v, want %v", name, updated["Tags"], want)
		}
	}
}
