package synth

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// exec runs the app's command or its build command in a shell. The argument "what" describes the command in messages. standby may be nil.
func (s *session) exec(ctx context.Context, what, line string, standby *Standby) error {
	l, err := s.launch()
	if err != nil {
		return err
	}
	command, err := withNode(line)
	if err != nil {
		return err
	}
	out := &child.Output{To: s.opts.Stderr}
	switch {
	case standby != nil:
		err = standby.run(ctx, s.opts, l, command, out)
	case line == s.app:
		err = l.runAlone(ctx, command, out)
	default:
		err = l.run(ctx, command, out)
	}
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("the %s was stopped: %w", what, ctx.Err())
	case err == nil:
		return nil
	case s.opts.Shown:
		return failed(what, err, "its output is above", nextStep(line, out.Tail()))
	default:
		return failed(what, err, out.Tail(), nextStep(line, out.Tail()))
	}
}

// nextStep tells the user what to do about a command that has failed with the given output.
func nextStep(line, output string) string {
	switch {
	case strings.Contains(output, "No module named 'aws_cdk'"):
		return "Activate the app's virtual environment, and install its requirements there."
	case strings.Contains(output, "Cannot find module 'aws-cdk-lib'"):
		return "Install the app's packages, for example with `npm ci`."
	}
	return "Run it on its own to see more: " + line
}

func failed(what string, err error, tail, next string) error {
	d := diag.Diagnostic{
		Severity: diag.Error,
		Code:     "app_failed",
		Summary:  "the " + what + " failed",
		Next:     next,
	}
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit):
		d.Summary += ": " + exit.String()
	default:
		d.Summary = "the " + what + " could not be started"
		d.Detail = err.Error()
		tail = ""
	}
	if tail != "" {
		d.Detail = tail
	} else if d.Detail == "" {
		d.Detail = "it printed nothing"
	}
	return diag.Diagnostics{d}
}

// withNode puts "node" in front of a command that starts with a .js file, because "app" in cdk.json may be just "app.js". The file's path
// may be quoted.
func withNode(command string) (string, error) {
	first := firstToken(command)
	if !strings.HasSuffix(strings.Trim(first, `"'`), ".js") {
		return command, nil
	}
	node, err := exec.LookPath("node")
	if err != nil {
		return "", diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "app_failed",
			Summary:  "the app could not be started",
			Detail:   "it is a JavaScript file and node is not on the PATH",
			Next:     "Install Node.js, or give the whole command with --app.",
		}}
	}
	return `"` + node + `" ` + command, nil
}

// firstToken returns the first word of a command, with its quotes.
func firstToken(command string) string {
	command = strings.TrimSpace(command)
	if command == "" {
		return ""
	}
	if q := command[0]; q == '"' || q == '\'' {
		if end := strings.IndexByte(command[1:], q); end >= 0 {
			return command[:end+2]
		}
	}
	word, _, _ := strings.Cut(command, " ")
	return word
}
