package command

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

const scriptDir = "testdata/script"

// serial runs one script at a time, because a command takes over the process's directory and environment.
type serial struct{ *testing.T }

func (serial) Parallel()     {}
func (serial) Verbose() bool { return false }
func (s serial) Run(name string, f func(testscript.T)) {
	s.T.Run(name, func(t *testing.T) { f(serial{t}) })
}

// initialVariables is the key for the environment with which a script starts.
type initialVariables struct{}

var assignment = regexp.MustCompile(`\w+=`)

// scriptEnvironment returns a script's current variables. testscript can't list them, so their names come from the script's text.
func scriptEnvironment(ts *testscript.TestScript) (environment []string) {
	text, err := os.ReadFile(filepath.Join(scriptDir, ts.Name()+".txtar"))
	ts.Check(err)
	names := slices.Clone(ts.Value(initialVariables{}).([]string))
	for line := range strings.Lines(string(text)) {
		if strings.Contains(line, "env ") {
			names = append(names, assignment.FindAllString(line, -1)...)
		}
	}
	for _, name := range names {
		name, _, _ = strings.Cut(name, "=")
		if value := ts.Getenv(name); value != "" {
			environment = append(environment, name+"="+value)
		}
	}
	return environment
}

func enter(ts *testscript.TestScript, dir string, environment []string) {
	ts.Check(os.Chdir(dir))
	os.Clearenv()
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		ts.Check(os.Setenv(name, value))
	}
}

// slipwayHere is the script command `slipway`.
func slipwayHere(ts *testscript.TestScript, negated bool, args []string) {
	var files [3]*os.File // Standard input stays empty.
	for i, to := range []io.Writer{io.Discard, ts.Stdout(), ts.Stderr()} {
		file, err := os.CreateTemp("", "slipway-script-*")
		ts.Check(err)
		files[i] = file
		defer func() {
			_, err := io.WriteString(to, ts.ReadFile(file.Name()))
			ts.Check(errors.Join(err, file.Close(), os.Remove(file.Name())))
		}()
	}
	home, err := os.Getwd()
	ts.Check(err)
	defer enter(ts, home, os.Environ())
	enter(ts, ts.MkAbs("."), scriptEnvironment(ts))
	if code := scriptCommand(args, files[0], files[1], files[2]); (code != ExitDone) != negated {
		ts.Fatalf("unexpected exit code %d", code)
	}
}
