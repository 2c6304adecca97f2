package template

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// FromYAML converts a UTF-8 template from YAML 1.1, the version that CloudFormation reads, to JSON
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/template-formats.html). It expands short-form functions and aliases,
// and keeps the key order.
//
// The error is a diag.Diagnostics with line and column. FromYAML rejects a number that YAML 1.1 would not read as plain decimal, such as
// an account ID that begins with 0.
func FromYAML(text []byte) ([]byte, error) { return fromYAML(text, false) }

// DocumentFromYAML is FromYAML for a document that a service's handler reads, such as the definition of a state machine. Words such as
// "no" and "on" stay strings there.
func DocumentFromYAML(text []byte) ([]byte, error) { return fromYAML(text, true) }

func fromYAML(text []byte, keepsWords bool) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Load(text, &doc); err != nil {
		return nil, notYAML(err)
	}
	if doc.Kind != yaml.DocumentNode || len(doc.Content) != 1 {
		return nil, diag.Errorf(invalidYAML, "it holds no value").WithCode("invalid_template")
	}
	w := yamlWriter{writer: newWriter(), keepsWords: keepsWords}
	if err := w.value(doc.Content[0], 0); err != nil {
		return nil, err
	}
	return w.out.Bytes(), nil
}

const invalidYAML = "the template is not valid YAML"

func notYAML(err error) error {
	var at *yaml.LoadError
	if !errors.As(err, &at) || at.Mark.Line == 0 {
		return diag.Errorf(invalidYAML, strings.TrimPrefix(err.Error(), "yaml: construct errors: <unknown position>: yaml: ")).WithCode("invalid_template")
	}
	why := at.Message
	if strings.Contains(why, "cannot start any token") {
		why = "a tab can't indent, and text that begins with @, % or ` needs quotes"
	} else if at.ContextMsg != "" {
		why = at.ContextMsg + ": " + why
	}
	return diag.Errorf(invalidYAML, fmt.Sprintf("line %d, column %d: %s", at.Mark.Line, at.Mark.Column, why)).WithCode("invalid_template")
}

// yamlWriter writes nodes as JSON.
type yamlWriter struct {
	writer
	// aliases is the number of YAML aliases that are being expanded inside each other. aliased counts the nodes that aliases have produced so
	// far.
	aliases, aliased int
	// keepsWords is true if only "true" and "false" are booleans.
	keepsWords bool
}

// maxAliased is the maximum number of values that the YAML aliases of a template may expand to. The limit on a template's size in bytes
// (limits.Template) is not enough. A huge number of very short values would exhaust memory long before their text reached that size.
const maxAliased = limits.Value / budget.PerValue

func nodeError(n *yaml.Node, why, next string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_template", Summary: "the template can't be read",
		Detail: fmt.Sprintf("line %d, column %d: %s", n.Line, n.Column, why), Next: next,
	}}
}

func (w *yamlWriter) value(n *yaml.Node, depth int) error {
	if w.aliases > 0 {
		w.aliased++
	}
	switch {
	case depth > limits.Depth:
		return nodeError(n, fmt.Sprintf("it nests deeper than %d levels", limits.Depth), "")
	case w.out.Len() > limits.Template:
		// Limit the size of the output, because a few YAML aliases that refer to each other can expand to an enormous amount of text.
		return nodeError(n, fmt.Sprintf("with its aliases written out it has more than %d bytes", limits.Template), "")
	case w.aliased > maxAliased:
		return nodeError(n, fmt.Sprintf("its aliases stand for more than %d values", maxAliased), "Look for aliases that repeat other aliases.")
	case n.Kind == yaml.AliasNode:
		w.aliases++
		defer func() { w.aliases-- }()
		return w.value(n.Alias, depth+1)
	}
	if name, short := strings.CutPrefix(n.ShortTag(), "!"); short && !strings.HasPrefix(name, "!") {
		return w.function(n, name, depth)
	}
	return w.plain(n, depth)
}

// shortForms returns the names of the short-form functions, without the exclamation mark.
func shortForms() []string {
	names := []string{"Condition", "Transform"}
	for _, name := range FunctionNames() {
		names = append(names, strings.TrimPrefix(name, "Fn::"))
	}
	return names
}

