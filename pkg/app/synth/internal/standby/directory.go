package standby

import (
	"embed"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/fifo"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

//go:embed standby.cjs pause.mjs sitecustomize.py kernel.cjs
var scripts embed.FS

// directory is the temporary directory of one process. The package comment lists its files.
type directory struct {
	path string
	// changes is the reading end of the pipe of that name. The pipe keeps its content while it is open.
	changes *os.File
}

// newDirectory creates a directory whose path can be used in NODE_OPTIONS, in PYTHONPATH and in a shell.
func newDirectory() (directory, error) {
	parent := filepath.Clean(os.TempDir())
	if !filepath.IsAbs(parent) || strings.ContainsAny(parent, `"'\:`) {
		return directory{}, errors.New("the path of the temporary directory can't be quoted")
	}
	path, err := os.MkdirTemp(parent, "slipway-standby-")
	if err != nil {
		return directory{}, err
	}
	d := directory{path: path}
	if d.changes, err = fifo.Open(d.file("changes"), os.O_RDONLY|syscall.O_NONBLOCK); err != nil {
		os.RemoveAll(path)
	}
	return d, err
}

func (d directory) file(name string) string { return filepath.Join(d.path, name) }

func (d directory) remove() {
	d.changes.Close()
	os.RemoveAll(d.path)
}

// install writes the scripts and their plan, and returns the environment variables that load them. With an empty earlier report, the
// process does not wait.
func (d directory) install(c Command, earlier Report, pauseOption string) (env []string, err error) {
	todo := plan{Entry: c.entry, NodeOptions: c.nodeOptions, Library: earlier.Library, Modules: earlier.Modules, PauseOption: pauseOption}
	encoded, err := json.Marshal(todo)
	err = errors.Join(err, os.WriteFile(d.file("setup.json"), encoded, 0o600), os.CopyFS(d.path, scripts))
	if !c.python {
		return []string{`NODE_OPTIONS=--require "` + d.file("standby.cjs") + `" ` + c.nodeOptions}, err
	}
	path := d.path
	if c.pythonPath != "" {
		path += ":" + c.pythonPath
	}
	return []string{"PYTHONPATH=" + path, "SLIPWAY_STANDBY_CHANGES=" + earlier.changes}, err
}

// resumed reports whether the process has begun to run the app.
func (d directory) resumed() bool {
	_, err := os.Stat(d.file("resumed"))
	return err == nil
}

// readReport returns the report of a process that has exited.
func (d directory) readReport() (report Report) {
	text, err := input.File(d.file("report.json"), limits.Settings)
	if err != nil || json.Unmarshal(text, &report) != nil {
		return Report{}
	}
	// The process writes no report if its changes don't fit into the pipe.
	changes, err := io.ReadAll(d.changes)
	if err != nil {
		return Report{}
	}
	report.changes = string(changes)
	return report
}
