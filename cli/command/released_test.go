package command

import (
	"context"
	"encoding"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These files list the interface of the command line, with one line for each feature that a script can rely on.
const (
	// releasedFile has what the manual of the last release shows. Only a release changes it.
	releasedFile = "testdata/released.txt"
	// unreleasedFile has the lines that were added since then. It also has each line that was removed on purpose, after removedMark.
	unreleasedFile = "testdata/unreleased.txt"
	removedMark    = "removed "
)

var releasing = flag.Bool("release", false, "merge "+unreleasedFile+" into "+releasedFile+", and empty it")

func TestInRepoReleasedInterfacesStayCompatible(t *testing.T) {
	shown := shownInManual(slices.Concat(environmentLines(t), targetLines(t)), manualText(t))
	now := collections.SortUnique(slices.Concat(commandLines(t), exitLines(), codeLines(t), documentLines(), shown))
	gone, added := compareLines(linesOf(t, releasedFile), now)

	// An update never records a removal, because a person has to decide on it.
	removals := collections.Map(gone, func(line string) string { return removedMark + line })
	if unmarked, _ := compareLines(removals, linesOf(t, unreleasedFile)); len(unmarked) > 0 {
		t.Fatalf("Scripts rely on what the last release shows, and some of that has been removed or changed. Keep it working. "+
			"If users gain by the change, put an upgrade step into the changelog, and these lines into %s:\n%s", unreleasedFile, strings.Join(unmarked, "\n"))
	}

	changes := slices.Concat(removals, added)
	if golden.Update() {
		writeLines(t, unreleasedFile, changes)
	}
	if stale, unlisted := compareLines(linesOf(t, unreleasedFile), changes); len(stale)+len(unlisted) > 0 {
		t.Fatalf("%s is out of date. It lacks %q, and should not have %q.\nRun `SLIPWAY_TEST_UPDATE=1 go test ./cli/command -run %s`.", unreleasedFile, unlisted, stale, t.Name())
	}

	if *releasing {
		writeLines(t, releasedFile, now)
		writeLines(t, unreleasedFile, nil)
	}
}

func writeLines(t *testing.T, file string, lines []string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(strings.Join(append(lines, ""), "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
}

func linesOf(t *testing.T, file string) []string {
	t.Helper()
	body, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(string(body), "\n")
}

func compareLines(released, now []string) (gone, added []string) {
	for _, l := range released {
		if l != "" && !slices.Contains(now, l) {
			gone = append(gone, l)
		}
	}
	for _, l := range now {
		if !slices.Contains(released, l) {
			added = append(added, l)
		}
	}
	return gone, added
}

func TestOnlyAdditionsPass(t *testing.T) {
	gone, added := compareLines([]string{"flag --all bool false", "flag --limit int 20"}, []string{"flag --all bool false", "flag --limit int 30"})
	if !slices.Equal(gone, []string{"flag --limit int 20"}) || !slices.Equal(added, []string{"flag --limit int 30"}) {
		t.Errorf("gone %q, added %q", gone, added)
	}
}

// commandLines lists every command and alias, with the name, type and default of each flag.
func commandLines(t *testing.T) []string {
	var lines []string
	var walk func(cmd *cobra.Command, names []string)
	walk = func(cmd *cobra.Command, names []string) {
		for _, name := range names {
			lines = append(lines, "command "+name)
			for _, set := range []*pflag.FlagSet{cmd.LocalNonPersistentFlags(), cmd.PersistentFlags()} {
				set.VisitAll(func(f *pflag.Flag) {
					lines = append(lines, fmt.Sprintf("flag %s --%s %s %q", name, f.Name, f.Value.Type(), f.DefValue))
					if f.Shorthand != "" {
						lines = append(lines, fmt.Sprintf("flag %s -%s is --%s", name, f.Shorthand, f.Name))
					}
				})
			}
		}
		for _, sub := range cmd.Commands() {
			var all []string
			for _, name := range names {
				for _, own := range append([]string{sub.Name()}, sub.Aliases...) {
					all = append(all, name+" "+own)
				}
			}
			walk(sub, all)
		}
	}
	walk(newRoot(commandTree(func(string) string { return "" })), []string{"slipway"})
	return lines
}

func commandTree(getenv func(string) string) *invocation {
	return newInvocation(&Environment{Streams: &views.Streams{}, Getenv: getenv})
}

// environmentLines lists the environment variables that the program reads, by recording its lookups.
func environmentLines(t *testing.T) []string {
	var lines []string
	read := func(name string) string {
		lines = append(lines, "environment "+name)
		return ""
	}
	newRoot(commandTree(read))
	if err := (&GlobalFlags{}).check(read); err != nil {
		t.Fatal(err)
	}
	views.NewStreams(os.Stdin, os.Stdout, os.Stderr, read)
	caller(read)
	read(tokenVariable)
	read(state.FormatVariable)
	statebucket.Choose("", read, nil)
	for _, name := range []string{"SLIPWAY_APP", "CDKD_APP"} {
		if _, err := synth.Run(context.Background(), synth.Options{Env: []string{name + "=testdata/assembly"}}); err == nil {
			read(name)
		}
	}
	return lines
}

func exitLines() []string {
	var lines []string
	for meaning, code := range map[string]int{"done": ExitDone, "failed": ExitFailed, "partial": ExitPartial, "interrupted": ExitInterrupted} {
		lines = append(lines, fmt.Sprintf("exit %d %s", code, meaning))
	}
	return lines
}

// codeLines lists the diagnostic codes in the table of the manual's page for scripts. Another test checks that the program has them.
func codeLines(t *testing.T) []string {
	_, section, _ := strings.Cut(strings.Join(linesOf(t, "../../docs/scripts.md"), "\n"), "## Diagnostic codes")
	section, _, _ = strings.Cut(section, "\n## ")

	var lines []string
	for _, cell := range regexp.MustCompile("(?m)^\\| `[^|]+").FindAllString(section, -1) {
		for _, code := range regexp.MustCompile(`[a-z0-9_]+`).FindAllString(cell, -1) {
			lines = append(lines, "code "+code)
		}
	}
	return lines
}

// documents lists the JSON documents that commands print with --json. Commands that print the "result" document do so even if they fail.
// Any other command prints the "failure" document if it fails. `make json-schemas` generates a schema for each entry.
var documents = map[string]struct {
	shape    any
	commands []string
}{
	"result":    {views.ResultDocument{}, []string{"deploy", "watch", "destroy", "revert", "rollback", "bootstrap", "runs watch"}},
	"started":   {views.StartedDocument{}, nil}, // a command prints this document if it is run with --detach
	"failure":   {views.FailureDocument{}, nil},
	"event":     {runlog.Event{}, nil}, // one line of the file that --json-into writes
	"diff":      {views.DiffDocument{}, []string{"diff"}},
	"plan":      {planfile.File{}, []string{"plan", "show"}},
	"rehearsal": {rehearsal.Rehearsal{}, []string{"rehearse"}},
	"check":     {views.MigrationCheckDocument{}, nil}, // printed by migrate --check
	"stacks":    {[]views.StackEntry{}, []string{"list"}},
	"synth":     {synthDocument{}, []string{"synth"}},
	"events":    {[]views.EventEntry{}, []string{"events"}},
	"runs":      {[]views.RunEntry{}, []string{"runs list"}},
	"run":       {views.RunDetailDocument{}, []string{"runs show"}},
	"diagnosis": {diagnosis.Report{}, []string{"diagnose"}},
	"console":   {consoleDocument{}, []string{"console"}},
	"reviewed":  {views.ReviewDocument{}, []string{"runs approve", "runs reject"}},
	"cancelled": {views.CancelDocument{}, []string{"cancel"}},
	"records":   {[]views.StateEntry{}, []string{"state list"}},
	"record":    {json.RawMessage{}, []string{"state show", "state pull", "state browse"}}, // these commands print the state file as it is stored; see docs/maintainers/compatibility.md
	"drift":     {views.TaskDocument[tasks.DriftReport]{}, []string{"drift"}},
	"edits":     {views.TaskDocument[tasks.EditReport]{}, []string{"import", "migrate", "orphan", "export", "refactor", "state mv", "state rm", "state push", "state restore", "scrub"}},
	"versions":  {views.TaskDocument[tasks.VersionsReport]{}, []string{"state versions"}},
	"freeze":    {freeze.Outcome{}, []string{"freeze"}},
	"kept":      {[]views.StackVersions{}, nil}, // printed by revert --list
	"pruned":    {views.TaskDocument[tasks.PruneReport]{}, []string{"events prune"}},
	"resources": {[]views.SandboxEntry{}, []string{"sandbox list"}},
	"resource":  {views.SandboxEntry{}, []string{"sandbox show"}},
	"published": {views.PublishedDocument{}, []string{"publish-assets"}},
	"unused":    {views.UnusedDocument{}, []string{"gc"}},
	"removed":   {removedDocument{}, []string{"sandbox reset"}},
	"policy":    {views.PolicyDocument{}, []string{"policy show", "policy check", "policy put"}},
	"explained": {views.ExplanationDocument{}, []string{"policy explain"}},
	"onboarded": {views.OnboardDocument{}, []string{"onboard"}},
	"setup":     {views.SetupDocument{}, []string{"setup"}},
	"checks":    {views.DoctorDocument{}, []string{"doctor"}},
	"flow":      {views.FlowDocument{}, []string{"rollout validate"}},
	"program":   {views.ProgramDocument{}, []string{"rollout assemble"}},
	"rollouts":  {[]eventlog.Listed{}, []string{"rollout list"}},
	"rollout": {views.RolloutDocument{}, []string{"rollout run", "rollout retry", "rollout revert",
		"runs show", "runs watch", "runs approve", "runs reject", "cancel"}},
	"deployed":   {[]versions.Deployed{}, []string{"rollout list"}}, // `rollout list --versions` prints this document
	"alarm":      {views.AlarmDocument{}, []string{"sandbox set-alarm"}},
	"schemas":    {[]views.SchemaEntry{}, []string{"schema"}},
	"log":        {views.LogEntry{}, []string{"logs"}},
	"invocation": {views.InvocationDocument{}, []string{"invoke"}},
	"variables":  {map[string]string{}, []string{"exec"}},
	"outputs":    {map[string]map[string]any{}, []string{"outputs"}}, // also the format of --outputs-file
	"version":    {version{}, []string{"version"}},
}

func documentLines() []string {
	var lines []string
	for name, d := range documents {
		for _, command := range d.commands {
			lines = append(lines, "json of slipway "+command+" is "+name)
		}
		for _, m := range jsonFields(reflect.TypeOf(d.shape), "") {
			lines = append(lines, "json "+name+" "+m)
		}
	}
	return lines
}

func TestEveryJSONDocumentIsKept(t *testing.T) {
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		command := strings.TrimPrefix(cmd.CommandPath(), "slipway ")
		listed := false
		for _, d := range documents {
			listed = listed || slices.Contains(d.commands, command)
		}
		if prints := cmd.Flags().Lookup("json") != nil; prints != listed {
			t.Errorf("slipway %s has --json: %v, and is among the documents here: %v", command, prints, listed)
		}
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(newRoot(commandTree(func(string) string { return "" })))
}

var (
	marshalsJSON = reflect.TypeFor[json.Marshaler]()
	marshalsText = reflect.TypeFor[encoding.TextMarshaler]()
)

// jsonFields lists the fields of a type's JSON encoding, such as "runs[].runId string".
func jsonFields(t reflect.Type, path string) []string {
	switch {
	case t.Kind() == reflect.Pointer:
		return jsonFields(t.Elem(), path)
	case t == reflect.TypeFor[time.Time]():
		return []string{path + " time"}
	case t.Implements(marshalsJSON) || t.Implements(marshalsText):
		return []string{strings.TrimSpace(path + " any")}
	}
	switch t.Kind() {
	case reflect.Struct:
		var list []string
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			switch {
			case f.Anonymous && name == "":
				list = append(list, jsonFields(f.Type, path)...)
			case f.IsExported() && name != "-":
				list = append(list, jsonFields(f.Type, strings.TrimPrefix(path+"."+orName(name, f), "."))...)
			}
		}
		return list
	case reflect.Slice, reflect.Array:
		return jsonFields(t.Elem(), path+"[]")
	case reflect.Map:
		return jsonFields(t.Elem(), path+"{}")
	case reflect.Bool:
		return []string{path + " boolean"}
	case reflect.String:
		return []string{path + " string"}
	case reflect.Interface:
		return []string{path + " any"}
	default:
		return []string{path + " number"}
	}
}

func orName(name string, f reflect.StructField) string {
	if name == "" {
		return f.Name
	}
	return name
}

// targetLines returns a line for each target that `make help` lists.
func targetLines(t *testing.T) []string {
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, m := range regexp.MustCompile(`(?m)^([a-z-]+):.*##`).FindAllSubmatch(makefile, -1) {
		lines = append(lines, "make "+string(m[1]))
	}
	return lines
}

// manualText returns the README and the pages for users.
func manualText(t *testing.T) string {
	pages := linesOf(t, "../../README.md")
	err := filepath.WalkDir("../../docs", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "maintainers":
			return fs.SkipDir
		case filepath.Ext(path) == ".md":
			pages = append(pages, linesOf(t, path)...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(pages, "\n")
}

// shownInManual returns those lines of variables and make targets that the manual names.
func shownInManual(lines []string, manual string) []string {
	shown := map[string]bool{}
	for _, m := range regexp.MustCompile("(?m)(?:^ *|`|\\$ )(make [a-z-]+)").FindAllStringSubmatch(manual, -1) {
		shown[m[1]] = true
	}
	for _, word := range regexp.MustCompile(`\b[A-Z][A-Z0-9_]+\b`).FindAllString(manual, -1) {
		shown["environment "+word] = true
	}
	return slices.DeleteFunc(lines, func(line string) bool { return !shown[line] })
}

func TestATargetOrAVariableIsPromisedOnlyIfTheManualNamesIt(t *testing.T) {
	const manual = "```sh\nmake serve  # starts it\n```\nRun `make check-all` after you make changes to `SLIPWAY_STATE_BUCKET`."
	lines := []string{"environment SLIPWAY_STATE_BUCKET", "environment STATE_BUCKET", "make changes", "make check", "make check-all", "make serve"}

	got := shownInManual(lines, manual)

	if want := []string{"environment SLIPWAY_STATE_BUCKET", "make check-all", "make serve"}; !slices.Equal(got, want) {
		t.Errorf("the promised lines are %q, want %q", got, want)
	}
}
