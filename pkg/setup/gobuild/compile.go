package gobuild

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

// Progress says how far a compilation is. The go command names a package when it begins to compile it, so a package counts from then on.
type Progress struct {
	// Downloads counts the modules that had to be downloaded first.
	Downloads int
	// Packages counts the packages that were not in the build cache. It is 0 until they are known.
	Packages, Begun int
	// Percent is the share of their source that has been begun. Some AWS clients are a thousand times larger than a usual package.
	Percent int
	Elapsed time.Duration
}

// String returns a phrase such as "37 %, 412 of 903 packages, 70 s".
func (p Progress) String() string {
	seconds := int(p.Elapsed.Seconds())
	switch {
	case p.Packages > 0:
		return fmt.Sprintf("%d %%, %d of %d packages, %d s", p.Percent, p.Begun, p.Packages, seconds)
	case p.Downloads > 0:
		return fmt.Sprintf("downloading module %d, %d s", p.Downloads, seconds)
	}
	return fmt.Sprintf("reading the source, %d s", seconds)
}

// Reporter receives the progress of a compilation at an interval. The zero value receives nothing.
type Reporter struct {
	Every  time.Duration
	Report func(Progress)
}

// Compile compiles packages and their dependencies into the build cache, and links nothing. args has build flags and then the packages.
func (t Tool) Compile(ctx context.Context, to Reporter, args ...string) error {
	c := &compilation{began: time.Now()}
	if to.Report != nil {
		defer c.reportTo(to)()
	}
	var listed bytes.Buffer
	list := t.command(&listed, slices.Concat([]string{"list", "-deps", "-json=ImportPath,Name,Dir,GoFiles,Stale"}, args))
	if err := c.run(ctx, list); err != nil {
		return err
	}
	sizes, err := staleSizes(&listed)
	if err != nil || len(sizes) == 0 {
		return err
	}
	c.expect(sizes)

	compile := t.command(nil, slices.Concat([]string{"list", "-export", "-v", "-f", `{{""}}`}, args))
	// With few processors, there is always a package for each. A compiler that uses several would then only add the cost of its threads.
	if n := runtime.GOMAXPROCS(0); n <= fewProcessors {
		compile.Line = slices.Insert(compile.Line, 2, "-p", strconv.Itoa(n))
		compile.Env = append(compile.Env, "GOMAXPROCS=1")
	}
	return c.run(ctx, compile)
}

const fewProcessors = 4

// staleSizes reads the output of `go list -json`, and returns the bytes of source of each package that is not in the build cache. It leaves
// out main packages, which are stale until they are installed.
func staleSizes(listed *bytes.Buffer) (map[string]int64, error) {
	sizes := map[string]int64{}
	for decoder := json.NewDecoder(listed); decoder.More(); {
		var p struct {
			ImportPath, Name, Dir string
			GoFiles               []string
			Stale                 bool
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("reading the list of packages: %w", err)
		}
		if !p.Stale || p.Name == "main" {
			continue
		}
		for _, name := range p.GoFiles {
			info, err := os.Stat(filepath.Join(p.Dir, name))
			if err != nil {
				return nil, err
			}
			sizes[p.ImportPath] += info.Size()
		}
	}
	return sizes, nil
}

// compilation follows the output of the go command.
type compilation struct {
	began time.Time

	mu       sync.Mutex
	progress Progress
	// waiting has the size of each package that has not been begun.
	waiting      map[string]int64
	total, begun int64
	partialLine  string
	// messages keeps the lines that report no progress, such as the errors of the compiler.
	messages *child.Output
}

func (c *compilation) run(ctx context.Context, command child.Command) error {
	c.messages = &child.Output{}
	command.Stderr = c
	if _, err := command.Run(ctx); err != nil {
		return errors.Join(fmt.Errorf("compiling: %w", err), errors.New(c.messages.Tail()))
	}
	return nil
}

func (c *compilation) expect(sizes map[string]int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = sizes
	c.progress.Packages = len(sizes)
	for _, size := range sizes {
		c.total += size
	}
}

// Write implements io.Writer.
func (c *compilation) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	lines := strings.Split(c.partialLine+string(p), "\n")
	c.partialLine = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		size, isPackage := c.waiting[line]
		switch {
		case isPackage:
			delete(c.waiting, line)
			c.begun += size
			c.progress.Begun++
			c.progress.Percent = int(min(99, 100*c.begun/c.total))
		case strings.HasPrefix(line, "go: downloading "):
			c.progress.Downloads++
		default:
			fmt.Fprintln(c.messages, line)
		}
	}
	return len(p), nil
}

func (c *compilation) snapshot() Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.progress
	p.Elapsed = time.Since(c.began)
	return p
}

// reportTo reports the progress in the background until stop is called.
func (c *compilation) reportTo(to Reporter) (stop func()) {
	ticker := time.NewTicker(to.Every)
	stopped := make(chan struct{})
	var reporting sync.WaitGroup
	reporting.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-ticker.C:
				to.Report(c.snapshot())
			}
		}
	})
	return func() {
		ticker.Stop()
		close(stopped)
		reporting.Wait()
	}
}
