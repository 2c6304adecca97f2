package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
)

// The expiration of a disabled rule counts as none. Losses judges each change by itself, so such a change needs the whole rule.

// isOneRuleChange reports whether the values at a path are a rule whose expiration is changed while it is off, or is turned on.
func (c *comparer) isOneRuleChange(path []string, old, desired any) bool {
	if c.t == nil {
		return false
	}
	return slices.ContainsFunc(resourcetype.Of(c.t.Name).Safeguards, func(s resourcetype.Safeguard) bool {
		if s.Status == "" {
			return false
		}
		field, matches := below(strings.Split(s.Status, "."), path)
		if !matches || len(field) != 1 {
			return false
		}
		setting := strings.Split(s.Path, ".")[len(path):]
		was, _ := jsonvalue.Field(old, setting...)
		is, _ := jsonvalue.Field(desired, setting...)
		if isDisabled(desired, field[0]) {
			return is != nil && !jsonvalue.Equal(was, is)
		}
		return is != nil && mayBeDisabled(old, field[0])
	})
}

func isDisabled(rule any, field string) bool {
	status, _ := jsonvalue.Field(rule, field)
	text, _ := status.(string)
	return text == resourcetype.Disabled
}

// mayBeDisabled is also true for a status that is masked, or a dynamic reference.
func mayBeDisabled(rule any, field string) bool {
	status, _ := jsonvalue.Field(rule, field)
	text, isText := status.(string)
	return isText && text != resourcetype.Enabled
}

// withoutDisabled returns a change in which the rules that turn a setting off are empty.
func withoutDisabled(s resourcetype.Safeguard, pc PropertyChange) PropertyChange {
	if toStatus, matches := below(strings.Split(s.Status, "."), strings.Split(pc.Path, ".")); s.Status != "" && matches && len(toStatus) > 0 {
		pc.Old = emptyRules(pc.Old, toStatus, mayBeDisabled)
		pc.New = emptyRules(pc.New, toStatus, isDisabled)
	}
	return pc
}

// emptyRules returns a copy of a value in which the rules that are off have no fields. toStatus leads from the value to their status.
func emptyRules(v any, toStatus []string, off func(rule any, field string) bool) any {
	if len(toStatus) == 1 {
		if off(v, toStatus[0]) {
			return map[string]any{}
		}
		return v
	}
	if items, isList := v.([]any); isList {
		items = slices.Clone(items)
		for i, item := range items {
			items[i] = emptyRules(item, toStatus[1:], off)
		}
		return items
	}
	inner, _ := jsonvalue.Field(v, toStatus[0])
	return jsonvalue.Replace(v, toStatus[:1], emptyRules(inner, toStatus[1:], off))
}
