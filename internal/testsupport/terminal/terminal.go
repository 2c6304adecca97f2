// Package terminal runs a program in a pseudo-terminal, and answers its questions as a user would.
package terminal

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// Prompt is the regular expression for the end of a question, such as "[y/N] " or "[1-3] ".
const Prompt = `\[(?:y/N|1-\d)\] (?:\(d: details\) )?`

var (
	waiting = regexp.MustCompile(Prompt + "$")
	escapes = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]|\r`)
)

// Converse runs cmd in a terminal of 80 columns, and types the next answer whenever it asks a question. It returns the text that the
// terminal has shown, and the exit code. The test fails unless there are as many questions as answers.
func Converse(t testing.TB, cmd *exec.Cmd, answers ...string) (shown string, code int) {
	t.Helper()
	keyboard := start(t, cmd)
	defer keyboard.Close()
	var raw strings.Builder
	questions := 0
	chunk := make([]byte, 1<<16)
	for {
		n, err := keyboard.Read(chunk)
		if err != nil {
			break // Linux returns EIO once the program has closed the terminal.
		}
		raw.Write(chunk[:n])
		if shown = escapes.ReplaceAllString(raw.String(), ""); !waiting.MatchString(shown) {
			continue
		}
		answer := "" // An empty line declines an unexpected question.
		if questions < len(answers) {
			answer = answers[questions]
		}
		questions++
		if _, err := keyboard.WriteString(answer + "\n"); err != nil {
			t.Error(err)
		}
	}
	_ = cmd.Wait() // The exit code says how the program has ended.
	if questions != len(answers) {
		t.Errorf("%s has asked %d questions, want %d:\n%s", cmd, questions, len(answers), shown)
	}
	return shown, cmd.ProcessState.ExitCode()
}
