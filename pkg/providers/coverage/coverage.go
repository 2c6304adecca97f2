// Package coverage lists the types that have an SDK provider and the properties that each provider can set. It lets code choose between an
// SDK provider and Cloud Control as a real deploy does, without linking the AWS service clients. The data is generated from the providers
// (SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance), and a test checks that it is current.
package coverage

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
)

//go:embed coverage.json
var data []byte

// Coverage maps each type name to the properties that the type's SDK provider can set.
type Coverage map[string][]string

// Load returns the coverage of this release.
var Load = sync.OnceValue(func() Coverage {
	var c Coverage
	if err := json.Unmarshal(data, &c); err != nil {
		panic(fmt.Sprintf("the coverage of SDK providers: %v", err)) // The data is embedded, so this is a bug.
	}
	return c
})

// Types are the types that have an SDK provider, sorted.
func (c Coverage) Types() []string { return slices.Sorted(maps.Keys(c)) }

// Unhandled implements provider.Registry.Unhandled. It returns the given properties that the type's SDK provider can't set.
func (c Coverage) Unhandled(typeName string, properties []string) []string {
	handled, ok := c[typeName]
	if !ok {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(properties), func(p string) bool { return slices.Contains(handled, p) })
}
