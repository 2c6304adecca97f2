// Package benchrun is the shared runner of the benchmark programs. It creates a temporary directory, takes the median of several rounds,
// prints the results and sets the exit code. A separate package, figures, compares the results with the recorded baseline.
package benchrun

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"text/tabwriter"
	"time"
)

// Main checks the number of rounds, and calls measure with a temporary directory. It then removes that directory and exits.
func Main(program string, rounds int, measure func(dir string) error) {
	if rounds < 1 {
		Exit(program, errors.New("-rounds must be at least 1"))
	}
	Exit(program, inTempDir(measure))
}

func inTempDir(measure func(dir string) error) error {
	dir, err := os.MkdirTemp("", "slipway-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return measure(dir)
}

// Exit ends the program. If there is an error, it prints the error and exits with 1.
func Exit(program string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", program, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Median returns the middle value. If the number of values is even, it returns the greater of the two middle values.
func Median[T cmp.Ordered](values []T) T { return MedianBy(values, func(v T) T { return v }) }

// MedianBy returns the element with the median key, as defined by Median.
func MedianBy[R any, T cmp.Ordered](rounds []R, key func(R) T) R {
	sorted := slices.SortedFunc(slices.Values(rounds), func(a, b R) int { return cmp.Compare(key(a), key(b)) })
	return sorted[len(sorted)/2]
}

// ProcessorTime returns the user and system time of a command that has ended.
func ProcessorTime(cmd *exec.Cmd) time.Duration {
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// Table returns a writer that aligns cells to the right. Each cell ends with a tab. The caller flushes the writer.
func Table(out io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
}

// JSON prints results as indented JSON.
func JSON(out io.Writer, results any) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(results)
}
