package conformance

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
)

// faultColumn is one kind of fault to inject. Each kind is a column in the report of fault injection results.
type faultColumn struct {
	name  string
	fault faultproxy.Fault
	// secondFault, if set, is injected into the call that follows the first fault.
	secondFault faultproxy.Fault
	description string
}

// faultColumns lists the faults that are injected into each call, in the order of the report.
var faultColumns = []faultColumn{
	{"throttled", faultproxy.Throttled, faultproxy.None, "the service refuses the call for its rate, with its own code in its own wire protocol"},
	{"5xx", faultproxy.Failing, faultproxy.Unavailable, "the service answers 500, and its repetition meets a 503 from something in front of the service"},
	{"lost answer", faultproxy.Lost, faultproxy.None, "the call has its effect, and the connection is closed instead of an answer"},
	{"timeout", faultproxy.Held, faultproxy.None, "there is no answer until the caller gives up"},
	{"late", faultproxy.Late, faultproxy.None, "the connection is closed, and the call has its effect after the next one has been answered"},
	{"twice", faultproxy.Twice, faultproxy.None, "the call is answered, and has its effect once more after the next one has been answered"},
	{"half answer", faultproxy.Cut, faultproxy.None, "the call has its effect, and the connection is closed in the middle of the answer"},
}

// faultResults are the recorded results of the last fault injection test of one test case.
type faultResults struct {
	Type     string `json:"type"`
	Emulator string `json:"emulator"`
	// Without lists the properties that were omitted because the emulator handles them incorrectly.
	Without []string `json:"without,omitempty"`
	// Listed is the API call that counts the resources.
	Listed string `json:"listed"`
	// Cells has the result for each kind of fault, keyed by the fault's name, such as "throttled".
	Cells map[string]faultCell `json:"cells"`
}

type faultCell struct {
	// Create, Update and Delete count the calls into which the fault was injected during each step.
	Create int `json:"create"`
	Update int `json:"update"`
	Delete int `json:"delete"`
	// Result is "pass" or a description of the failure.
	Result string `json:"result"`
	// Expected is set if the test case exempts an API call from this fault (Difference.Call). It holds the error with which the check fails
	// if the fault is injected into that call anyway.
	Expected string `json:"expected,omitempty"`
}

func (c faultCell) calls() int { return c.Create + c.Update + c.Delete }

// agrees reports whether two executions of the fault injection tests had the same results. It ignores the exact numbers of API calls,
// because a slower emulator is polled more often. TestMatrix checks the numbers of calls separately.
func (r faultResults) agrees(with faultResults) bool {
	if r.Type != with.Type || r.Emulator != with.Emulator || r.Listed != with.Listed || !slices.Equal(r.Without, with.Without) || len(r.Cells) != len(with.Cells) {
		return false
	}
	for name, c := range r.Cells {
		o := with.Cells[name]
		if c.Result != o.Result || c.Expected != o.Expected {
			return false
		}
		if (c.Create == 0) != (o.Create == 0) || (c.Update == 0) != (o.Update == 0) || (c.Delete == 0) != (o.Delete == 0) {
			return false
		}
	}
	return true
}

// faultCases picks one test case per resource type for fault injection. It picks the one with the shortest name, which is the basic case.
func faultCases(cases []Case) []Case {
	of := map[string]Case{}
	for _, c := range cases {
		if c.Stays || c.Once != "" {
			continue // Skip a type whose resources can't be counted, or whose create can't recover from a lost response.
		}
		if have, ok := of[c.Type]; !ok || len(c.Name) < len(have.Name) {
			of[c.Type] = c
		}
	}
	return slices.SortedFunc(maps.Values(of), func(a, b Case) int { return strings.Compare(a.Type, b.Type) })
}

// bestEmulator returns the emulator on which a case passes the most checks. It skips emulators that are unsuitable for fault injection, for
// example because they accept duplicate resources where AWS does not.
func (c Case) bestEmulator(r results) string {
	best := ""
	most := -1
	for _, emulator := range emulatorNames {
		n := 0
		for _, result := range r[emulator] {
			if result == pass {
				n++
			}
		}
		if n > most && c.faultsDiffer(emulator) == "" {
			best = emulator
			most = n
		}
	}
	return best
}

