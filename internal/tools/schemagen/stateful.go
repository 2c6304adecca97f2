package main

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed stateful.tsv
var statefulFile string

// statefulTable says for each type whether it is stateful.
type statefulTable map[string]bool

// readStateful reads the lines of stateful.tsv.
func readStateful(text string) (statefulTable, error) {
	table := statefulTable{}
	for number, line := range strings.Split(text, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, decision, _ := strings.Cut(line, "\t")
		if decision != "yes" && decision != "no" {
			return nil, fmt.Errorf("line %d of stateful.tsv is not a type, a tab, and yes or no: %q", number+1, line)
		}
		if _, twice := table[name]; twice {
			return nil, fmt.Errorf("line %d of stateful.tsv: %s is there twice", number+1, name)
		}
		table[name] = decision == "yes"
	}
	return table, nil
}

// apply sets t.Stateful, which says whether resources of type t store data. It fails if stateful.tsv does not list the resource type, or
// lists it as stateless although AWS's data says that it is stateful. The check is strict because a resource that is wrongly treated as
// stateless would be replaced without the user's consent.
func (s statefulTable) apply(t *schema.Type) error {
	stateful, decided := s[t.Name]
	switch {
	case !decided:
		return fmt.Errorf("%s is new: decide whether it is stateful, and add it to internal/tools/schemagen/stateful.tsv", t.Name)
	case t.Stateful && !stateful:
		return fmt.Errorf("%s is stateful according to AWS: change its line in internal/tools/schemagen/stateful.tsv", t.Name)
	}
	t.Stateful = stateful
	return nil
}
