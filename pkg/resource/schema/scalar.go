package schema

import (
	"fmt"
	"strconv"
	"strings"
)

// IsNumberOrBoolean reports whether the schema makes the value at a path a number or a boolean, and the value is one. Such a value can't
// be a secret that somebody has typed in. t may be nil.
func (t *Type) IsNumberOrBoolean(path []string, value any) bool {
	if t == nil || t.At(path) == nil {
		return false
	}
	text := fmt.Sprint(value)
	switch t.At(path).Kind {
	case KindBoolean:
		return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
	case KindInteger, KindNumber:
		_, err := strconv.ParseFloat(text, 64)
		return err == nil
	}
	return false
}
