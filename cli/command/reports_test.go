package command

import (
	"strings"
	"testing"
)

func TestAnInvalidReportIsRejectedBeforeAnyWork(t *testing.T) {
	t.Chdir(t.TempDir())
	for flags, want := range map[string]string{
		"--junit .":                 "can't be written",
		"--junit a --trace a":       "can't both be a",
		"--trace grpc://":           "not an http:// or https:// URL",
		"--junit a --detach":        "Leave out --detach",
		"--gitlab-report a --watch": "Leave out --watch",
	} {
		s := &session{plane: onePlan(create)}
		if code := s.run(t.Context(), "", strings.Fields("deploy --yes "+flags)...); code != ExitFailed || len(s.plane.submitted) > 0 || !strings.Contains(s.errs.String(), want) {
			t.Errorf("%s: exit code %d:\n%s", flags, code, &s.errs)
		}
	}
}