// faultsDiffer returns the reason why an emulator can't run a case's fault injection tests, or "" if it can.
func (c Case) faultsDiffer(emulator string) string {
	for _, d := range c.Differs {
		if d.Emulator == emulator && d.Check == faultsCheck {
			return d.Because
		}
	}
	return ""
}

// excludedCall returns the API call to exclude from fault injection, and the reason. A call is excluded if the emulator handles it differently
// from AWS.
func (c Case) excludedCall(emulator, column string) (call, because string) {
	for _, d := range c.Differs {
		if d.Emulator == emulator && d.Check == column && d.Call != "" {
			return d.Call, d.Because
		}
	}
	return "", ""
}

// faultsCheck is a special value of Difference.Check. It means that an emulator can't run any of the fault injection tests of a test case.
const faultsCheck = "faults"

// faultReport renders the recorded fault injection results.
func faultReport(dir string, cases []Case) (string, error) {
	var b strings.Builder
	b.WriteString(`# What direct providers make of faults

A proxy stands in front of an emulator of AWS (` + "`internal/emulators/faultproxy`" + `) and does one thing to the first call of a creation, of an
update and of a deletion, then to the second, and so on to the last. Each step is driven as the engine drives it: the same
token again where nobody knows what a call has done, the next attempt where a failure passes, handles polled by another process.
Afterwards the service itself lists exactly one resource more than before, that has the desired properties; after the deletion
none more. This file is generated (` + "`SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance`" + `) from ` + "`pkg/providers/conformance/faults`" + `, which a run of
` + "`make test-emulators`" + ` compares with what it measures.

| fault | what is done |
|---|---|
`)
	for _, f := range faultColumns {
		fmt.Fprintf(&b, "| %s | %s |\n", f.name, f.description)
	}
	b.WriteString(`
A call that makes a new resource each time is never sent *twice*: TLS keeps a network from doing that, and no caller could tell. Nor could a
proxy that repeats what it has not been asked to.

A number says how many calls of create, update and delete were hit, each in a life of its own; ✗ and brackets refer to the notes. A type that
is not in the table has not been run.

| type | emulator | counted by |`)
	for _, f := range faultColumns {
		fmt.Fprintf(&b, " %s |", f.name)
	}
	b.WriteString("\n|---|---|---|" + strings.Repeat("---|", len(faultColumns)) + "\n")
	sums := map[string]int{}
	types := 0
	var notes []string
	for _, c := range faultCases(cases) {
		r, err := measured.Read[faultResults](dir, c.Name)
		if err != nil {
			return "", err
		}
		if r.Type == "" {
			continue
		}
		types++
		for _, emulator := range emulatorNames {
			if why := c.faultsDiffer(emulator); why != "" {
				notes = append(notes, fmt.Sprintf("%s does not run on %s: %s", c.Type, emulator, why))
			}
		}
		fmt.Fprintf(&b, "| %s | %s | %s |", r.Type, r.Emulator, r.Listed)
		for _, f := range faultColumns {
			cell := r.Cells[f.name]
			sums[f.name] += cell.calls()
			if cell.Result != pass {
				notes = append(notes, fmt.Sprintf("%s, %s: %s", r.Type, f.name, cell.Result))
				fmt.Fprintf(&b, " ✗ %d |", len(notes))
				continue
			}
			fmt.Fprintf(&b, " %d+%d+%d", cell.Create, cell.Update, cell.Delete)
			if call, because := c.excludedCall(r.Emulator, f.name); call != "" {
				notes = append(notes, fmt.Sprintf("%s, %s: not on %s, of which %s has it wrong: %s. The expected error is `%s`",
					r.Type, f.name, call, r.Emulator, because, cell.Expected))
				fmt.Fprintf(&b, " (%d)", len(notes))
			}
			b.WriteString(" |")
		}
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "| **%d types** | | |", types)
	total := 0
	for _, f := range faultColumns {
		fmt.Fprintf(&b, " **%d** |", sums[f.name])
		total += sums[f.name]
	}
	fmt.Fprintf(&b, "\n\n%d calls were hit.\n", total)
	for i, n := range notes {
		if i == 0 {
			b.WriteString("\nNotes:\n\n")
		}
		fmt.Fprintf(&b, "%d. %s\n", i+1, n)
	}
	return b.String(), nil
}
