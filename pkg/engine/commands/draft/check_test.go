package draft_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestACheckAndAMigrationHaveTheSameFindings(t *testing.T) {
	type stack = cloudformation.Stack
	for name, c := range map[string]struct {
		change        func(*world, *stack)
		verdict, kind string
	}{
		"nothing":                {func(*world, *stack) {}, tasks.VerdictReady, ""},
		"termination protection": {func(_ *world, s *stack) { s.Protected = true }, tasks.VerdictReady, tasks.FoundStep},
		"a stack policy":         {func(_ *world, s *stack) { s.Policy = "{}" }, tasks.VerdictReady, tasks.FoundBehavior},
		"a service role":         {func(_ *world, s *stack) { s.Role = "deployer" }, tasks.VerdictReady, tasks.FoundBehavior},
		"another output":         {func(_ *world, s *stack) { s.Outputs["Name"] = "other" }, tasks.VerdictDiffers, tasks.FoundOutput},
		"another export":         {func(_ *world, s *stack) { s.Exports = []string{"other"} }, tasks.VerdictDiffers, tasks.FoundExport},
		"another property":       {func(w *world, _ *stack) { w.cloud.Live["data"].Properties["BucketName"] = "other" }, tasks.VerdictDiffers, tasks.FoundProperty},
		"a deleted resource":     {func(w *world, _ *stack) { delete(w.cloud.Live, "data") }, tasks.VerdictBlocked, tasks.FoundRefusal},
		"no stack":               {func(_ *world, s *stack) { s.Name = "Other" }, tasks.VerdictBlocked, tasks.FoundRefusal},
		"an emulator's BootstrapVersion": {func(w *world, s *stack) {
			body := outerTemplate()
			body["Parameters"] = object{"BootstrapVersion": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/cdk-bootstrap/hnb659fds/version"}}
			body["Rules"] = object{"Check": object{"Assertions": []any{object{"Assert": object{"Fn::Equals": []any{object{"Ref": "BootstrapVersion"}, "34"}}}}}}
			s.Body = w.encode(body)
			s.Parameters = map[string]string{"BootstrapVersion": "34"}
		}, tasks.VerdictReady, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.change(w, w.inCloudFormation())
			got := w.checkMigration(request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}})
			var kinds []string
			for _, f := range got.Findings {
				kinds = append(kinds, f.Kind)
			}
			if got.Verdict != c.verdict || strings.Join(kinds, " ") != c.kind {
				t.Errorf("the verdict is %s with %+v, want %s with the finding %q", got.Verdict, got.Findings, c.verdict, c.kind)
			}
			if w.crash.Writes > 0 {
				t.Errorf("the check has made %d writes, want none", w.crash.Writes)
			}
			w.changed()

			h := w.task(tasks.Migrate, tasks.HandoverInput{}, w.app())
			if c.verdict == tasks.VerdictBlocked || c.kind == tasks.FoundStep {
				w.refused(h, "")
				w.owns("App", nil)
			} else {
				w.succeeded(h)
			}
			for _, f := range got.Findings {
				if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return strings.HasPrefix(f.Summary, d.Summary) }) {
					t.Errorf("the migration reports %+v, want the finding %q too", h.Diagnostics, f.Summary)
				}
			}
		})
	}
}
