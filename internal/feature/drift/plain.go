package drift

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// managed are members that AWS keeps up itself, also where no schema says so.
var managed = lazy.Regexp(`^(Creat(ion|ed?)(Date|Time|Timestamp|At)|Last(Modified|Updated?)(Date|Time|Timestamp|At|By)?|(Updated|Modified)At|OwnerId|RevisionId)$`)

// identifier is an ARN, or an id as EC2 makes them.
var identifier = lazy.Regexp(`^(arn:|[a-z]+-[0-9a-f]{8,17}$)`)

// foreignTag begins the keys of the tags that AWS and the tools put on resources. An ECS capacity provider tags its Auto Scaling group.
var foreignTag = lazy.Regexp(`^((aws|slipway|cdkd):|AmazonECSManaged$)`)

// shape reads values by the schema of their type.
type shape struct{ *schema.Type }

func below(path []string, name string) []string { return append(slices.Clip(path), name) }

func (s shape) isTags(path []string) bool {
	return len(path) == 1 && (path[0] == "Tags" || path[0] == s.TagProperty)
}

// isReplica reports whether a path leads to a replica of a global table.
func (s shape) isReplica(path []string) bool {
	return s.Name == "AWS::DynamoDB::GlobalTable" && len(path) == 2 && path[0] == "Replicas"
}

// ignored reports whether a member says nothing of how the resource was set up, or can't be read.
func (s shape) ignored(path []string) bool {
	if len(path) == 1 && s.Properties[path[0]] == nil {
		return len(s.Properties) > 0 || managed().MatchString(path[0])
	}
	if len(path) > 1 && s.At(path) == nil && !s.isTags(path[:1]) {
		// Another tool's baseline may have members of the service's own model.
		if around := s.At(path[:len(path)-1]); around != nil && around.Kind == schema.KindObject && path[len(path)-1] != "*" {
			of := s.Definitions[around.Ref]
			return of != nil && !of.Open && len(of.Properties) > 0
		}
	}
	return s.IsReadOnly(path) || s.IsWriteOnly(path)
}

// plain is a value without what does not count: documents are parsed, tags are a map, lists without an order are sorted, and what is
// empty or ignored is nil. An object that has no members to begin with stays, as in {"Block": {}}.
func (s shape) plain(path []string, v any) any {
	if s.ignored(path) {
		return nil
	}
	switch v := v.(type) {
	case string:
		var document map[string]any
		if strings.HasPrefix(strings.TrimSpace(v), "{") && json.Valid([]byte(v)) && format.Unmarshal([]byte(v), &document) == nil {
			return s.plain(path, document)
		}
		if v == "" && !s.isTags(path[:1]) {
			return nil
		}
	case map[string]any:
		return s.plainObject(path, v)
	case []any:
		if byKey, ok := tags(v); ok && s.isTags(path) {
			return s.plainObject(path, byKey)
		}
		return s.plainList(path, v)
	}
	return v
}

func (s shape) plainObject(path []string, v map[string]any) any {
	out := map[string]any{}
	for name, member := range v {
		if s.isReplica(path) && off(member) {
			continue // A deploy doesn't read the features that the template leaves out, and drift detection reads them as off.
		}
		if member = s.plain(below(path, name), member); member != nil && !(s.isTags(path) && foreignTag().MatchString(name)) {
			out[name] = member
		}
	}
	if p := s.At(path); len(out) == 0 && (len(v) > 0 || len(path) == 1 || p != nil && p.Kind == schema.KindMap) {
		return nil
	}
	return out
}

func (s shape) plainList(path []string, v []any) any {
	policy := slices.Contains(path, "Statement") && (s.At(path) == nil || s.At(path).Kind == schema.KindJSON)
	out := make([]any, len(v))
	for i, item := range v {
		out[i] = s.plain(below(path, "*"), item)
	}
	switch {
	case len(out) == 0:
		return nil
	case len(out) == 1 && policy: // to IAM that is the item itself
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

// unordered: the schema says so, or the list has tags or identifiers. Layers override each other.
func (s shape) unordered(path []string, list []any) bool {
	if p := s.At(path); p != nil && p.Of(schema.KindList) != nil && p.Of(schema.KindList).Unordered {
		return true
	}
	_, tagged := tags(list)
	return tagged || path[0] != "Layers" && !slices.ContainsFunc(list, func(item any) bool {
		id, _ := item.(string)
		return !identifier().MatchString(id)
	})
}

// tags are the values of a list of tags by their keys.
func tags(list []any) (map[string]any, bool) {
	byKey := map[string]any{}
	for _, item := range list {
		tag, _ := item.(map[string]any)
		key, ok := tag["Key"].(string)
		if !ok || byKey[key] != nil {
			return nil, false
		}
		if byKey[key] = tag; len(tag) == 2 && tag["Value"] != nil {
			byKey[key] = tag["Value"]
		}
	}
	return byKey, true
}

// text is the same for plain values that mean the same: 5, 5.0 and "5".
func text(v any) string {
	body, _ := json.Marshal(secret.Leaves(v, func(leaf any) any { // made of texts alone
		if n, ok := leaf.(json.Number); ok && strings.ContainsAny(string(n), ".eE") {
			if f, err := n.Float64(); err == nil {
				return strconv.FormatFloat(f, 'f', -1, 64)
			}
		}
		return fmt.Sprint(leaf)
	}))
	return string(body)
}
