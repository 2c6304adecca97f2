package flowfile

import (
	"fmt"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// Decode decodes the text of a JSON or YAML file into a JSON value. The file's name decides the format.
func Decode(name string, body []byte, into *any) (err error) {
	// A pipe has no file extension, so its format is detected from the content.
	if ext := strings.ToLower(filepath.Ext(name)); ext == ".yaml" || ext == ".yml" || ext == "" && !strings.HasPrefix(strings.TrimSpace(string(body)), "{") {
		body, err = yamlAsJSON(body)
	}
	if err == nil {
		err = input.DuplicateKey(body)
	}
	if err == nil {
		body, err = input.JSON(body)
	}
	if err == nil {
		err = format.Unmarshal(body, into)
	}
	return err
}

func yamlAsJSON(body []byte) ([]byte, error) {
	var root yaml.Node
	if err := yaml.Unmarshal(body, &root); err != nil || root.IsZero() {
		return []byte("null"), err
	}
	if expandedSize(&root, map[*yaml.Node]int{}) > limits.Settings {
		return nil, fmt.Errorf("with its aliases written out, it has more than %d bytes", limits.Settings)
	}
	preserveScalars(&root, false)
	var value any
	if err := root.Decode(&value); err != nil {
		return nil, err
	}
	return format.Marshal(value)
}

// expandedSize estimates the size of a YAML value after its aliases are expanded. The result is capped at limits.Settings+1, which is
// enough to show that the value is too large. known caches the size of each anchor.
func expandedSize(n *yaml.Node, known map[*yaml.Node]int) int {
	if n.Kind == yaml.AliasNode {
		// An alias that appears inside the node that it refers to has size 0 here. The YAML decoder rejects such an alias later.
		return known[n.Alias]
	}
	size := len(n.Value) + 1
	for _, child := range n.Content {
		size = min(size+expandedSize(child, known), limits.Settings+1)
	}
	if n.Anchor != "" {
		known[n] = size
	}
	return size
}

// preserveScalars tags YAML scalars as strings if decoding would otherwise alter them. This applies to keys, dates, and numbers such as
// the account ID 012345678901 or the version 1.10.
func preserveScalars(n *yaml.Node, key bool) {
	if n.Kind == yaml.ScalarNode {
		var value any
		_ = n.Decode(&value) // Decoding the whole document reports any error later.
		written, _ := format.Marshal(value)
		switch tag := n.ShortTag(); {
		case key && tag != "!!merge", tag == "!!timestamp", (tag == "!!int" || tag == "!!float") && string(written) != n.Value:
			n.Tag = "!!str"
		}
	}
	for i, child := range n.Content {
		preserveScalars(child, n.Kind == yaml.MappingNode && i%2 == 0)
	}
}
