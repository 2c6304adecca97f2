package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const testStateful = "AWS::Test::Thing\tyes\nAWS::Test::Old\tyes\nAWS::Test::Macro\tno\nAWS::Test::Legacy\tno\n"

func TestEveryTypeOfTheIndexHasItsDecision(t *testing.T) {
	table, err := readStateful(statefulFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range schema.Names() {
		typ, _ := schema.Lookup(name)
		if want, decided := table[name]; !decided || typ.Stateful != want {
			t.Errorf("%s: stateful is %t in the index, want %t (in the table: %t); run make schema", name, typ.Stateful, want, decided)
		}
		delete(table, name)
	}
	if len(table) > 0 {
		t.Errorf("stateful.tsv has the unknown types %v, want none", table)
	}
}

func TestAMissingOrWrongDecisionStopsTheGenerator(t *testing.T) {
	from := sources(t)
	for want, table := range map[string]string{
		"AWS::Test::Legacy is new":                    strings.Replace(testStateful, "AWS::Test::Legacy\tno\n", "", 1),
		"AWS::Test::Old is stateful according to AWS": strings.Replace(testStateful, "Old\tyes", "Old\tno", 1),
		"line 3 of stateful.tsv":                      strings.Replace(testStateful, "no", "perhaps", 1),
		"AWS::Test::Old is there twice":               testStateful + "AWS::Test::Old\tno\n",
	} {
		dir := t.TempDir()
		err := run(from, "us-east-1", table, filepath.Join(dir, "types"), filepath.Join(dir, "permissions"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
		if written, _ := os.ReadDir(dir); len(written) > 0 {
			t.Errorf("%s: the generator wrote %v, want no file", want, written)
		}
	}
}
