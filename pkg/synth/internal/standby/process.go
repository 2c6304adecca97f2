// Package standby starts the Node.js process of a CDK app before it is needed. The process loads the files of aws-cdk-lib and constructs
// that an earlier run has used, and then waits before any code of the app.
//
// NODE_OPTIONS makes the process load standby.cjs first. Slipway and that script communicate through these files in a temporary directory:
//
//	setup.json   says which process runs the app, and what it loads early
//	resume       is a named pipe on which the process waits; it exits if the pipe is closed, so it also ends when Slipway is killed
//	resumed      is created by the process after it has checked its files, and before it runs the app
//	report.json  is written by the process when the app exits
package standby

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

var (
	//go:embed standby.cjs
	script []byte
	//go:embed pause.mjs
	pauseScript []byte
)

// Runner runs a command line with additional environment variables, and keeps its temporary files below tempDir.
type Runner func(ctx context.Context, line, tempDir string, env []string, out io.Writer) error

// Report is what a process says about its run of the app. It is empty if the process has not loaded the script.
type Report struct {
	// Library has the files of aws-cdk-lib and constructs that the process has loaded, in that order.
	Library []string `json:"library"`
	// OrderedImports is true if this version of Node.js finishes each --import before it starts the next.
	OrderedImports bool `json:"orderedImports"`
	// LoadedTooEarly is true if the app has changed the working directory, or an environment variable that the library read while it was
	// loaded early. The result of that run may differ from that of a new process, and must not be used.
	LoadedTooEarly bool `json:"loadedTooEarly"`
}

// plan is the content of setup.json. standby.cjs describes its fields.
type plan struct {
	Entry       string   `json:"entry"`
	NodeOptions string   `json:"nodeOptions"`
	Library     []string `json:"library,omitempty"`
	PauseOption string   `json:"pauseOption,omitempty"`
}

// Run runs the last step of a command in a new process that does not wait, and returns that process's report.
func Run(ctx context.Context, c Command, run Runner, out io.Writer) (Report, error) {
	dir, err := newDirectory()
	if err != nil {
		return Report{}, run(ctx, c.App, "", nil, out)
	}
	defer os.RemoveAll(dir)
	env, err := install(dir, plan{Entry: c.entry, NodeOptions: c.nodeOptions})
	if err != nil {
		return Report{}, run(ctx, c.App, "", nil, out)
	}
	err = run(ctx, c.App, dir, env, out)
	return readReport(dir), err
}

// Process is a process that waits to run the app. Close it after use.
type Process struct {
	dir    string
	pipe   *os.File
	output *heldOutput
	stop   context.CancelFunc
	// done is closed when the process has exited, and err is then its result.
	done chan struct{}
	err  error
}

// Start starts the last step of a command, which loads the library files of an earlier report and waits. That report must come from the
// same command with the same settings. Start returns nil if it can't write its temporary files.
func Start(c Command, earlier Report, run Runner) *Process {
	dir, err := newDirectory()
	if err != nil {
		return nil
	}
	line := c.App
	todo := plan{Entry: c.entry, NodeOptions: c.nodeOptions, Library: earlier.Library}
	// tsx starts slowly, so the process waits after it. Node.js has located the entry by then, so the entry must exist.
	if c.tsx && !c.otherModules && earlier.OrderedImports && c.realEntry() != "" {
		todo.PauseOption = "--import=" + (&url.URL{Scheme: "file", Path: filepath.Join(dir, "pause.mjs")}).String()
		line = line[:c.entryAt] + "'" + todo.PauseOption + "' " + line[c.entryAt:]
	}
	var pipe *os.File
	env, err := install(dir, todo)
	if err == nil {
		pipe, err = openPipe(filepath.Join(dir, "resume"))
	}
	if err != nil {
		os.RemoveAll(dir)
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &Process{dir: dir, pipe: pipe, output: &heldOutput{marker: filepath.Join(dir, "resumed")}, stop: stop, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.err = run(ctx, line, dir, env, p.output)
	}()
	return p
}

// Resume lets the process run the app, and waits until it exits. resumed is false if the process has run no code of the app, because a file
// that it had read has changed or because it has failed earlier. Nothing is written to out then.
func (p *Process) Resume(ctx context.Context, out io.Writer) (report Report, resumed bool, err error) {
	defer context.AfterFunc(ctx, p.stop)()
	p.output.sendTo(out)
	if _, err := p.pipe.WriteString("\n"); err != nil {
		p.stop()
	}
	<-p.done
	if !p.output.release() {
		return Report{}, false, nil
	}
	report = readReport(p.dir)
	if p.err == nil && len(report.Library) == 0 {
		// Without a report, it is unknown what the app has changed.
		report.LoadedTooEarly = true
	}
	return report, true, p.err
}

// Close ends the process and removes its files.
func (p *Process) Close() {
	p.stop()
	p.pipe.Close()
	<-p.done
	os.RemoveAll(p.dir)
}

// newDirectory creates a temporary directory whose path can be quoted in NODE_OPTIONS and in a shell.
func newDirectory() (string, error) {
	if parent := os.TempDir(); !filepath.IsAbs(parent) || strings.ContainsAny(parent, `"'\`) {
		return "", errors.New("the path of the temporary directory can't be quoted")
	}
	return os.MkdirTemp("", "slipway-standby-")
}

// install writes the scripts and their plan into dir, and returns the environment variables that load them.
func install(dir string, todo plan) (env []string, err error) {
	encoded, err := json.Marshal(todo)
	for name, content := range map[string][]byte{"setup.json": encoded, "standby.cjs": script, "pause.mjs": pauseScript} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return []string{`NODE_OPTIONS=--require "` + filepath.Join(dir, "standby.cjs") + `" ` + todo.NodeOptions}, err
}

func readReport(dir string) (report Report) {
	text, err := input.File(filepath.Join(dir, "report.json"), limits.Settings)
	if err != nil || json.Unmarshal(text, &report) != nil {
		return Report{}
	}
	return report
}

// heldOutput holds back a process's output until the process runs the app. The output of a process that is never used would only mislead.
type heldOutput struct {
	// marker is the file that the process creates before it runs the app.
	marker string

	mu       sync.Mutex
	to       io.Writer
	held     []byte
	released bool
}

func (h *heldOutput) sendTo(out io.Writer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.to = out
}

// Write implements io.Writer.
func (h *heldOutput) Write(p []byte) (int, error) {
	h.mu.Lock()
	h.held = append(h.held, p...)
	h.mu.Unlock()
	h.release()
	return len(p), nil
}

// release reports whether the process has begun to run the app, and forwards the output so far if it has.
func (h *heldOutput) release() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.released && h.to != nil {
		_, err := os.Stat(h.marker)
		h.released = err == nil
	}
	if h.released && len(h.held) > 0 {
		_, _ = h.to.Write(h.held) // A closed output must not stop the app.
		h.held = nil
	}
	return h.released
}
