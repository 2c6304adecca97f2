package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Outputs prints a stack's outputs, one per line. Unless Verbose is set, outputs that the CDK generated are counted instead of listed.
func (s *Streams) Outputs(outputs map[string]any, indent string) { s.outputsOf("", outputs, indent) }

// outputsOf is like Outputs. The stack's name lets it also recognize the generated outputs of a nested stack.
func (s *Streams) outputsOf(stack string, outputs map[string]any, indent string) {
	hidden := 0
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		if !s.Verbose && s.Names.GeneratedOutput(stack, name) {
			hidden++
			continue
		}
		if _, output, _ := strings.Cut(name, ":"); !s.Verbose && s.Names.GeneratedOutput(stack, output) && outputs[output] != nil {
			// Skip the entry named "Stack:Output". It is a second copy of a CDK-generated output, which the state also stores under its
			// export name.
			continue
		}
		text := value(outputs[name], 0)
		if v, ok := outputs[name].(string); ok {
			text = Clean(v)
		}
		_, _ = fmt.Fprintln(s.Out.Writer, labelledValue(indent+Clean(name)+" =", text, s.Out.Width()))
	}
	if hidden > 0 {
		_, _ = fmt.Fprintln(s.Out, indent+s.Out.palette().dim("("+generatedOutputs(hidden)+")"))
	}
}

func generatedOutputs(n int) string {
	return texts.Plural(n, "generated output") + " for other stacks; --verbose shows all"
}

// OutputValue prints one output value for use in a script. A string is printed without quotes. Its control characters are removed only if
// the output is a terminal.
func (s *Streams) OutputValue(v any) error {
	text, ok := v.(string)
	if !ok {
		return WriteJSON(s.Out, v)
	}
	if s.Out.Terminal {
		text = CleanLines(text)
	}
	_, err := fmt.Fprintln(s.Out.Writer, text)
	return err
}