// function converts the YAML short form of an intrinsic function to JSON. For example, "!Ref X" becomes {"Ref": "X"}.
func (w *yamlWriter) function(n *yaml.Node, name string, depth int) error {
	if known := shortForms(); !slices.Contains(known, name) {
		why := "there is no function !" + name
		if best := Closest(name, known); best != "" {
			why += "; did you mean !" + best + "?"
		}
		return nodeError(n, why, "")
	}
	if name != "Ref" && name != "Condition" {
		name = "Fn::" + name
	}
	w.out.WriteByte('{')
	if err := w.key(name); err != nil {
		return err
	}
	resource, attribute, dotted := strings.Cut(n.Value, ".")
	var err error
	switch {
	case n.Kind == yaml.ScalarNode && name == "Fn::GetAtt" && dotted:
		err = w.writer.value([]string{resource, attribute})
	case n.Kind == yaml.ScalarNode:
		// In "!Ref 123", YAML sees !Ref as the tag that gives the scalar's data type, so nothing marks 123 as a number. Write the argument
		// as a string.
		err = w.writer.value(n.Value)
	default:
		err = w.plain(n, depth+1)
	}
	w.out.WriteByte('}')
	return err
}

func (w *yamlWriter) plain(n *yaml.Node, depth int) error {
	switch n.Kind {
	case yaml.ScalarNode:
		return w.scalar(n)
	case yaml.SequenceNode:
		w.out.WriteByte('[')
		for i, item := range n.Content {
			if i > 0 {
				w.out.WriteByte(',')
			}
			if err := w.value(item, depth+1); err != nil {
				return err
			}
		}
		w.out.WriteByte(']')
		return nil
	}
	seen := make(map[string]bool, len(n.Content)/2)
	w.out.WriteByte('{')
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, err := yamlKey(n.Content[i])
		if err != nil {
			return err
		}
		if seen[key] {
			return nodeError(n.Content[i], fmt.Sprintf("the key %q occurs twice in the same object", key), "Remove one of the two.")
		}
		seen[key] = true
		if i > 0 {
			w.out.WriteByte(',')
		}
		if err := w.key(key); err != nil {
			return err
		}
		if err := w.value(n.Content[i+1], depth+1); err != nil {
			return err
		}
	}
	w.out.WriteByte('}')
	return nil
}

func yamlKey(n *yaml.Node) (string, error) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	switch {
	case n.Kind != yaml.ScalarNode:
		return "", nodeError(n, "a key is not text", "")
	case n.ShortTag() == "!!merge":
		return "", nodeError(n, "CloudFormation has no merge keys (<<)", "Write out the keys.")
	}
	return n.Value, checkNumber(n)
}

var (
	jsonNumber = lazy.Regexp(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$`)
	// sexagesimal matches the base-60 numbers of YAML 1.1 (https://yaml.org/type/int.html). For example, YAML reads 22:22 as 1342.
	sexagesimal = lazy.Regexp(`^[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$`)
	// zeros matches digits with leading zeros, which are octal unless they include an 8 or a 9.
	zeros = lazy.Regexp(`^[-+]?0[0-9_]+$`)
)

// checkNumber rejects an unquoted number that is not in plain decimal notation, such as an octal or base-60 number.
func checkNumber(n *yaml.Node) error {
	if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 || n.Style&yaml.TaggedStyle != 0 && n.ShortTag() == "!!str" {
		return nil
	}
	tag := n.ShortTag()
	if number := tag == "!!int" || tag == "!!float"; number && !jsonNumber().MatchString(n.Value) || zeros().MatchString(n.Value) || sexagesimal().MatchString(n.Value) {
		return nodeError(n, "YAML 1.1 may read this number as another one than is written there", "Put it in quotes if it is text, or write it in plain decimal digits.")
	}
	return nil
}

func (w *yamlWriter) scalar(n *yaml.Node) error {
	if err := checkNumber(n); err != nil {
		return err
	}
	switch n.ShortTag() {
	case "!!null":
		w.out.WriteString("null")
		return nil
	case "!!int", "!!float":
		w.out.WriteString(n.Value)
		return nil
	case "!!bool":
		w.out.WriteString(strings.ToLower(n.Value))
		return nil
	case "!!str":
		if n.Style == 0 && !w.keepsWords {
			// YAML 1.1 also reads unquoted words such as "yes" and "on" as booleans (https://yaml.org/type/bool.html).
			switch n.Value {
			case "yes", "Yes", "YES", "on", "On", "ON":
				w.out.WriteString("true")
				return nil
			case "no", "No", "NO", "off", "Off", "OFF":
				w.out.WriteString("false")
				return nil
			}
		}
	case "!!timestamp", "!!merge":
		// CloudFormation treats a date as a string.
	default:
		return nodeError(n, "CloudFormation does not know the tag "+n.ShortTag(), "")
	}
	return w.writer.value(n.Value)
}
