// Package standby starts the Node.js or Python process of a CDK app before it is needed. The process loads the files of aws-cdk-lib and
// constructs that an earlier run has used, and then waits before any code of the app.
//
// NODE_OPTIONS makes Node.js load standby.cjs first. PYTHONPATH makes Python load sitecustomize.py, which loads kernel.cjs into the jsii
// kernel. Slipway and these scripts communicate through files in a temporary directory:
//
//	setup.json   says which process runs the app, and what it loads early
//	resume       is a named pipe on which the process waits; it exits if the pipe is closed, so it also ends when Slipway is killed
//	resumed      is created by the process after it has checked its files, and before it runs the app
//	report.json  is written by the process when the app exits
//	kernel.json  is the jsii kernel's part of that report
//	changes      is a named pipe for the part of that report which may contain secrets
package standby

import (
	"context"
	"io"
	"net/url"
	"os"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/fifo"
)

// Runner runs a command line with additional environment variables, and keeps its temporary files below tempDir.
type Runner func(ctx context.Context, line, tempDir string, env []string, out io.Writer) error

// Report is what a process says about its run of the app. It is empty if the process has not loaded the script.
type Report struct {
	// Library has the files of aws-cdk-lib and constructs that the process has loaded, in that order. A jsii kernel installs them in a
	// new directory each time, so its paths are relative to that.
	Library []string `json:"library"`
	// Modules has the Python modules of the library that the process has imported.
	Modules []string `json:"modules"`
	// OrderedImports is true if this version of Node.js finishes each --import before it starts the next.
	OrderedImports bool `json:"orderedImports"`
	// LoadedTooEarly is true if the app has changed the working directory, or an environment variable that the library read while it was
	// loaded early. In Python, it is true if the app's sys.path leads to other modules than those that were imported early. The result of
	// that run may differ from that of a new process, and must not be used.
	LoadedTooEarly bool `json:"loadedTooEarly"`
	// Abandoned is true if a Python app was ended at its first import of the CDK, because the kernel had another environment or directory.
	Abandoned bool `json:"abandoned"`

	// changes says how a Python app had changed its environment and directory when its kernel started. Only sitecustomize.py interprets
	// it. It may contain secrets, so it is never written to a file.
	changes string
}

// plan is the content of setup.json. standby.cjs and sitecustomize.py describe its fields.
type plan struct {
	Entry       string   `json:"entry"`
	NodeOptions string   `json:"nodeOptions"`
	Library     []string `json:"library,omitempty"`
	Modules     []string `json:"modules,omitempty"`
	PauseOption string   `json:"pauseOption,omitempty"`
}

// Run runs the last step of a command in a new process that does not wait, and returns that process's report.
func Run(ctx context.Context, c Command, run Runner, out io.Writer) (Report, error) {
	dir, err := newDirectory()
	if err != nil {
		return Report{}, run(ctx, c.App, "", nil, out)
	}
	defer dir.remove()
	env, err := dir.install(c, Report{}, "")
	if err != nil {
		return Report{}, run(ctx, c.App, "", nil, out)
	}
	err = run(ctx, c.App, dir.path, env, out)
	return dir.readReport(), err
}

// Process is a process that waits to run the app. Close it after use.
type Process struct {
	dir    directory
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
	var pauseOption string
	// tsx starts slowly, so the process waits after it. Node.js has located the entry by then, so the entry must exist.
	if c.tsx && !c.otherModules && earlier.OrderedImports && c.realEntry() != "" {
		pauseOption = "--import=" + (&url.URL{Scheme: "file", Path: dir.file("pause.mjs")}).String()
		line = line[:c.entryAt] + "'" + pauseOption + "' " + line[c.entryAt:]
	}
	var pipe *os.File
	env, err := dir.install(c, earlier, pauseOption)
	if err == nil {
		pipe, err = fifo.Open(dir.file("resume"), os.O_RDWR)
	}
	if err != nil {
		dir.remove()
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &Process{dir: dir, pipe: pipe, output: &heldOutput{wanted: dir.resumed}, stop: stop, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.err = run(ctx, line, dir.path, env, p.output)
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
	report = p.dir.readReport()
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
	p.dir.remove()
}
