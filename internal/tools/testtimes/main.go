// Testtimes runs a go test command without cached results, and prints the time that compiling, linking, each package and each test took:
//
//	testtimes FILE GO test ARGUMENT…
//
// It prints the ten largest items of each kind, and writes all of them to FILE. The time of a test is real time, and the others are
// processor time.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

const (
	// measure is the first argument with which go test starts this program in front of each test binary.
	measure = "-measure"
	// used begins the line that this program adds to a test binary's output.
	used  = "processor time: "
	shown = 10
)

// times has seconds by kind and name.
type times map[string]map[string]float64

var kinds = []string{"build", "link", "package", "test"}

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: testtimes FILE GO test ARGUMENT…")
	}
	cmd := exec.Command(os.Args[2], os.Args[3:]...)
	cmd.Stderr = os.Stderr
	var err error
	if os.Args[1] == measure {
		cmd.Stdout = os.Stdout
		err = cmd.Run()
		fmt.Printf("%s%f\n", used, seconds(cmd))
	} else {
		err = record(cmd, os.Args[1])
	}
	if err != nil {
		log.Fatal(err)
	}
}

func seconds(cmd *exec.Cmd) float64 {
	if cmd.ProcessState == nil {
		return 0
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

func record(cmd *exec.Cmd, file string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	wrapper := "'" + self + "' " + measure
	if i := slices.Index(cmd.Args, "-exec"); i >= 0 {
		wrapper += " " + cmd.Args[i+1]
	}
	cmd.Args = append(cmd.Args, "-exec", wrapper, "-json", "-count=1", "-debug-actiongraph="+file)
	events, failure := cmd.Output()
	graph, err := os.ReadFile(file)
	all := times{}
	if err := errors.Join(err, all.addEvents(events), all.addActions(graph)); err != nil {
		return errors.Join(failure, err)
	}
	fmt.Printf("%s%8.1f s  processor time in all\n", all.table(shown), seconds(cmd))
	return errors.Join(failure, os.WriteFile(file, []byte(all.table(len(events))), 0o600))
}

func (t times) add(kind, name string, seconds float64) {
	if t[kind] == nil {
		t[kind] = map[string]float64{}
	}
	t[kind][strings.TrimPrefix(name, version.Module+"/")] += seconds
}

// addEvents reads the output of go test -json, and prints that of the failures.
func (t times) addEvents(events []byte) error {
	output := map[string]string{}
	for line := range bytes.Lines(events) {
		var e struct {
			Action, Package, Test, Output string
			Elapsed                       float64
		}
		if err := json.Unmarshal(line, &e); err != nil {
			return fmt.Errorf("reading an event of go test: %w", err)
		}
		name := e.Package + " " + e.Test
		output[name] += e.Output
		if _, err := fmt.Sscanf(e.Output, used+"%f", &e.Elapsed); err == nil {
			t.add("package", e.Package, e.Elapsed)
		}
		switch {
		case e.Action == "pass" && e.Test != "" && !strings.Contains(e.Test, "/"):
			t.add("test", name, e.Elapsed)
		case strings.HasSuffix(e.Action, "fail"):
			log.Print(output[name])
		}
	}
	return nil
}

// addActions reads the file of the go command's flag -debug-actiongraph.
func (t times) addActions(graph []byte) error {
	var actions []struct {
		Mode, Package   string
		CmdUser, CmdSys time.Duration
	}
	err := json.Unmarshal(graph, &actions)
	for _, a := range actions {
		if a.CmdUser > 0 {
			t.add(a.Mode, a.Package, (a.CmdUser + a.CmdSys).Seconds())
		}
	}
	return err
}

// table lists the largest items of each kind, and the sum of all.
func (t times) table(limit int) string {
	var out strings.Builder
	for _, kind := range kinds {
		of := t[kind]
		sum := 0.0
		for i, name := range slices.SortedFunc(maps.Keys(of), func(a, b string) int { return cmp.Compare(of[b], of[a]) }) {
			sum += of[name]
			if i < limit {
				fmt.Fprintf(&out, "%8.1f s  %s %s\n", of[name], kind, name)
			}
		}
		fmt.Fprintf(&out, "%8.1f s  %s, the sum of %d\n\n", sum, kind, len(of))
	}
	return out.String()
}
