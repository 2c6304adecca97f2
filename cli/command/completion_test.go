package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestCompletionOffersStacksAndValues(t *testing.T) {
	t.Parallel()
	stack := func(id, path string) testfiles.Stack {
		return testfiles.Stack{ID: id, DisplayName: path, Template: "t.json"}
	}
	const template = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`
	dir := testfiles.Dir(t, map[string]string{
		"cdk.json":              `{"app": "touch started", "context": {"slipway": {"mode": "local"}}}`,
		"cdk.out/manifest.json": testfiles.Manifest(stack("Web", "Web"), stack("Dev-Data", "Dev/Data")), "cdk.out/t.json": template,
		"old/manifest.json": testfiles.Manifest(stack("Old", "Old")), "old/t.json": template,
		".aws/config":      "[default]\n[profile dev]\n[sso-session company]\n",
		".aws/credentials": "[dev]\n[ prod ] # keys\n",
	})
	// want has the offers, and then cobra's directive: 0 offers files, 4 does not, and 16 offers directories.
	check := func(line, want string) {
		t.Helper()
		var got []string
		for offer := range strings.Lines(asProcess(t, dir, nil, strings.Split("__complete "+line, " ")...)) {
			if !strings.HasPrefix(offer, "Completion ended") {
				got = append(got, strings.Fields(offer)[0])
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q offers %q, want %q", line, got, want)
		}
	}
	check("outputs ", "Dev/Data Web :4")
	if exists(filepath.Join(dir, ".slipway")) {
		t.Error("the completion has created a sandbox")
	}
	if out := asProcess(t, dir, nil, "deploy", "--yes", "--app", "old"); !strings.Contains(out, "SUCCEEDED") {
		t.Fatal(out)
	}
	for line, want := range map[string]string{
		"deploy ":                      "Dev/Data Web :4",
		"deploy Web ":                  "Dev/Data :4",
		"diff Dev-":                    "Dev-Data :4",
		"deploy --app old ":            "Old :4",
		"deploy --output none ":        "Old :4",
		"destroy ":                     "Dev/Data Old Web :4",
		"state show ":                  "Old :4",
		"state show Old ":              ":4",
		"state push Old ":              ":0",
		"runs list --stack ":           "Old :4",
		"deploy --require-approval ":   "any-change broadening destructive stateful never :4",
		"deploy --on-drift=r":          "revert :4",
		"state list --region eu-west-": "eu-west-1 eu-west-2 eu-west-3 :4",
		"deploy --profile ":            "default dev prod :4",
		"deploy --outputs-file ":       ":0",
		"deploy --output ":             ":16",
		"deploy --concurrency ":        ":4",
	} {
		check(line, want)
	}
	if out := asProcess(t, dir, nil, "__complete", "runs", "show", ""); !strings.Contains(out, "deploy") {
		t.Errorf("the mode of cdk.json does not apply to the completion of runs:\n%s", out)
	}
	if exists(filepath.Join(dir, "started")) {
		t.Error("a completion has run the app")
	}
}

func TestCompletionOffersConstructsAndOutputs(t *testing.T) {
	t.Parallel()
	dir := testfiles.Dir(t, map[string]string{
		"cdk.json": `{"app": "false", "context": {"slipway": {"mode": "local"}}}`,
		"cdk.out/manifest.json": `{"version": "48.0.0", "artifacts": {"Web": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "t.json"},
			"metadata": {"/Web/Api/Jobs/Resource": [{"type": "aws:cdk:logicalId", "data": "Jobs"}]}}}}`,
		"cdk.out/t.json": `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}, "Outputs": {"Url": {"Value": "x"}}}`,
	})
	for line, want := range map[string]string{"logs Web/": "Web/Api", "logs Web/Api/J": "Web/Api/Jobs", "outputs U": "Url", "outputs Web ": "Url"} {
		if got := asProcess(t, dir, nil, strings.Split("__complete "+line, " ")...); !strings.HasPrefix(got, want+"\n:4") {
			t.Errorf("%q offers %q, want %q", line, got, want)
		}
	}
}

func TestAMistypedFlagGetsASuggestion(t *testing.T) {
	for typed, want := range map[string]string{
		"--al": "--all", "--yse": "--yes", "--dryrun": "--dry-run", "--require": "--require-approval", "--regoin=x": "--region", "-local": "--local",
		"--no-such-thing": "", "-Z": "",
	} {
		s := &session{plane: onePlan()}
		code := s.run(t.Context(), "", "deploy", typed)
		_, suggestion, _ := strings.Cut(s.errs.String(), "Did you mean ")
		if got, _, _ := strings.Cut(suggestion, "?"); got != want || code != ExitFailed {
			t.Errorf("%s: exit code %d, want the suggestion %q:\n%s", typed, code, want, &s.errs)
		}
	}
}
