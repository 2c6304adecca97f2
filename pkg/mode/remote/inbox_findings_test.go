package remote_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnInboxFollowsTheValidationReport(t *testing.T) {
	for _, c := range []struct {
		name, conclusion, severity, options string
		want                                diag.Severity
	}{
		{"an error stops the deploy", "failure", "error", "", diag.Error},
		{"ignoreErrors makes it a warning", "failure", "error", `, "ignoreErrors": true`, diag.Warning},
		{"a warning is shown", "success", "warning", "", diag.Warning},
		{"strict makes it an error", "success", "warning", `, "strict": true`, diag.Error},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["web-*"], "commands": ["deploy"]}]}`)
			files := webApp()
			files["slipway.json"] = `{"version": 1, "stacks": ["web"]` + c.options + `}`
			var findings []string
			for i := range 100 {
				findings = append(findings, fmt.Sprintf(`{"description": "No TLS %d.", "severity": %q}`, i, c.severity))
			}
			files["validation-report.json"] = fmt.Sprintf(`{"pluginReports": [{"conclusion": %q, "violations": [%s]}]}`, c.conclusion, strings.Join(findings, ","))
			x := inboxExecution(w, "web", "app.zip", zipped(t, files))
			w.startUpload(x)
			h := w.header(x.RunID)
			deploys := c.want == diag.Warning
			if (h.Result == runlog.ResultSucceeded) != deploys || (h.Counts.Created > 0) != deploys {
				t.Errorf("got %s with %+v, want a deploy: %t", h.Result, h.Counts, deploys)
			}
			// A deployment has one overall run and one run for each stack. A warning about a stack is recorded in that stack's run.
			runs, err := w.plane.Log().ListRuns(w.ctx, runlog.Filter{Stack: addrs.StackRef{Name: "web-app"}})
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range runs {
				h.Diagnostics = append(h.Diagnostics, w.header(r.RunID).Diagnostics...)
			}
			for _, text := range []string{"No TLS 0.", "the app has more findings"} {
				if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Severity == c.want && strings.HasPrefix(d.Summary, text) }) {
					t.Errorf("got the diagnostics %v, want the %v %q", h.Diagnostics, c.want, text)
				}
			}
		})
	}
}
