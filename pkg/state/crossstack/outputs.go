package crossstack

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const outputPrefix = "output|"

// Output identifies an output that a stack reads with Fn::GetStackOutput.
type Output struct {
	Stack, Region, Name string
	// Account is set only in a reader's Import, if it reads the output with a role.
	Account string
}

// OutputName returns the name of an output in an Export or an Import. No export can have such a name.
func OutputName(o Output) string {
	return outputPrefix + strings.Join([]string{o.Stack, partition.Region(o.Region), o.Name, o.Account}, "|")
}

// ParseOutput is the inverse of OutputName. It returns false for the name of an export.
func ParseOutput(name string) (Output, bool) {
	rest, found := strings.CutPrefix(name, outputPrefix)
	parts := strings.Split(rest, "|")
	if !found || len(parts) != 4 {
		return Output{}, false
	}
	return Output{Stack: parts[0], Region: parts[1], Name: parts[2], Account: parts[3]}, true
}

// IsWeak reports whether the name of an Export or an Import is that of an output.
func IsWeak(name string) bool {
	_, weak := ParseOutput(name)
	return weak
}

// NameOfRead returns the OutputName of an entry of a state's OutputReads.
func NameOfRead(read state.OutputRead) string {
	return OutputName(Output{Stack: read.SourceStack, Region: read.SourceRegion, Name: read.OutputName})
}

// Reads is what a stack reads from other stacks.
type Reads struct {
	// Imports and Outputs are for the state. Its format has no place for an output that is read with a role.
	Imports []state.Import
	Outputs []state.OutputRead
	// Values are for the sidecar.
	Values []Import
}
