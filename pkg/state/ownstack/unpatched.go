package ownstack

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Unpatched returns the dotted paths whose change takes an update from Cloud Control to a stack of its own, because a patch would succeed
// without making it. The result is empty if the resource can't have such a stack. t and before may be nil.
func Unpatched(t *schema.Type, before *state.Resource, desired map[string]any) []string {
	if before == nil || !Eligible(before.ResourceType) || ImportIdentifier(t, before) == nil {
		return nil
	}

	edit := resourcetype.Edit{Type: before.ResourceType, Before: before.Properties, After: desired}
	removed := slices.DeleteFunc(livemodel.Kept(t, before.Properties, desired), func(path string) bool { return isRewritten(edit, path) })
	if edit.PromotesReplica() {
		removed = append(removed, resourcetype.ReplicaSource)
	}
	return collections.SortUnique(slices.Concat(edit.IgnoredByCloudControl(), removed))
}

// CanBeTemporary reports whether CloudFormation can make an update in a stack that is deleted afterwards. It can't if the update changes
// the resource's identifier, because only the stack would then know the resource. t and before may be nil.
func CanBeTemporary(t *schema.Type, before *state.Resource, desired map[string]any) bool {
	importable := before != nil && Eligible(before.ResourceType) && ImportIdentifier(t, before) != nil
	return importable && len(livemodel.ChangedIdentifier(t, before.Properties, desired)) == 0
}

// isRewritten reports whether an edit adds a field beside a nested one that it removes, as S3Key in place of a function's Code.ZipFile. The
// handler then gets the setting in its new form.
func isRewritten(edit resourcetype.Edit, dotted string) bool {
	path := strings.Split(dotted, ".")
	parent := path[:len(path)-1]
	if len(parent) == 0 {
		return false
	}

	was, _ := jsonvalue.Field(edit.Before, parent...)
	is, _ := jsonvalue.Field(edit.After, parent...)
	had, _ := was.(map[string]any)
	has, _ := is.(map[string]any)
	return slices.ContainsFunc(slices.Collect(maps.Keys(has)), func(name string) bool { return had[name] == nil })
}
