// Packaging writes the man pages and shell completions of a release into the subdirectories man and completions of the given directory.
package main

import (
	"errors"
	"log"
	"os"
	"path/filepath"

	"github.com/spf13/cobra/doc"

	"github.com/slipway-cdk/slipway/cli/command"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: packaging FOLDER")
	}
	root := command.Tree()
	completions := filepath.Join(os.Args[1], "completions", "slipway")
	root.DisableAutoGenTag = true
	err := errors.Join(
		doc.GenManTree(root, &doc.GenManHeader{Source: "Slipway", Manual: "Slipway"}, filepath.Join(os.Args[1], "man")),
		root.GenBashCompletionFileV2(completions+".bash", true),
		root.GenFishCompletionFile(completions+".fish", true),
		root.GenZshCompletionFile(completions+".zsh"),
		root.GenPowerShellCompletionFileWithDesc(completions+".ps1"),
	)
	if err != nil {
		log.Fatal(err)
	}
}
