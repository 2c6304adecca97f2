//go:build outsidedata

package comparison

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// permissive are the flags with which a deploy accepts every replacement.
var permissive = []string{"--force-stateful-recreation", "--replace", "--allow-handler-change"}

func TestTheProgramBehavesAsBefore(t *testing.T) {
	p := programs{before: os.Getenv("SLIPWAY_TEST_BEFORE"), now: os.Getenv("SLIPWAY_TEST_PROGRAM")}
	if p.before == "" {
		t.Skip("it needs an earlier program: make test-data BEFORE=FILE")
	}
	t.Cleanup(func() { t.Log(totals.String()) })
	playAll := func(t *testing.T, names []string, play func(s *session, name string)) {
		for _, name := range names {
			t.Run(filepath.Base(name), func(t *testing.T) {
				t.Parallel()
				play(newSession(t, p), name)
			})
		}
	}
	each := func(group string, names []string, play func(s *session, name string)) {
		t.Run(group, func(t *testing.T) { playAll(t, sample.Of(t, names), play) })
	}
	each("edits", editNames(), playEdit)
	each("stories", slices.Sorted(maps.Keys(stories)), func(s *session, name string) { stories[name](s) })
	t.Run("everyday", func(t *testing.T) {
		chosen := everydayapps.Choose(t, everydayapps.Names(t))
		dir, _ := everydayapps.Synthesize(t, chosen)
		playAll(t, chosen, func(s *session, name string) { playEverydayApp(s, filepath.Join(dir, name)) })
	})
	if !outsidedata.Given() {
		t.Log("The corpus is left out, because there is no DATA=DIR.")
		return
	}
	corpus := outsidedata.Corpus(t)
	each("upgrades", folders(t, corpus, "cdk-tests/upgrades"), playUpgrade)
	each("apps", slices.Concat(folders(t, corpus, "cdk-tests/apps"), folders(t, corpus, "assemblies")), playApp)
}

func folders(t *testing.T, corpus, name string) []string {
	found, err := filepath.Glob(filepath.Join(corpus, name, "*"))
	if err != nil || len(found) == 0 {
		t.Fatalf("the corpus has nothing in %s: %v", name, err)
	}
	return found
}

// playEverydayApp does not use the app's failing version, because that needs a parameter that another owner has created.
func playEverydayApp(s *session, dir string) {
	s.use(filepath.Join(dir, "first"))
	s.deploy()
	s.upgrade(filepath.Join(dir, "changed"))
	s.destroy()
}

// playApp leaves out what the upgrades show as well, because there are many more apps.
func playApp(s *session, dir string) {
	s.use(dir)
	s.deploy()
	s.destroy("--dry-run")
}

func playUpgrade(s *session, dir string) {
	s.use(filepath.Join(dir, "before"))
	s.prepare()
	s.upgrade(filepath.Join(dir, "after"))
	s.destroy()
}

// upgrade takes the deployed app to another version. A deploy of that version fails at its end and is rolled back, before one succeeds.
// Every deploy gets the flags.
func (s *session) upgrade(app string, flags ...string) {
	s.use(app)
	s.diff(append(flags, "--json")...)
	deployed := s.local
	if failing := s.withFailure(app); failing != "" {
		s.use(failing)
		if s.deploy(slices.Concat(flags, permissive, []string{"--no-rollback", "--stack-concurrency=1"})...).hasFailedRun() {
			s.rollback()
		}
	}
	s.local = deployed // A rollback can't restore everything.
	s.use(app)
	if s.deploy(flags...).exitCode != 0 {
		s.deploy(slices.Concat(flags, permissive)...)
	}
}

// withFailure returns a copy of an assembly, in which the last stack fails after its other resources are deployed. It returns "" if the
// assembly can't be read.
func (s *session) withFailure(app string) string {
	dir := s.newFolder()
	if err := os.CopyFS(dir, os.DirFS(app)); err != nil {
		s.t.Fatal(err)
	}
	asm, err := assembly.Read(dir)
	if err != nil {
		return ""
	}
	for _, stack := range slices.Backward(asm.Stacks) {
		template, _ := decode(stack.Template).(map[string]any)
		resources, _ := template["Resources"].(map[string]any)
		if len(resources) == 0 {
			continue
		}
		others := []string{}
		for _, id := range slices.Sorted(maps.Keys(resources)) {
			if r, _ := resources[id].(map[string]any); r["Condition"] == nil {
				others = append(others, id)
			}
		}
		// The plan can't check the parameter's type, because it is known only after the deploy.
		resources["FailureCause"] = object{"Type": "AWS::EC2::InternetGateway"}
		resources["Failure"] = object{
			"Type": "AWS::SSM::Parameter", "DependsOn": others, "Properties": object{"Type": object{"Ref": "FailureCause"}, "Value": "v"},
		}
		s.writeJSON(stack.TemplatePath, template)
		return dir
	}
	return ""
}

type object = map[string]any

func (s *session) writeJSON(file string, value any) {
	body, err := json.Marshal(value)
	if err == nil {
		err = os.WriteFile(file, body, 0o600)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// totals counts what has been compared, so that the reader sees if the commands have stopped doing anything.
var totals = tally{commands: map[string]int{}}

type tally struct {
	sync.Mutex
	commands  map[string]int
	documents int
	// repeated counts the commands that needed more than one attempt.
	repeated int
}

func (c *tally) add(command string, o *outcome, repeated bool) {
	c.Lock()
	defer c.Unlock()
	c.commands[fmt.Sprintf("%s with exit code %d", command, o.exitCode)]++
	c.documents += len(o.documents)
	if repeated {
		c.repeated++
	}
}

func (c *tally) String() string {
	lines := []string{fmt.Sprintf("%d documents are the same. They are from these commands, of which %d were repeated:", c.documents, c.repeated)}
	for _, name := range slices.Sorted(maps.Keys(c.commands)) {
		lines = append(lines, fmt.Sprintf("%5d %s", c.commands[name], name))
	}
	return strings.Join(lines, "\n")
}
