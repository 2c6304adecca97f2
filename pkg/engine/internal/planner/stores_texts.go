package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// This file says which texts of a resource can use a store, and how they are read.

const policyStatements = "Statement"

// mayUseStore reports whether a value of the reader can be the use of a store. The path begins at the reader's properties. A policy's
// statements only allow a use, and a description is only for people.
func (r storeReader) mayUseStore(path []string, value any) bool {
	_, isObject := value.(map[string]any)
	_, isList := value.([]any)
	if isObject || isList { // An object such as StageDescription has settings.
		return !slices.Contains(path, policyStatements)
	}
	if len(path) == 0 {
		return true
	}

	// A variable may be named Statement too, but it has no fields.
	return !slices.Contains(path[:len(path)-1], policyStatements) && !r.isDescription(path)
}

// isDescription reports whether the schema declares a description at a path. The user chooses the keys of a map, so they prove nothing.
func (r storeReader) isDescription(path []string) bool {
	key := path[len(path)-1]
	if !strings.HasSuffix(key, "Description") && key != "Comment" {
		return false
	}

	t, known := schema.Lookup(r.typeName)
	if !known || t.At(path) == nil {
		return false
	}
	parent := t.At(path[:len(path)-1])
	return parent == nil || parent.Of(schema.KindMap) == nil
}

// decodedText returns the script that a text has in Base64, as user data does. It returns any other text as it is.
func decodedText(text string) string {
	if script, encoded := texts.FromBase64(text); encoded {
		return script
	}
	return text
}

// decoded applies decodedText to each text of a value.
func decoded(value any) any {
	return jsonvalue.Map(value, func(leaf any) any {
		if text, ok := leaf.(string); ok {
			return decodedText(text)
		}
		return leaf
	})
}
