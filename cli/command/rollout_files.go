package command

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// driverFlags holds the values of --driver. Each is a file with a Starlark module that adds step types to a rollout.
type driverFlags struct{ Files []string }

func (f *driverFlags) register(fs *pflag.FlagSet) {
	fs.StringArrayVar(&f.Files, "driver", nil, "`FILE` of a driver in Starlark; may be repeated")
}

// read loads the drivers (Starlark modules that add step types) in the order of the --driver flags. Each driver is named after its file.
func (f *driverFlags) read(ctx context.Context) ([]rollout.Driver, error) {
	var drivers []rollout.Driver
	for _, path := range f.Files {
		source, err := readText(ctx, path)
		if err != nil {
			return nil, err
		}
		drivers = append(drivers, rollout.Driver{Name: filepath.Base(path), Source: string(source)})
	}
	return drivers, nil
}

func readPolicies(ctx context.Context, names []string) ([]spec.Policy, error) {
	var policies []spec.Policy
	for _, name := range names {
		p := spec.Policy{Name: name}
		if !strings.HasPrefix(name, "arn:") {
			p = spec.Policy{Name: filepath.Base(name), Language: strings.TrimPrefix(strings.ToLower(filepath.Ext(name)), ".")}
			if p.Language != spec.CEL && p.Language != spec.Rego {
				return nil, usage(name+" is not a valid policy", "--policy takes a .cel or .rego file, or the ARN of a function.")
			}
			source, err := readText(ctx, name)
			if err != nil {
				return nil, err
			}
			p.Source = string(source)
		}
		policies = append(policies, p)
	}
	return policies, nil
}

func readText(ctx context.Context, path string) ([]byte, error) {
	body, err := input.FileOrPipe(ctx, path, limits.Settings)
	if err == nil {
		body, err = input.Text(body)
	}
	return body, unreadable(path, err, "Name a file that can be read.")
}

func unreadable(path string, err error, next string) error {
	if err == nil {
		return nil
	}
	return diag.Diagnostics{{Severity: diag.Error, Code: "file_unreadable", Summary: "cannot read " + path, Detail: err.Error(), Next: next}}
}

// readDocument decodes a JSON or YAML file into a JSON value. It does nothing if path is empty.
func readDocument(ctx context.Context, path string, into *any) error {
	if path == "" {
		return nil
	}
	body, err := readText(ctx, path)
	if err != nil {
		return err
	}
	// A pipe has no file extension, so its format is detected from the content.
	if ext := strings.ToLower(filepath.Ext(path)); ext == ".yaml" || ext == ".yml" || ext == "" && !strings.HasPrefix(strings.TrimSpace(string(body)), "{") {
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
	return unreadable(path, err, "Correct the file.")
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
