package guidetest

import (
	"context"
	"regexp"

	"github.com/slipway-cdk/slipway/internal/testsupport/terminal"
)

// sandboxAnswer is the end of the line in which a page answers the question for a mode with the sandbox.
const sandboxAnswer = "[1-3] 1\n"

var answered = regexp.MustCompile(`(?m)` + terminal.Prompt + `(\w+)$`)

// answersIn returns the answers to the questions in the output that a page shows.
func answersIn(shown string) (answers []string) {
	for _, m := range answered.FindAllStringSubmatch(shown, -1) {
		answers = append(answers, m[1])
	}
	return answers
}

// converse runs a command in a terminal, and types the answers to its questions. The command must exit with code.
func (r *Reader) converse(command string, answers []string, code int) {
	ctx, cancel := context.WithTimeout(r.t.Context(), commandTimeout)
	defer cancel()
	r.unpackAssembly("", recordedDir)
	cmd := r.command(ctx, "exec "+command, copyAssembly(recordedDir))
	cmd.Env = append(cmd.Env, "TERM=dumb") // A page can't show progress that is redrawn in place.
	var got int
	r.Output, got = terminal.Converse(r.t, cmd, answers...)
	r.t.Logf("$ %s\n%s", command, r.Output)
	r.checkWidth(command)
	if got != code {
		r.t.Fatalf("%s: exit code %d, want %d:\n%s", command, got, code, r.Output)
	}
}
