// Command benchplane measures deploys through a model of the control plane. It runs the real command line, state machines, handlers and
// stores in this process, on an in-memory AWS that has the latencies of latency.go. The target is the sandbox. Time is virtual, so the
// results don't depend on the machine, and they leave out processor time. docs/maintainers/performance.md explains the method and the columns.
//
//	go run ./internal/tools/benchplane [-rounds 5] [-only 'serverless|no change'] [-modes warm] [-trace] [-json] [-distance 20ms] [-conflicts]
//
// The command exits with status 1 if a time or a request count has regressed. Figures are recorded only for the default caller latency,
// and without transaction conflicts.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/benchrun"
	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// A mode says where a measured deploy runs: on the control plane's Lambda functions (warm or cold), or in the CLI's own process.
type mode string

const (
	warm   mode = "warm"   // warm deploys through the control plane, with as many warm Lambda instances as it needs.
	cold   mode = "cold"   // cold deploys through the control plane, with no Lambda instances running at the start.
	direct mode = "direct" // direct deploys with --direct.
)

var allModes = []mode{warm, cold, direct}

type options struct {
	rounds      int
	only        *regexp.Regexp
	modes       []mode
	distance    time.Duration
	trace, json bool
	conflicts   bool
}

func main() {
	o, err := parseOptions(os.Args[1:])
	if err != nil {
		benchrun.Exit("benchplane", err)
	}
	// Only the testing package provides virtual time, so the benchmark runs as a test. The benchmark exits the process when it is done, so
	// no PASS or FAIL line is printed.
	os.Args = os.Args[:1]
	testing.Main(regexp.MatchString, []testing.InternalTest{{Name: "benchplane", F: func(t *testing.T) {
		benchrun.Main("benchplane", o.rounds, func(dir string) error {
			rows, err := measure(t, dir, o)
			if err == nil {
				err = show(os.Stdout, rows, o)
			}
			if err == nil && o.distance == callerLatency && !o.conflicts {
				err = figures.Check("bench-plane", figuresOf(rows))
			}
			return err
		})
	}}}, nil, nil)
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("benchplane", flag.ExitOnError)
	flags.IntVar(&o.rounds, "rounds", 1, "how often each scenario is deployed; medians are printed")
	only := flags.String("only", "", "a regular expression for the names of the scenarios to deploy")
	modes := flags.String("modes", "warm,cold,direct", "the modes to measure, separated by commas")
	flags.DurationVar(&o.distance, "distance", callerLatency, "the round trip between the caller and the region")
	flags.BoolVar(&o.trace, "trace", false, "print every transition, invocation and request to standard error")
	flags.BoolVar(&o.conflicts, "conflicts", false, "cancel DynamoDB transactions that meet on an item; the retries are random")
	flags.BoolVar(&o.json, "json", false, "print JSON")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if o.distance < 0 {
		return o, errors.New("-distance must not be negative")
	}
	for name := range strings.SplitSeq(*modes, ",") {
		if !slices.Contains(allModes, mode(name)) {
			return o, fmt.Errorf("%q is not a valid mode; use warm, cold or direct", name)
		}
		o.modes = append(o.modes, mode(name))
	}
	o.only, err = regexp.Compile(*only)
	return o, err
}
