package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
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
	`(un)?told`:               "reported, emitted, returned",
	`whoever`:                 "the name of the subject",
}

// codeInPage matches the code blocks and inline code of a documentation page. Code may use retired words when it quotes a released name or
// an engine message.
var codeInPage = regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]+`")

// quotedName matches names in the documentation that may keep a retired word: a JSON key in double quotes, or the suffix ".undo" of an
// operation's ID.
var quotedName = regexp.MustCompile(`"\w+"|\.undo\b`)

// retiredPatterns has the phrases of retiredWords, compiled.
var retiredPatterns = sync.OnceValue(func() map[*regexp.Regexp]string {
	patterns := map[*regexp.Regexp]string{}
	for phrase, instead := range retiredWords {
		patterns[regexp.MustCompile(`(?i)\b(`+phrase+`)\b`)] = instead
	}
	return patterns
})

func retiredIn(text string) (found []string) {
	text = spaces.ReplaceAllString(text, " ")
	for pattern, instead := range retiredPatterns() {
		for _, match := range pattern.FindAllString(text, -1) {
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

func TestInRepoTheManualUsesPlainWords(t *testing.T) {
	schemas, err := filepath.Glob("../schemas/*.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(manualPages(t), schemas...) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		if found := retiredIn(quotedName.ReplaceAllString(codeInPage.ReplaceAllString(string(text), ""), "")); len(found) > 0 {
			t.Errorf("%s has %q", page, found)
		}
	}
}

func TestInRepoMessagesUsePlainWords(t *testing.T) {
	// Only maintainers see the output of these packages, when they run the project's tests and generators.
	forMaintainers := regexp.MustCompile(`/(sim|emulators|mutants|bench|conformance|coverage|oracle|\w+test)/`)
	for _, dir := range []string{".", "../views", "../../pkg", "../../internal", "../../functions"} {
		eachText(t, dir, func(where, text string) {
			// Skip single-word strings, which are identifiers such as stored keys.
			if !strings.Contains(text, " ") || forMaintainers.MatchString(filepath.ToSlash(where)) {
				return
			}
			if found := retiredIn(text); len(found) > 0 {
				t.Errorf("%s has %q", where, found)
			}
		})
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
