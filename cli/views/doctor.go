package views

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

// DoctorDocument is the JSON output of `slipway doctor`.
type DoctorDocument struct {
	// OK is true if no check has failed.
	OK     bool            `json:"ok"`
	Checks []finding.Check `json:"checks"`
}

// NewDoctorDocument returns the JSON document for the results of the checks.
func NewDoctorDocument(checks []finding.Check) DoctorDocument {
	d := DoctorDocument{OK: true, Checks: checks}
	for _, c := range checks {
		d.OK = d.OK && c.Verdict != finding.Failed
	}
	return d
}

// Checks prints one line with the result of each check.
func (s *Streams) Checks(checks []finding.Check) {
	for _, c := range checks {
		s.Out.printWrapped(strings.TrimRight(CleanLines(fmt.Sprintf("%-8s %s: %s", c.Verdict, c.Name, s.hint(c.Detail, c.Advised))), "\n"), 9)
		if c.Next != "" {
			s.Out.printWrapped("         next: "+Clean(s.hint(c.Next, c.Advised)), 6)
		}
	}
}
