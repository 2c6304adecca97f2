package sdk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// SharedList describes a list of which an update removes only the items of the previous template, because others add items too. If a secret
// has named such an item, the previous properties may have a placeholder in place of its value, which matches no live item.
type SharedList struct {
	Property string
	// Identity has the fields that say which item it is.
	Identity []string
	// Undeclared returns the live items that the new template lacks, and that are not known to belong to another resource.
	Undeclared func() ([]map[string]any, error)
	// Same reports whether two items without placeholders are the same one.
	Same func(a, b map[string]any) bool
	// Verbatim reports whether the service returns a live item exactly as it was sent. It may be nil.
	Verbatim func(live map[string]any) bool
}

// PreviousItems returns the previous items of a list, with the live values in place of their placeholders. It finds those by their digests,
// and leaves out an item that it can't find. It fails while the live list has an undeclared item that may be such a one.
func (c *Call[C]) PreviousItems(ctx context.Context, list SharedList) ([]any, error) {
	previous, _ := c.Previous[list.Property].([]any)
	if c.WasSent == nil || !slices.ContainsFunc(previous, func(item any) bool { return len(list.hiddenFields(item)) > 0 }) {
		return previous, nil
	}

	live, err := list.Undeclared()
	if err != nil {
		return nil, err
	}

	var known []any
	var suspects []map[string]any
	for i, item := range previous {
		model, _ := item.(map[string]any)
		if len(list.hiddenFields(item)) == 0 {
			known = append(known, item)
			continue
		}

		found, possible := list.search(ctx, c.WasSent, i, model, live)
		if found != nil {
			known = append(known, found)
		}
		suspects = append(suspects, possible...)
	}

	suspects = slices.DeleteFunc(suspects, func(item map[string]any) bool {
		return slices.ContainsFunc(jsonvalue.Objects(known), func(ours map[string]any) bool { return list.Same(ours, item) })
	})
	if len(suspects) > 0 && !c.Undoing { // A rollback has the values that its deploy has added.
		return nil, list.unknownItem()
	}
	return known, nil
}

// search compares the live items with the previous item at an index. It returns the one that was sent, and those that may have been.
func (l SharedList) search(
	ctx context.Context, wasSent provider.WasSent, index int, item map[string]any, live []map[string]any,
) (found map[string]any, possible []map[string]any) {
	for _, candidate := range live {
		filled := maps.Clone(item)
		sent := true
		certain := true
		complete := true
		for _, field := range l.hiddenFields(item) {
			filled[field] = candidate[field]
			isSame, isCertain := wasSent(ctx, []string{l.Property, strconv.Itoa(index), field}, Text(candidate[field]))
			sent = sent && isSame
			certain = certain && isCertain
			complete = complete && candidate[field] != nil
		}

		switch {
		case !complete || !l.Same(filled, candidate):
		case sent && certain:
			return filled, nil
		case sent:
			found = filled
		case !certain || l.Verbatim == nil || !l.Verbatim(candidate):
			possible = append(possible, candidate)
		}
	}
	return found, possible
}

// hiddenFields returns the fields of an item's identity that have a placeholder.
func (l SharedList) hiddenFields(item any) []string {
	model, _ := item.(map[string]any)
	return slices.DeleteFunc(slices.Clone(l.Identity), func(field string) bool {
		text, _ := model[field].(string)
		return text != "***" && !strings.Contains(text, "{{resolve:")
	})
}

func (l SharedList) unknownItem() error {
	return &provider.Error{
		Kind: provider.KindFailed, Code: provider.CodeOldItemUnknown,
		Message: fmt.Sprintf("a secret whose earlier value is unknown has named an item of %s, and AWS has an item that may be that one. "+
			"Remove the old item by hand, add the other items like it to %[1]s, and deploy again", l.Property),
	}
}
