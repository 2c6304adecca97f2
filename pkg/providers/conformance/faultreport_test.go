package conformance

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
)

const faultFile = "testdata/faults.md"

// TestFaultReport checks that testdata/faults.md matches the recorded fault injection results.
func TestFaultReport(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	want, err := faultReport("faults", cases)
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, faultFile, want)
}

// Every failure in the recorded fault injection results must be fixed, or explained as a bug in the emulator.
func TestTheFaultReportHasNoFailures(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range faultCases(cases) {
		r, err := measured.Read[faultResults]("faults", c.Name)
		if err != nil {
			t.Fatal(err)
		}
		if r.Type == "" {
			continue
		}
		for _, f := range faultColumns {
			if cell := r.Cells[f.name]; cell.Result != pass || cell.Create == 0 || cell.Delete == 0 {
				t.Errorf("%s, %s: %+v is on record", c.Type, f.name, cell)
			}
		}
	}
}
