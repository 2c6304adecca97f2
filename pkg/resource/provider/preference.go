package provider

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// TypePatterns select resource types. Each is "all", a type name, or a pattern such as "AWS::RDS::*", in any letter case.
type TypePatterns []string

// Match reports whether one of the patterns selects a type.
func (patterns TypePatterns) Match(typeName string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(strings.ToLower(pattern), strings.ToLower(typeName))
		return matched || strings.EqualFold(pattern, "all")
	})
}

// Check returns an error for the first pattern that selects no type, because it is probably misspelled.
func (patterns TypePatterns) Check() error {
	for _, pattern := range patterns {
		if slices.ContainsFunc(schema.Names(), TypePatterns{pattern}.Match) {
			continue
		}
		if near := schema.Suggest(pattern); len(near) > 0 {
			return fmt.Errorf("%q matches no resource type; did you mean %s?", pattern, near[0]) //nolint:revive // the message is a question, so it ends with a question mark
		}
		return fmt.Errorf("%q matches no resource type", pattern)
	}
	return nil
}
