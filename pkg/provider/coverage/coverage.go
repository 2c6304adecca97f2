// Package coverage lists, as data, the types that have an SDK provider and the properties that each can set. It is for code that must
// route types as on AWS without linking the services' clients. The data is generated from the providers (SLIPWAY_TEST_UPDATE=1 go test
// ./pkg/provider/conformance), and a test checks that it is current.
package coverage

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

//go:embed coverage.json
var data []byte

// Coverage is the properties that the SDK provider of each type sets, by type name.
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

// Encode writes a coverage as the data file has it: a line for each type.
func (c Coverage) Encode() ([]byte, error) {
	lines := make([]string, 0, len(c))
	for _, name := range c.Types() {
		handled, err := json.Marshal(c[name])
		if err != nil {
			return nil, fmt.Errorf("encoding the coverage of %s: %w", name, err)
		}
		lines = append(lines, fmt.Sprintf("%q: %s", name, handled))
	}
	return []byte("{\n" + strings.Join(lines, ",\n") + "\n}\n"), nil
}
