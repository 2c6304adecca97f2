package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
)

// processorTimes returns the median processor time that each archive's function needs to start. Wall-clock time would include the time
// spent waiting for a processor. On a busy machine, that would distort the comparison, because a long start waits more than a short one.
func processorTimes(dir string, archives [][]byte, rounds int) ([]time.Duration, error) {
	var programs []string
	for i, archive := range archives {
		files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		if err != nil {
			return nil, err
		}
		folder := filepath.Join(dir, fmt.Sprint("unpacked-", i))
		if err := os.CopyFS(folder, files); err != nil {
			return nil, err
		}
		programs = append(programs, filepath.Join(folder, "bootstrap"))
	}
	taken := make([][]time.Duration, len(programs))
	for range rounds {
		for i, program := range programs {
			// Without Lambda's environment variables, a function exits at the point where it would send its first request to the Runtime API.
			cmd := exec.Command(program)
			cmd.Env = []string{"GOMAXPROCS=1"}
			out, err := cmd.CombinedOutput()
			if !bytes.Contains(out, []byte("AWS_LAMBDA_RUNTIME_API")) {
				return nil, errors.Join(fmt.Errorf("%s did not reach the Lambda runtime: %s", program, out), err)
			}
			taken[i] = append(taken[i], benchrun.ProcessorTime(cmd))
		}
	}
	var medians []time.Duration
	for _, times := range taken {
		medians = append(medians, benchrun.Median(times))
	}
	return medians, nil
}
