package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
)

// This file completes constructs and outputs from an existing cloud assembly.

// completeConstructs returns the constructs that begin with word, one level below the path that word has so far. It returns none until word
// has a whole stack.
func completeConstructs(cmd *cobra.Command, word string) (paths []string) {
	var add func(*construct.Tree)
	add = func(tree *construct.Tree) {
		if tree == nil {
			return
		}
		for _, origin := range tree.Resources {
			if rest, below := strings.CutPrefix(strings.TrimSuffix(origin.ConstructPath, "/Resource"), word); below {
				name, _, _ := strings.Cut(rest, "/")
				paths = append(paths, word+name)
			}
		}
		for _, nested := range tree.Nested {
			add(nested)
		}
	}
	for _, s := range latestSynthesis(cmd) {
		if strings.HasPrefix(word, s.DisplayName+"/") {
			add(s.Constructs)
		}
	}
	return printable(paths, word)
}

// completeOutputs returns the outputs that begin with word: those of the stack in args, or else those of the whole app.
func completeOutputs(cmd *cobra.Command, args []string, word string) (names []string) {
	for _, s := range latestSynthesis(cmd) {
		if len(args) == 0 || args[0] == s.Name || strings.HasPrefix(s.DisplayName+"/", args[0]+"/") {
			names = append(names, declaredOutputs(locate.Place{Stack: locate.RefOf(s), Declared: s})...)
		}
	}
	return printable(names, word)
}

// printable returns the offers that begin with word and have no control characters, each once and in order.
func printable(offers []string, word string) []string {
	return slices.DeleteFunc(collections.SortUnique(offers), func(offer string) bool { return !strings.HasPrefix(offer, word) || views.Clean(offer) != offer })
}
