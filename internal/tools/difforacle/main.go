// Command difforacle compares the verdicts of pkg/plan/diff with two independent sources: @aws-cdk/cloudformation-diff from npm, and the
// createOnlyProperties of the registry schemas in cfn-lint from PyPI.
//
//	difforacle pairs  -corpus DIR                         write changes of real resources, with our verdicts, as JSON lines
//	difforacle report -docs FILE PAIRS CFNDIFF REGISTRY   compare the verdicts, and fail if they differ too much
//
// run.sh runs all steps. decisions.md explains how agreement is counted, and lists the cases in which Slipway decides differently.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "difforacle:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return errors.New("usage: difforacle pairs|report")
	}
	flags := flag.NewFlagSet(args[0], flag.ContinueOnError)
	switch args[0] {
	case "pairs":
		corpus := flags.String("corpus", "", "directory with assemblies/ and templates/; none when it is absent")
		if err := flags.Parse(args[1:]); err != nil {
			return err
		}
		out := bufio.NewWriterSize(os.Stdout, 1<<20)
		if err := writePairs(out, *corpus); err != nil {
			return err
		}
		return out.Flush()
	case "report":
		docs := flags.String("docs", "internal/tools/difforacle/decisions.md", "where the decisions are")
		least := flags.Float64("least", 99, "agreement in percent below which the command fails")
		if err := flags.Parse(args[1:]); err != nil {
			return err
		}
		if flags.NArg() != 3 {
			return errors.New("usage: difforacle report PAIRS CFNDIFF REGISTRY")
		}
		return compare(os.Stdout, *docs, *least, flags.Args())
	}
	return fmt.Errorf("no command %q", args[0])
}

// subject is a resource and the property changes to test on it. It is one line of the JSON file that writePairs produces. Each change
// affects one top-level property, so only that property's new value is stored.
type subject struct {
	Source     string         `json:"source"` // where the resource comes from: "corpus", "generated" or "schema"
	Where      string         `json:"where"`  // the resource's template and logical ID
	Type       string         `json:"type"`
	Properties map[string]any `json:"properties"`
	Pairs      []pair         `json:"pairs"`
}

type pair struct {
	// Path is the path of the changed property, such as "Tags/*/Key". A "*" stands for any list item or map value.
	Path string `json:"path"`
	// Kind is "change", "add", "remove", "reorder" or "restate". To restate is to write the same value in another way, such as 5 as "5".
	Kind string `json:"kind"`
	// Property is the top-level property. New is its new value, and is absent if the property is removed.
	Property string `json:"property"`
	New      any    `json:"new,omitempty"`
	Gone     bool   `json:"gone,omitempty"`
	// Ours is the verdict of pkg/plan/diff: none, update, maybe or replace.
	Ours string `json:"ours"`
}

// after returns the resource's properties with the change applied.
func (p pair) after(before map[string]any) map[string]any {
	out := make(map[string]any, len(before)+1)
	maps.Copy(out, before)
	if p.Gone {
		delete(out, p.Property)
	} else {
		out[p.Property] = p.New
	}
	return out
}

// lines decodes a file of JSON lines.
func lines[T any](r io.Reader, visit func(T) error) error {
	decoder := json.NewDecoder(bufio.NewReaderSize(r, 1<<20))
	decoder.UseNumber()
	for {
		var line T
		if err := decoder.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := visit(line); err != nil {
			return err
		}
	}
}
