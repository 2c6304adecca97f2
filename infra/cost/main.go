// Cost prints two tables: the cost of a deploy through the control plane, and the cost of an idle control plane. The first table is in
// docs/control-plane/cost-and-capacity.md.
//
//	go run ./infra/cost infra/testdata/counts.json
//
// Package leastprivilege produces the request counts, and package prices has the prices. An emulator can't measure durations, so this
// program assumes them and prints its assumptions.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/setup/prices"
)

// assumed has each function's memory in GB, and the assumed duration of one invocation in seconds.
var assumed = map[string]struct{ memory, seconds float64 }{
	"planner": {1769.0 / 1024, 1.5}, "provisioner": {0.5, 8}, "publisher": {1, 3}, "janitor": {1769.0 / 1024, 0.5}, "trigger": {0.25, 0.3},
}

// logGBPerInvocation is the log volume of one invocation in GB: a few lines of JSON, plus the lines that Lambda adds.
const logGBPerInvocation = 2e3 / 1e9

// counted has the request counts of one deploy, as stored in counts.json.
type counted struct {
	What        string
	Resources   int
	Executions  int
	Transitions int
	Invocations map[string]int
	Requests    map[string]int
}

// line is one line of a bill.
type line struct {
	price  string
	amount float64
}

// bill converts the request counts to billed units. For DynamoDB it makes three assumptions: each item in a transaction is billed as two
// writes, an item has up to 2 KB, and the item that describes a run is also written to an index.
func (c counted) bill() []line {
	var gbSeconds, invocations float64
	for name, n := range c.Invocations {
		a := assumed[name]
		gbSeconds += float64(n) * a.memory * a.seconds
		invocations += float64(n)
	}
	of := func(actions ...string) (n float64) {
		for _, a := range actions {
			n += float64(c.Requests[a])
		}
		return n
	}
	transactions := of("dynamodb:ConditionCheckItem")
	return []line{
		{prices.Transition, float64(c.Transitions)},
		{prices.Invocation, invocations},
		{prices.GBSecond, gbSeconds},
		{prices.Write, 2*of("dynamodb:PutItem", "dynamodb:UpdateItem") + 2*transactions + 2*transactions},
		{prices.Read, of("dynamodb:GetItem", "dynamodb:BatchGetItem") + 4*of("dynamodb:Query")},
		{prices.Put, of("s3:PutObject")},
		// Price s3:ListBucket as a GET. Most of its recorded uses are GET requests for missing objects, which need that permission.
		{prices.Get, of("s3:GetObject", "s3:GetObjectVersion", "s3:ListBucket")},
		{prices.KeyUse, of("kms:GenerateDataKey", "kms:Decrypt", "kms:Encrypt")},
		{prices.Logged, invocations * logGBPerInvocation},
	}
}

// idleBill returns the bill for a month without deploys: the fixed charges and the janitor's scheduled sweeps.
func idleBill() []line {
	bill := []line{{prices.Key, 1}, {prices.Alarm, 11}, {prices.Dashboard, 1}}
	for _, price := range []string{prices.Invocation, prices.GBSecond, prices.Read, prices.Put, prices.Logged} {
		bill = append(bill, line{price, prices.IdleSweeps()[price]})
	}
	return bill
}

func total(bill []line) (sum float64) {
	for _, l := range bill {
		sum += l.amount * prices.Table()[l.price].Each
	}
	return sum
}

// table prints a bill as a table in Markdown.
func table(w io.Writer, bill []line) {
	fmt.Fprintln(w, "| | amount | US dollars |\n|---|---:|---:|")
	for _, l := range bill {
		p := prices.Table()[l.price]
		if l.amount > 0 {
			fmt.Fprintf(w, "| %s: %s | %s | %.5f |\n", p.Of, p.Unit, amount(l.amount), l.amount*p.Each)
		}
	}
	fmt.Fprintf(w, "| **all** | | **%.4f** |\n", total(bill))
}

func amount(v float64) string {
	if v >= 1 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.2g", v)
}

// summary prints the total cost of each kind of deploy, and of an idle month.
func summary(w io.Writer, deploys []counted) {
	fmt.Fprint(w, "| | US dollars |\n|---|---:|\n")
	for _, c := range deploys {
		fmt.Fprintf(w, "| a %s, of %d resources in one stack | %.4f |\n", c.What, c.Resources, total(c.bill()))
	}
	fmt.Fprintf(w, "| a month in which nothing is deployed | %.2f |\n", total(idleBill()))
	// A drift check costs the same as a deploy without changes: one execution with one invocation of the planner.
	for _, c := range deploys {
		if c.What == "deploy without changes" {
			fmt.Fprintf(w, "| plus a month of daily drift checks, for each 100 stacks | %.2f |\n", 30*100*total(c.bill()))
		}
	}
}

// report prints the itemized bills, the assumptions and the sources of the prices.
func report(w io.Writer, deploys []counted) {
	for _, c := range deploys {
		fmt.Fprintf(w, "A %s, of %d resources in one stack: %d executions, %d transitions, %d invocations.\n\n", c.What, c.Resources, c.Executions, c.Transitions, invocations(c))
		table(w, c.bill())
		fmt.Fprintln(w)
	}
	fmt.Fprint(w, "A month in which nothing is deployed:\n\n")
	table(w, idleBill())
	fmt.Fprint(w, "\nAssumed: ")
	var parts []string
	for _, name := range []string{"planner", "provisioner", "publisher", "janitor", "trigger"} {
		parts = append(parts, fmt.Sprintf("%s %g s", name, assumed[name].seconds))
	}
	fmt.Fprintf(w, "%s for an invocation; 2 KB of log for each.\n\nList prices of us-east-1, without the free tiers:\n", strings.Join(parts, ", "))
	var sources []string
	for _, p := range prices.Table() {
		sources = append(sources, "- "+p.Source)
	}
	slices.Sort(sources)
	fmt.Fprintln(w, strings.Join(slices.Compact(sources), "\n"))
}

func invocations(c counted) (n int) {
	for _, of := range c.Invocations {
		n += of
	}
	return n
}

func read(file string) ([]counted, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var deploys []counted
	if err := json.Unmarshal(b, &deploys); err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	return deploys, nil
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: cost COUNTS.json")
		os.Exit(2)
	}
	deploys, err := read(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "cost:", err)
		os.Exit(1)
	}
	summary(os.Stdout, deploys)
	fmt.Println()
	report(os.Stdout, deploys)
}
