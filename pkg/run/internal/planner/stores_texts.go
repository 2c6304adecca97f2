package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/texts"
)

// This file says which texts of a resource can use a store, and how they are read.

const policyStatements = "Statement"

// mayUseStore reports whether a value at a path can be the use of a store. A policy's statements only allow a use, and a description is
// only for people.
func mayUseStore(path []string, value any) bool {
	if slices.Contains(path, policyStatements) {
		return false
	}

	// An object such as StageDescription has settings.
	_, isObject := value.(map[string]any)
	_, isList := value.([]any)
	if len(path) == 0 || isObject || isList {
		return true
	}
	key := path[len(path)-1]
	return !strings.HasSuffix(key, "Description") && key != "Comment"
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
