package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// advisedCommand matches a command that a message tells its reader to run.
var advisedCommand = regexp.MustCompile("`slipway ([^`]+)`")

// followAdvice implements the script command `follow WORD [ARGUMENT…]`. It searches the previous command's output for a suggested command
// that begins with WORD, which may be several words in quotes. It runs that command exactly as printed, with the arguments appended.
func followAdvice(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) == 0 {
		ts.Fatalf("usage: follow WORD [ARGUMENT…]")
	}
	for _, match := range advisedCommand.FindAllStringSubmatch(ts.ReadFile("stderr")+ts.ReadFile("stdout"), -1) {
		if strings.HasPrefix(match[1]+" ", args[0]+" ") {
			// The script supplies the real values of the placeholders.
			words := slices.DeleteFunc(strings.Fields(match[1]), func(word string) bool { return strings.HasSuffix(word, "=<value>") })
			slipwayHere(ts, false, append(words, args[1:]...))
			return
		}
	}
	ts.Fatalf("the output does not advise `slipway %s`", args[0])
}

// captureOutput is the script command `capture VARIABLE PATTERN`. It sets the variable to the first match in the last standard output.
func captureOutput(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) != 2 {
		ts.Fatalf("usage: capture VARIABLE PATTERN")
	}
	found := regexp.MustCompile(args[1]).FindString(ts.ReadFile("stdout"))
	if found == "" {
		ts.Fatalf("the output does not match %s", args[1])
	}
	ts.Setenv(args[0], found)
}
