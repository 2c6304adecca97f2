package bundlecache

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/fifo"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// Serve responds to the script that stands in for npx, until stop is called. The two communicate through these files in dir:
//
//	call       describes the current call of esbuild; it is also a lock, and a script that finds it runs esbuild without the cache
//	requests   is a named pipe for the line "restore" before esbuild runs, and "store" after it has succeeded
//	responses  is a named pipe with a line for each request: "restored", "missing" if the result is worth storing, or an empty one
//	metafile   is esbuild's list of inputs and outputs
//
// If the pipes can't be created, the script does without the cache.
func (c *Cache) Serve(dir string) (stop func()) {
	responses, err := fifo.Open(filepath.Join(dir, "responses"), os.O_RDWR)
	if err != nil {
		return func() {}
	}
	requests, err := fifo.Open(filepath.Join(dir, "requests"), os.O_RDWR)
	if err != nil {
		responses.Close()
		return func() {}
	}

	var serving sync.WaitGroup
	serving.Go(func() {
		defer responses.Close()
		for lines := bufio.NewScanner(requests); lines.Scan() && lines.Text() != ""; {
			fmt.Fprintln(responses, c.respond(dir, lines.Text()))
		}
	})
	return func() {
		fmt.Fprintln(requests) // On macOS, closing a named pipe does not end a read.
		serving.Wait()
		requests.Close()
	}
}

func (c *Cache) respond(dir, request string) string {
	call, known := readCall(filepath.Join(dir, "call"))
	switch {
	case !known:
		return ""
	case request == "store":
		var meta metafile
		if text, err := input.File(filepath.Join(dir, "metafile"), limits.Document); err == nil && json.Unmarshal(text, &meta) == nil {
			_, ended := stateOf(filepath.Join(dir, "metafile"))
			call.began = call.began.Add(-lagOfDrive(call, meta, ended))
			c.store(call, meta)
		}
		return ""
	case c.restore(call):
		return "restored"
	}
	return "missing"
}

// lagOfDrive returns how far the clock of the project's drive is behind that of the temporary directory, as on a network drive. esbuild
// writes its outputs to the first and its metafile to the second at the same moment, which is ended.
func lagOfDrive(c call, meta metafile, ended time.Time) (lag time.Duration) {
	for name := range meta.Outputs {
		if state, written := stateOf(c.path(name)); state != "" {
			lag = max(lag, ended.Sub(written))
		}
	}
	return lag
}
