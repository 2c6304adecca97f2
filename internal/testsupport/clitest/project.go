package clitest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// Project is a directory in which commands run as child processes.
type Project struct {
	testing.TB
	Dir string
}

// NewProject returns a project with an assembly of one stack, "line". The stack has three API Gateway client certificates that are created
// one after another. Cloud Control takes a few seconds to create each of them.
func NewProject(t *testing.T) Project {
	p := Project{t, t.TempDir()}
	p.Write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "line", DisplayName: "Line", Template: "line.template.json"}))
	p.Write("line.template.json", `{"Resources": {
		"A": {"Type": "AWS::ApiGateway::ClientCertificate"},
		"B": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "A"},
		"C": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "B"}}}`)
	return p
}

// Write writes a file of the assembly.
func (p Project) Write(name, text string) {
	p.Helper()
	testfiles.Write(p, filepath.Join(p.Dir, "app"), name, text)
}

// Process is a running slipway command.
type Process struct {
	Project
	Cmd    *exec.Cmd
	stdout bytes.Buffer
	done   chan struct{}

	mu     sync.Mutex
	wrote  *sync.Cond
	stderr strings.Builder
	ended  bool
}

// Begin starts a command in the project. SLIPWAY_TEST_RELEASE names another program, to compare with an earlier release.
func (p Project) Begin(args ...string) *Process {
	p.Helper()
	exe, err := os.Executable()
	if err != nil {
		p.Fatal(err)
	}
	if !slices.Contains(args, "--local=false") {
		end := slices.Index(append(slices.Clip(args), "--"), "--")
		args = slices.Insert(slices.Clone(args), end, "--local")
	}
	x := &Process{Project: p, Cmd: exec.Command(cmp.Or(os.Getenv("SLIPWAY_TEST_RELEASE"), exe), args...), done: make(chan struct{})}
	x.wrote = sync.NewCond(&x.mu)
	x.Cmd.Dir, x.Cmd.Stdout = p.Dir, &x.stdout
	x.Cmd.Env = append(os.Environ(), ProcessVariable+"=1", "HOME="+p.Dir)
	pipe, err := x.Cmd.StderrPipe()
	if err != nil {
		p.Fatal(err)
	}
	if err := x.Cmd.Start(); err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() { _ = x.Cmd.Process.Kill() })
	go x.listen(pipe)
	return x
}

func (x *Process) listen(pipe io.Reader) {
	lines := bufio.NewScanner(pipe)
	for lines.Scan() {
		x.mu.Lock()
		x.stderr.WriteString(lines.Text() + "\n")
		x.wrote.Broadcast()
		x.mu.Unlock()
	}
	_ = x.Cmd.Wait()
	x.mu.Lock()
	x.ended = true
	x.wrote.Broadcast()
	x.mu.Unlock()
	close(x.done)
}

// Until waits until text appears on the process's standard error.
func (x *Process) Until(text string) {
	x.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	for !strings.Contains(x.stderr.String(), text) {
		if x.ended {
			x.Fatalf("%v has ended and never said %q:\n%s%s", x.Cmd.Args[1:], text, x.stdout.String(), x.stderr.String())
		}
		x.wrote.Wait()
	}
}

// Wait waits for the end of the process.
func (x *Process) Wait() { <-x.done }

// Stdout returns the standard output of a process that has ended.
func (x *Process) Stdout() string { return x.stdout.String() }

// Stderr returns what the process has written to standard error so far.
func (x *Process) Stderr() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.stderr.String()
}

// Interrupt sends the signal of Ctrl-C.
func (x *Process) Interrupt() {
	x.Helper()
	if err := x.Cmd.Process.Signal(syscall.SIGINT); err != nil {
		x.Fatal(err)
	}
}

// End waits for the end of the process and checks its exit code.
func (x *Process) End(code int) {
	x.Helper()
	x.Wait()
	if got := x.Cmd.ProcessState.ExitCode(); got != code {
		x.Fatalf("%v: exit code %d, want %d:\n%s%s", x.Cmd.Args[1:], got, code, x.Stdout(), x.Stderr())
	}
}

// Slipway runs a command that must succeed, and decodes its JSON output.
func (p Project) Slipway(into any, args ...string) {
	p.Helper()
	x := p.Begin(append(args, "--json")...)
	x.End(0)
	if err := json.Unmarshal(x.stdout.Bytes(), into); err != nil {
		p.Fatalf("%v: %v:\n%s", args, err, x.Stdout())
	}
}

// Slow returns the arguments for a command that runs with simulated latency. Each of the stack's three resources then takes between half a
// second and two seconds.
func Slow(command string, more ...string) []string {
	return append([]string{command, "line", "--yes", "--app", "app", "--sandbox-speed", "10"}, more...)
}

// Piped runs a command with piped output and checks its exit code. It also checks that the output has no escape sequence or carriage
// return.
func (p Project) Piped(code int, line string) (stdout, stderr Printed) {
	p.Helper()
	x := p.Begin(strings.Fields(line)...)
	x.End(code)
	return Output(p, x.Stdout()).Lacks("\x1b", "\r"), Output(p, x.Stderr()).Lacks("\x1b", "\r")
}

// File returns the content of a file in the project.
func (p Project) File(name string) Printed {
	p.Helper()
	body, err := os.ReadFile(filepath.Join(p.Dir, name))
	if err != nil {
		p.Fatal(err)
	}
	return Output(p, string(body))
}
