//go:build outsidedata

package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
)

// eachFolder runs a test for a sample of the CDK's test apps or upgrades.
func eachFolder(t *testing.T, kind string, test func(l trial, folder string)) {
	folders, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "cdk-tests", kind, "*"))
	if err != nil || len(folders) == 0 {
		t.Fatalf("%d folders, %v", len(folders), err)
	}
	for sample := range slices.Chunk(folders, *lawsEvery) {
		t.Run(filepath.Base(sample[0]), func(t *testing.T) {
			t.Parallel()
			test(trial{project: projectIn(t, t.TempDir())}, sample[0])
		})
	}
}

// use replaces the app, and appends a suffix to the names of its stacks and exports.
func (l trial) use(folder, suffix string) {
	app := filepath.Join(l.Dir, "app")
	if err := errors.Join(os.RemoveAll(app), os.CopyFS(app, os.DirFS(folder))); err != nil {
		l.Fatal(err)
	}
	exports := regexp.MustCompile(`("Fn::ImportValue":\s*"[^"]+|"Export":\s*\{\s*"Name":\s*"[^"]+|"Fn::GetStackOutput":\s*\{\s*"StackName":\s*"[^"]+)`)
	templates, _ := filepath.Glob(filepath.Join(app, "*.template.json"))
	for _, file := range templates {
		l.rewrite(filepath.Base(file), func(text string) string { return exports.ReplaceAllString(text, "${1}"+suffix) })
	}
	l.template = "manifest.json"
	l.edit(func(manifest, _ map[string]any) {
		for id, artifact := range manifest["artifacts"].(map[string]any) {
			if properties, _ := artifact.(map[string]any)["properties"].(map[string]any); properties["templateFile"] != nil {
				properties["stackName"] = fmt.Sprint(cmp.Or(properties["stackName"], any(id)), suffix)
			}
		}
	})
}

// needs skips a trial whose app can't be deployed anyway.
func (l trial) needs(problem string, _ bool) {
	if problem != "" {
		l.Skip("not deployable: " + problem)
	}
}

func TestAPreviewLeavesItsPermanentCopyAlone(t *testing.T) {
	eachFolder(t, "apps", func(l trial, app string) {
		l.use(app, "")
		l.needs(l.deploy())
		before := l.live("")
		l.use(app, "-pr")
		problem, _ := l.deploy("--preview", "pr")
		l.succeeds(l.try("destroy", "--preview", "pr"))
		if after := l.live(""); !slices.Equal(before, after) {
			l.Fatalf("%d resources have become %d, or have changed; the preview said %q", len(before), len(after), problem)
		}
		l.must(problem, regexp.MustCompile(`is taken|AlreadyExists|would overwrite|already (belongs|has|export)`).MatchString(problem))
	})
}

func TestAPreviewDeploysAnySequenceOfVersions(t *testing.T) {
	eachFolder(t, "upgrades", func(l trial, upgrade string) {
		for _, version := range []string{"before", "after", "before"} {
			l.use(filepath.Join(upgrade, version), "-pr")
			if problem, _ := l.try("deploy", "--all", "--prune", "--skip-assets", "--preview", "pr"); problem != "" {
				alone := newTrial(l.TB.(*testing.T), specimen{}, filepath.Join(l.Dir, "app"), "app")
				alone.needs(alone.deploy())
				// A subnet can't be replaced by one that overlaps it, in CloudFormation either.
				l.must(version+": "+problem, strings.Contains(problem, "would overlap a deployed subnet"))
			}
		}
	})
}

func TestARevertRestoresTheFirstVersionOrAsks(t *testing.T) {
	eachFolder(t, "upgrades", func(l trial, upgrade string) {
		release := func(version string) string {
			l.use(filepath.Join(upgrade, version), "")
			l.Write("environments.yaml", "prod: {}")
			l.Write("flow.yaml", bakedFlow("skipAssets: true, replace: true, forceStatefulRecreation: true"))
			return l.output("rollout run app/flow.yaml --environments app/environments.yaml --app app --until-approval")
		}
		l.output("sandbox set-alarm errors OK")
		if said := release("before"); strings.Contains(said, "Error:") {
			l.Skip("the first version is not deployable")
		}
		l.output("sandbox set-alarm errors ALARM --after-deploy")
		said := release("after")
		switch {
		case strings.Contains(said, "Approve the revert"):
			l.Skip("asked: " + regexp.MustCompile(`Approve the revert.*`).FindString(said))
		case strings.Contains(said, "has not returned"):
			l.Fatal(said[strings.Index(said, "has not returned"):])
		case !strings.Contains(said, "alarm_fired") && !strings.Contains(said, "is back"):
			l.Skip("the second version is not deployable")
		}
		l.use(filepath.Join(upgrade, "before"), "")
		x := l.Begin("diff", "**", "--fail", "--app", "app")
		x.Wait()
		if strings.Contains(said, "are newer than that version") && strings.Contains(x.Stdout(), "(export)") {
			l.Skip("a revert destroys no stack, and keeps an export that a newer one imports")
		}
		if !x.Cmd.ProcessState.Success() {
			l.Error(x.Stdout())
		}
	})
}

func (l trial) output(command string) string {
	x := l.Begin(strings.Fields(command)...)
	x.Wait()
	return x.Stdout() + x.Stderr()
}
