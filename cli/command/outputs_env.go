package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// printEnv prints the outputs of stacks as a .env file. A key is the output's name. The stack comes first if several stacks have that name,
// or if it begins with a digit, which a variable's name can't.
// declared has more names for each stack, which count even if they are not deployed.
func printEnv(streams *views.Streams, byStack map[string]map[string]any, declared map[string][]string) error {
	stacksWith := map[string]int{}
	for stack, names := range declared {
		for _, name := range names {
			if _, deployed := byStack[stack][name]; !deployed {
				stacksWith[name]++
			}
		}
	}
	for _, outputs := range byStack {
		for name := range outputs {
			stacksWith[name]++
		}
	}
	var file strings.Builder
	var warnings diag.Diagnostics
	for _, stack := range slices.Sorted(maps.Keys(byStack)) {
		for _, name := range slices.Sorted(maps.Keys(byStack[stack])) {
			key := name
			if stacksWith[name] > 1 || beginsWithDigit(name) {
				key = envPrefix(stack) + name
			}
			value, written, warning := envValue(name, byStack[stack][name])
			warnings = append(warnings, warning.InStack(stack)...)
			if written {
				file.WriteString(key + "=" + value + "\n")
			}
		}
	}
	streams.Diagnostics(warnings)
	_, err := fmt.Fprint(streams.Out.Writer, file.String())
	return err
}

// envPrefix converts a stack's name, which may begin with its account and region, to the beginning of a variable's name.
func envPrefix(stack string) string {
	prefix := strings.NewReplacer("-", "_", "/", "_", "~", "_").Replace(stack) + "_"
	if beginsWithDigit(prefix) {
		return "_" + prefix
	}
	return prefix
}

func beginsWithDigit(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

// secretOutputLeftOut returns the warning for an output that a file lacks because the state has only its mask.
func secretOutputLeftOut(name string) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "output_secret", Summary: "output " + name + " is left out", Detail: "it contains a secret, which the state does not store",
		Next: "Output the name or ARN of the secret instead, and let your code read the value.",
	}}
}

// envValue quotes the value of an output. A value that is not a string is written as JSON.
func envValue(name string, v any) (quoted string, written bool, warning diag.Diagnostics) {
	text, ok := v.(string)
	if !ok {
		encoded, _ := json.Marshal(v) // The value was decoded from JSON.
		text = string(encoded)
	}
	if state.HidesSecret(text) {
		return "", false, secretOutputLeftOut(name)
	}
	next := diag.Say(diag.Slipway("outputs").Flags("--json"), " prints the exact value.")
	quoted, fidelity := quoteForEnv(text)
	switch fidelity {
	case readNowhere:
		warning = diag.Diagnostics{{
			Severity: diag.Warning, Code: "output_unquotable", Summary: "output " + name + " is left out",
			Detail: "a .env file can't safely hold its control characters, or its combination of quotes and line breaks",
		}}.WithNext(next)
	case readOnlyByShell:
		warning = diag.Diagnostics{{
			Severity: diag.Warning, Code: "output_quoted_for_shell", Summary: "output " + name + " is quoted for sh",
			Detail: "a dotenv library may read its quotes or backslashes differently, or expand what follows a $",
		}}.WithNext(next)
	case readEverywhere:
	}
	return quoted, fidelity != readNowhere, warning
}
