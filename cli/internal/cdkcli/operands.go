package cdkcli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// withoutAlias replaces the name of one of cdkd's commands with Slipway's. args begins with the first word of the command.
func withoutAlias(root *cobra.Command, args []string) ([]string, alias) {
	if as, found := aliases[args[0]]; found {
		return slices.Concat(strings.Fields(as.command), args[1:]), as
	}

	rest := args[1:]
	if at := commandIndex(root, rest); at >= 0 {
		if as, found := aliases[args[0]+" "+rest[at]]; found {
			return slices.Concat(strings.Fields(as.command), rest[:at], rest[at+1:]), as
		}
	}
	return args, alias{}
}

// finish completes the line once its flags are read. The operands that it adds follow "--", so none of them can be taken for a flag.
func (r *rewriter) finish() {
	isPlain := r.alias.command == "" && len(r.stacks) == 0
	r.Args = slices.Concat(r.Args, r.last, r.alias.flags)
	if isPlain {
		r.Args = append(r.Args, r.rest...)
		return
	}

	stacks := r.takeOperands()
	switch {
	case len(stacks) > 0 && len(r.stacks) > 0:
		r.refuseUsage("--stack can't be combined with the names of stacks", "Name all stacks without the flag.")
	case slices.Contains(r.stacks, ""), slices.Contains(r.resources, ""):
		r.refuseUsage("the name of a stack or a resource is empty", "")
	case len(r.resources) > 0 && len(stacks) != 1:
		r.refuseUsage("--resource needs exactly one stack", "")
	}

	stacks = append(stacks, r.stacks...)
	if len(stacks) == 0 && r.alias.otherwise != "" && !slices.Contains(r.Given, "all") {
		stacks = []string{r.alias.otherwise}
	}
	if r.alias.eachStack && len(stacks) > 1 {
		for _, stack := range stacks[1:] {
			r.Then = append(r.Then, slices.Concat(r.Args, []string{"--", stack}))
		}
		stacks = stacks[:1]
	}
	r.Args = slices.Concat(r.Args, []string{"--"}, stacks, r.resources)
}

// takeOperands removes the operands from Args, and returns them with those that follow "--".
func (r *rewriter) takeOperands() (operands []string) {
	nameLength := strings.Count(r.cmd.CommandPath(), " ")
	for _, at := range slices.Backward(r.words[nameLength:]) {
		operands = slices.Insert(operands, 0, r.Args[at])
		r.Args = slices.Delete(r.Args, at, at+1)
	}

	if len(r.rest) > 0 {
		operands = append(operands, r.rest[1:]...)
	}
	return operands
}

func (r *rewriter) refuseUsage(summary, next string) {
	r.refuse(diag.Diagnostics{{Severity: diag.Error, Code: "invalid_usage", Summary: summary, Next: next}})
}
