// Command benchinit measures the cold start of the Lambda functions: the time from the start of the process to its first request to the
// Runtime API. The functions take turns with a baseline function that does nothing, so that machine load affects all of them equally. The
// command exits with status 1 if an archive's size, or a function's processor time relative to the baseline, has regressed. The archives
// must be built for this machine:
//
//	go run ./internal/tools/pack -arch $(go env GOARCH) -out DIR planner provisioner
//	go run ./internal/tools/benchinit DIR/planner.zip DIR/provisioner.zip
package main

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/bridge"
	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

func main() {
	rounds := flag.Int("rounds", 30, "how often each is started")
	asJSON := flag.Bool("json", false, "print JSON")
	flag.Parse()
	benchrun.Main("benchinit", *rounds, func(dir string) error { return measure(dir, flag.Args(), *rounds, *asJSON) })
}

// row has the cold start measurements of one Lambda function, in milliseconds. The field Times is a ratio: the function's fastest start
// divided by the fastest start of a function that does nothing. The fastest starts are used because other load on the machine can only slow
// a start down.
type row struct {
	Function string  `json:"function"`
	ArchiveB int     `json:"archiveBytes"`
	InitMS   float64 `json:"initMs"`
	MedianMS float64 `json:"medianMs"`
	Times    float64 `json:"timesHello"`
}

func measure(dir string, archives []string, rounds int, asJSON bool) error {
	hello, err := buildHello(dir)
	if err != nil {
		return err
	}
	b := bridge.New(bridge.Options{Dir: dir})
	defer func() { _ = b.Close() }()
	names := []string{"hello"}
	codes := [][]byte{hello}
	for _, file := range archives {
		archive, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".zip"))
		codes = append(codes, archive)
	}
	taken := make([][]time.Duration, len(names))
	for round := range rounds {
		for i, name := range names {
			took, err := start(b, name, codes[i], round)
			if err != nil {
				return fmt.Errorf("starting %s: %w", name, err)
			}
			taken[i] = append(taken[i], took)
		}
	}
	rows := make([]row, len(names))
	for i, name := range names {
		rows[i] = row{Function: name, ArchiveB: len(codes[i]), InitMS: ms(slices.Min(taken[i])), MedianMS: ms(benchrun.Median(taken[i]))}
		rows[i].Times = rows[i].InitMS / rows[0].InitMS
	}
	processor, err := processorTimes(dir, codes, rounds)
	if err != nil {
		return err
	}
	var results []figures.Figure
	for i, r := range rows[1:] {
		results = append(results,
			figures.Figure{Name: r.Function + ": processor time, times hello", Value: ms(processor[i+1]) / ms(processor[0]), Tolerance: 0.5},
			figures.Figure{Name: r.Function + ": archive, MB", Value: float64(r.ArchiveB) / 1e6, Tolerance: 0.2}, // The tolerance is needed because the size depends on compiler flags.
		)
	}
	return errors.Join(show(rows, asJSON), figures.Check("bench-init", results))
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// start invokes a function in a new process and returns its initialization time. It ignores the response to the empty event.
func start(b *bridge.Bridge, name string, archive []byte, round int) (time.Duration, error) {
	code, err := b.AddCode(archive)
	if err != nil {
		return 0, err
	}
	r, err := b.Invoke(context.Background(), bridge.Function{
		Name: name, ARN: "arn:aws:lambda:us-east-1:000000000000:function:" + name, Handler: "bootstrap", TimeoutSeconds: 60, Code: code,
		// Changing the environment forces a cold start.
		Environment: map[string]string{"ROUND": strconv.Itoa(round)},
	}, bridge.Event{Payload: []byte("{}")})
	switch {
	case err != nil:
		return 0, err
	case !r.Cold || r.Init == 0:
		return 0, fmt.Errorf("it was not started: %s", r.Payload)
	}
	return r.Init, nil
}

// buildHello returns the archive of a function that does nothing. It uses the same build flags as internal/tools/pack.
func buildHello(dir string) ([]byte, error) {
	file := filepath.Join(dir, "hello")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-tags", "lambda.norpc", "-ldflags", "-s -w -buildid=", "-o", file,
		"github.com/slipway-cdk/slipway/internal/tools/benchinit/hello")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return nil, fmt.Errorf("building hello: %w", err)
	}
	binary, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	h := &zip.FileHeader{Name: "bootstrap", Method: zip.Deflate}
	h.SetMode(0o755)
	w, err := z.CreateHeader(h)
	if err == nil {
		_, err = w.Write(binary)
	}
	if err == nil {
		err = z.Close()
	}
	return archive.Bytes(), err
}

func show(rows []row, asJSON bool) error {
	if asJSON {
		return benchrun.JSON(os.Stdout, rows)
	}
	w := benchrun.Table(os.Stdout)
	fmt.Fprintln(w, "function\tarchive\tmedian\tshortest\ttimes hello\t")
	for _, r := range rows {
		fmt.Fprintf(w, "%s\t%.1f MB\t%.1f ms\t%.1f ms\t%.1f\t\n", r.Function, float64(r.ArchiveB)/1e6, r.MedianMS, r.InitMS, r.Times)
	}
	return w.Flush()
}
