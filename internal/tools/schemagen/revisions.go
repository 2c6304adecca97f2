package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// previousTypes returns the lookup of the index that is being replaced. It finds nothing if there is no such file.
func previousTypes(file string) (func(name string) (*schema.Type, bool), error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return func(string) (*schema.Type, bool) { return nil, false }, nil
	}
	if err != nil {
		return nil, err
	}

	index, err := schema.Open(data)
	if err != nil {
		return nil, err
	}
	return index.Lookup, nil
}

// addedProperties returns Type.Added for a type that was in the previous index. Its new properties get the next revision.
func addedProperties(previous, t *schema.Type) map[string]int {
	added := map[string]int{}
	maps.Copy(added, previous.Added)

	for name := range t.Properties {
		if previous.Properties[name] == nil {
			added[name] = previous.Revision() + 1
		}
	}
	return added
}
