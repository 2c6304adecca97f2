package command

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/spf13/cobra"
)

// retiredWords maps phrases that this project once used to the terms that AWS users know. It has only phrases that have no other meaning.
var retiredWords = map[string]string{
	`(old|new) hal(f|ves)`: "the old resource, the replacement",
	`anew`:                 "recreate; IAM and security group changes",
	`fixed names?`:         "custom name",
	`holds? data`:          "stateful",
	`(takes?|taken|taking|took)( it| them)? back`: "roll back, revert",
	`undo(es|ne)?`: "roll back, revert",
	`settl(es?|ed|ing) (a|an|the|it|what|runs?)`:         "recover, stabilize",
	`(a|the) stack's records?|records? of (a|the) stack`: "state",
	`what stands`:             "the current state",
	`direct providers?`:       "SDK provider",
	`(all|three) planes`:      "modes",
	`(has|have) not heard of`: "eventual consistency",
	`veil(s|ed)?`:             "redact",
	`whoever`:                 "the name of the subject",
}

// codeInPage matches code in a page, which may quote a released name or a message of the engine.
var codeInPage = regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]+`")

func retiredIn(text string) (found []string) {
	for phrase, instead := range retiredWords {
		for _, match := range regexp.MustCompile(`(?i)\b(`+phrase+`)\b`).FindAllString(spaces.ReplaceAllString(text, " "), -1) {
			found = append(found, match+" (write: "+instead+")")
		}
	}
	return found
}

var spaces = regexp.MustCompile(`\s+`)

func TestHelpTextsUsePlainWords(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if found := retiredIn(cmd.Short + "\n" + helpText(cmd)); len(found) > 0 {
			t.Errorf("%s --help has %q", cmd.CommandPath(), found)
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(Tree())
}

func TestTheManualUsesPlainWords(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(pages) < 20 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	// The glossary translates the phrases that messages of the engine still have.
	pages = slices.DeleteFunc(pages, func(page string) bool { return filepath.Base(page) == "glossary.md" })
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		if found := retiredIn(codeInPage.ReplaceAllString(string(text), "")); len(found) > 0 {
			t.Errorf("%s has %q", page, found)
		}
	}
}

func TestARetiredPhraseIsNoticed(t *testing.T) {
	if found := retiredIn("Of a replaced resource the old\nhalf is taken back."); len(found) != 2 {
		t.Errorf("found %q", found)
	}
	if found := retiredIn("A rollback switches back to the original resource."); len(found) != 0 {
		t.Errorf("found %q", found)
	}
}
