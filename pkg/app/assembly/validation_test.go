package assembly

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func withReport(t *testing.T, report string) string {
	t.Helper()
	const stack = `"type": "aws:cloudformation:stack", "properties": {"templateFile": "t.json"}`
	return testfiles.Dir(t, map[string]string{
		"manifest.json": `{"version": "55.0.0", "artifacts": {"A": {` + stack + `}, "AB": {` + stack + `},
			"C": {` + stack + `, "displayName": "Prod/C"}}}`,
		"t.json":       emptyTemplate,
		validationFile: report,
	})
}

func finding(severity, path string) string {
	return fmt.Sprintf(`{"ruleName": "R1", "description": "No TLS.", "severity": %q, "violatingConstructs": [{"constructPath": %q}]}`, severity, path)
}

func reportOf(plugin, conclusion, findings string) string {
	return fmt.Sprintf(`{"pluginReports": [{"pluginName": %q, "conclusion": %q, "violations": [%s]}]}`, plugin, conclusion, findings)
}

func TestFindingsBecomeMessagesOfTheirStacks(t *testing.T) {
	const everyStack = "A:error AB:error C:error"
	for _, c := range []struct{ name, conclusion, findings, want string }{
		{"an error stops only its own stack", "failure", finding("error", "AB/Q"), "AB:error"},
		{"a warning beside an error stays one", "failure", finding("fatal", "A") + "," + finding("warning", "A/Q"), "A:error A:warning"},
		{"a plugin fails with a severity of its own", "failure", finding("custom", "A/Q"), "A:error"},
		{"a plugin passes despite an error", "success", finding("error", "A/Q") + "," + finding("info", "A/Q"), "A:warning A:info"},
		{"a finding about a stage", "failure", finding("error", "Prod"), "C:error"},
		{"a finding about an unknown construct", "failure", finding("error", "Gone/Q"), everyStack},
		{"a finding without a construct", "failure", `{"severity": "error"}`, everyStack},
		{"a plugin has crashed", "failure", "", everyStack},
		{"nothing is found", "success", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			asm, err := Read(withReport(t, reportOf("Rules", c.conclusion, c.findings)))
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, s := range asm.Stacks {
				for _, m := range s.Messages {
					got = append(got, s.Name+":"+string(m.Level))
				}
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got the messages %v, want %s", got, c.want)
			}
			if !slices.Contains(asm.Documents(), filepath.Join(asm.Dir, validationFile)) {
				t.Errorf("got the documents %v, want the report among them", asm.Documents())
			}
		})
	}
}

func TestTheReportReplacesTheAnnotationsThatItRepeats(t *testing.T) {
	files := oneStack(`, "metadata": {"/A/Q": [{"type": "aws:cdk:warning", "data": "No TLS."},
		{"type": "aws:cdk:error", "data": "acknowledged"}, {"type": "aws:cdk:info", "data": "note"}]}`, "")
	files[validationFile] = reportOf(annotationPlugin, "success", finding("warning", "A/Q"))
	asm, err := Read(testfiles.Dir(t, files))
	if err != nil {
		t.Fatal(err)
	}
	want := []Message{{LevelInfo, "/A/Q", "note"}, {LevelWarning, "/A/Q", "No TLS. [Construct Annotations: R1]"}}
	if got := asm.Stacks[0].Messages; !slices.Equal(got, want) {
		t.Errorf("got the messages %v, want %v", got, want)
	}
}

func TestADamagedReportIsRefused(t *testing.T) {
	if _, err := Read(withReport(t, `{"pluginReports": [`)); err == nil || !strings.Contains(err.Error(), validationFile) {
		t.Errorf("got the error %v, want one that names the report", err)
	}
}
