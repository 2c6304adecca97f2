package physical

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ChangedValue is an ID or an attribute that has another value than its readers know. To is empty if the new value is not known yet.
type ChangedValue struct{ From, To string }

// ChangedValues compares two entries of a resource, and returns the scalar attributes that differ, by name. The physical ID counts as the
// attribute Id. It leaves out secrets. Either entry may be nil.
func ChangedValues(was, now *state.Resource) map[string]ChangedValue {
	if was == nil || now == nil {
		return nil
	}
	changes := map[string]ChangedValue{}
	fresh := collections.Merge(now.Attributes, map[string]any{"Id": now.PhysicalID})
	for name, old := range collections.Merge(was.Attributes, map[string]any{"Id": was.PhysicalID}) {
		from, _ := jsonvalue.FormatScalar(old)
		to, _ := jsonvalue.FormatScalar(fresh[name])
		if from != to && from != "" && to != "" && !strings.Contains(from+" "+to, "***") {
			changes[name] = ChangedValue{from, to}
		}
	}
	return changes
}

// distinctive is the length from which a value can be recognized wherever it occurs.
const distinctive = 8

// Identifies reports whether the text of a property is certain to have the old value of an attribute. A short value, such as the number of
// a version, counts only in a property that is named after the attribute.
func (c ChangedValue) Identifies(attribute, property, text string) bool {
	return c.isIn(text) && (len(c.From) >= distinctive || strings.HasSuffix(property, attribute))
}

func (c ChangedValue) isIn(text string) bool {
	hasNew := c.To != "" && ofValues.has(text, c.To)
	return text == c.From || (len(c.From) >= distinctive && ofValues.has(text, c.From) && !hasNew)
}

// Outdates reports whether a scalar within a value may have the old value in place of the new one.
func (c ChangedValue) Outdates(value any) bool {
	return jsonvalue.Any(value, func(leaf any) bool {
		text, isScalar := jsonvalue.FormatScalar(leaf)
		return isScalar && c.isIn(text)
	})
}
