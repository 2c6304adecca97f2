package teams

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// maxValues limits the values of a file with its aliases written out.
const maxValues = 100_000

// decoder fills a File from YAML. Unlike the library's, it keeps the place of each key, and names the key that a wrong one resembles.
type decoder struct {
	nodes    map[string]*yaml.Node
	mistakes []error
	values   int
}

func (d *decoder) fail(n *yaml.Node, format string, args ...any) {
	d.mistakes = append(d.mistakes, mistakeAt(n, format, args...))
}

func (d *decoder) decode(n *yaml.Node, path string, into reflect.Value) {
	if d.values++; d.values == maxValues {
		d.fail(n, "the file has more than %d values", maxValues)
	}
	if d.values >= maxValues {
		return
	}

	n = cmp.Or(n.Alias, n)
	if into.Kind() == reflect.Pointer {
		into.Set(reflect.New(into.Type().Elem()))
		into = into.Elem()
	}

	name := cmp.Or(path, "the file")
	switch kind := into.Kind(); {
	case n.ShortTag() == "!!null":
	case kind == reflect.Struct || kind == reflect.Map:
		d.decodeKeys(n, path, into)
	case kind == reflect.Slice:
		d.decodeList(n, path, into)
	case n.Kind != yaml.ScalarNode:
		d.fail(n, "%s must be a single value", name)
	case kind == reflect.String:
		into.SetString(strings.TrimSpace(n.Value))
	case n.Decode(into.Addr().Interface()) != nil:
		d.fail(n, "%s must be true or false", name)
	}
}

func (d *decoder) decodeList(n *yaml.Node, path string, into reflect.Value) {
	items := n.Content
	if n.Kind != yaml.SequenceNode {
		items = []*yaml.Node{n}
	}

	into.Set(reflect.MakeSlice(into.Type(), len(items), len(items)))
	for i, item := range items {
		d.decode(item, path, into.Index(i))
	}
}

func (d *decoder) decodeKeys(n *yaml.Node, path string, into reflect.Value) {
	if n.Kind != yaml.MappingNode {
		d.fail(n, "%s must have keys and values", cmp.Or(path, "the file"))
		return
	}

	seen := map[string]bool{}
	for _, pair := range pairsOf(n) {
		key := pair.key.Value
		if seen[key] {
			if !pair.merged {
				d.fail(pair.key, "the key %q appears twice", key)
			}
			continue
		}
		seen[key] = true

		below := texts.JoinNonEmpty(".", path, key)
		d.nodes[below] = pair.key
		if into.Kind() == reflect.Map {
			d.decodeEntry(pair, below, into)
		} else if field, known := d.fieldOf(pair.key, into); known {
			d.decode(pair.value, below, field)
		}
	}
}

func (d *decoder) decodeEntry(p pair, path string, into reflect.Value) {
	if into.IsNil() {
		into.Set(reflect.MakeMap(into.Type()))
	}

	entry := reflect.New(into.Type().Elem()).Elem()
	d.decode(p.value, path, entry)
	into.SetMapIndex(reflect.ValueOf(p.key.Value), entry)
}

func (d *decoder) fieldOf(key *yaml.Node, in reflect.Value) (_ reflect.Value, known bool) {
	var valid []string
	for field, value := range in.Fields() {
		switch name := field.Tag.Get("json"); name {
		case "":
		case key.Value:
			return value, true
		default:
			valid = append(valid, name)
		}
	}

	d.fail(key, "there is no key %q; %s", key.Value, alternatives(key.Value, valid))
	return reflect.Value{}, false
}

// alternatives names the valid word that a wrong one resembles, or else all of them.
func alternatives(wrong string, valid []string) string {
	if nearest := template.Closest(wrong, valid); nearest != "" {
		return "did you mean " + nearest + "?"
	}
	return "use one of " + strings.Join(valid, ", ")
}

type pair struct {
	key, value *yaml.Node
	merged     bool
}

// pairsOf returns the keys of a mapping, followed by those of the mappings that it merges with <<.
func pairsOf(n *yaml.Node) []pair {
	var own, merged []pair
	for both := range slices.Chunk(n.Content, 2) {
		source := cmp.Or(both[1].Alias, both[1])
		if both[0].ShortTag() != "!!merge" || source.Kind != yaml.MappingNode {
			own = append(own, pair{key: both[0], value: both[1]})
			continue
		}

		for inherited := range slices.Chunk(source.Content, 2) {
			merged = append(merged, pair{key: inherited[0], value: inherited[1], merged: true})
		}
	}
	return append(own, merged...)
}
