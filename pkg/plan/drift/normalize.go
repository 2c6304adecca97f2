package drift

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// managed matches the names of fields that AWS maintains itself, such as CreationDate, even if the schema does not mark them as read-only.
var managed = lazy.Regexp(`^(Creat(ion|ed?)(Date|Time|Timestamp|At)|Last(Modified|Updated?)(Date|Time|Timestamp|At|By)?|(Updated|Modified)At|OwnerId|RevisionId)$`)

// identifier matches an ARN or an EC2-style ID, such as sg-0123abcd.
var identifier = lazy.Regexp(`^(arn:|[a-z]+-[0-9a-f]{8,17}$)`)

// foreignTag matches the keys of the tags that users don't set themselves. AWS, Slipway and cdkd (a similar deploy tool) add them.
// AmazonECSManaged is the tag that an ECS capacity provider puts on its Auto Scaling group.
var foreignTag = lazy.Regexp(`^((aws|slipway|cdkd):|AmazonECSManaged$)`)

// shape wraps the schema of a resource type, with methods that normalize and compare property values.
type shape struct {
	*schema.Type
	// embedded is set if Type extends it. additions has the paths of those that the resource uses.
	embedded  *schema.Type
	additions [][]string
}

func below(path []string, name string) []string { return append(slices.Clip(path), name) }

func (s shape) isTags(path []string) bool {
	return len(path) == 1 && (path[0] == "Tags" || path[0] == s.TagProperty)
}

// isReplica reports whether a path leads to a replica of a global table.
func (s shape) isReplica(path []string) bool {
	return len(path) == 2 && path[0] == "Replicas" && resourcetype.Of(s.Name).HasReplicas
}

// ignored reports whether a field is not part of the resource's configuration, or can't be read.
func (s shape) ignored(path []string) bool {
	isPath := func(added []string) bool {
		return slices.EqualFunc(added, path, func(a, b string) bool { return a == b || a == "*" })
	}
	if s.embedded != nil && (shape{Type: s.embedded}).ignored(path) && !slices.ContainsFunc(s.additions, isPath) {
		return true
	}
	if len(path) == 1 && s.Properties[path[0]] == nil {
		return len(s.Properties) > 0 || managed().MatchString(path[0])
	}
	if len(path) > 1 && s.At(path) == nil && !s.isTags(path[:1]) {
		// Another tool may have recorded the expected values. They can then contain fields that exist in the service's API but not in the
		// resource schema.
		if parent := s.At(path[:len(path)-1]); parent != nil && parent.Kind == schema.KindObject && path[len(path)-1] != "*" {
			of := s.Definitions[parent.Ref]
			return of != nil && !of.Open && len(of.Properties) > 0
		}
	}
	return s.IsReadOnly(path) || s.IsWriteOnly(path)
}

// normalize returns a value in the form in which it is compared: JSON documents are parsed, tags become a map, unordered lists are sorted,
// and empty or ignored values become nil. A nested object that was empty to begin with is kept, as in {"Block": {}}.
func (s shape) normalize(path []string, v any) any {
	if s.ignored(path) {
		return nil
	}
	switch v := v.(type) {
	case string:
		var document map[string]any
		if strings.HasPrefix(strings.TrimSpace(v), "{") && json.Valid([]byte(v)) && format.Unmarshal([]byte(v), &document) == nil {
			return s.normalize(path, document)
		}
		if v == "" && !s.isTags(path[:1]) {
			return nil
		}
	case map[string]any:
		return s.normalizeObject(path, v)
	case []any:
		if byKey, ok := tags(v); ok && s.isTags(path) {
			return s.normalizeObject(path, byKey)
		}
		return s.normalizeList(path, v)
	}
	return v
}

func (s shape) normalizeObject(path []string, v map[string]any) any {
	out := map[string]any{}
	computed := resourcetype.HandlersOf(s.Name).Computed
	for name, field := range v {
		if name == computed.Field && v[computed.From] != nil && slices.Equal(path, []string{computed.In}) {
			continue
		}
		if s.isReplica(path) && off(field) {
			// Skip the disabled features of a global table replica, so that they don't show as drift. If the template omits a feature, a
			// drift check reads the feature's status, but the values that were recorded after the deploy lack it.
			continue
		}
		if field = s.normalize(below(path, name), field); field != nil && !(s.isTags(path) && foreignTag().MatchString(name)) {
			out[name] = field
		}
	}
	if p := s.At(path); len(out) == 0 && (len(v) > 0 || len(path) == 1 || p != nil && p.Kind == schema.KindMap) {
		return nil
	}
	return out
}

func (s shape) normalizeList(path []string, v []any) any {
	policy := slices.Contains(path, "Statement") && (s.At(path) == nil || s.At(path).Kind == schema.KindJSON)
	out := make([]any, 0, len(v))
	for _, item := range v {
		if !resourcetype.ComesAndGoes(s.Name, path[0], item) {
			out = append(out, s.normalize(below(path, "*"), item))
		}
	}
	switch {
	case len(out) == 0:
		return nil
	case len(out) == 1 && policy: // In an IAM policy, ["x"] is equivalent to "x".
		return out[0]
	case !policy && !s.unordered(path, v):
		return out
	}
	byText := map[string][]any{}
	for _, item := range out {
		key := text(item)
		byText[key] = append(byText[key], item)
	}
	out = out[:0]
	for _, key := range slices.Sorted(maps.Keys(byText)) {
		out = append(out, byText[key]...)
	}
	return out
}

// unordered reports whether the order of a list is irrelevant: the schema or the type's facts say so, or the items are tags or
// identifiers. Lambda layers are an exception, because later ones override earlier ones.
func (s shape) unordered(path []string, list []any) bool {
	if p := s.At(path); p != nil && p.Of(schema.KindList) != nil && p.Of(schema.KindList).Unordered {
		return true
	}
	if slices.Contains(resourcetype.Of(s.Name).UnorderedLists, strings.Join(path, ".")) {
		return true
	}
	_, tagged := tags(list)
	return tagged || path[0] != "Layers" && !slices.ContainsFunc(list, func(item any) bool {
		id, _ := item.(string)
		return !identifier().MatchString(id)
	})
}

// tags converts a list of tags to a map by key. It returns false if an item is not a tag, or if a key is repeated.
func tags(list []any) (map[string]any, bool) {
	byKey := map[string]any{}
	for _, item := range list {
		tag, _ := item.(map[string]any)
		key, ok := tag["Key"].(string)
		if !ok || byKey[key] != nil {
			return nil, false
		}
		byKey[key] = tag
		if len(tag) == 2 && tag["Value"] != nil {
			byKey[key] = tag["Value"]
		}
	}
	return byKey, true
}

// text encodes a normalized value as a string for comparison. Equivalent values, such as 5, 5.0 and "5", give the same string.
func text(v any) string {
	body, _ := json.Marshal(secret.Leaves(v, func(leaf any) any { // All leaves are strings, so this can't fail.
		if n, ok := leaf.(json.Number); ok && strings.ContainsAny(string(n), ".eE") {
			if f, err := n.Float64(); err == nil {
				return strconv.FormatFloat(f, 'f', -1, 64)
			}
		}
		return fmt.Sprint(leaf)
	}))
	return string(body)
}
