// Package guidetest follows the guides of the manual from top to bottom, as a reader does, in a fresh copy of examples/orders.
// The tests of cli/e2e run the steps that use the sandbox, and those of internal/emulators/endtoend run the steps that need AWS.
//
//   - A console block runs against the sandbox if its first command has --local or is a sandbox command. Otherwise it runs against AWS.
//     Every line that the block shows must be in the command's output, apart from times and generated IDs. "…" matches anything. A command
//     must exit with 0, unless "echo $?" follows it and shows another code. A run or rollout ID that the page has shown is replaced by the
//     real one in later commands.
//   - A command whose output shows a question with its answer runs in a terminal, where the answer is typed. It runs against the sandbox
//     if it chooses that mode.
//   - An sh block is run on AWS as one script, which must succeed. A shell block is not run, because it installs something
//     or needs what the emulator lacks.
//   - A diff block edits app.ts. If "slipway watch" follows it, the edit is made while the watch is running.
//   - A block after a line that ends in "as `NAME`:" is saved under that name.
//   - <!-- from: PAGE NAME --> saves the block that another page saves as NAME, for a page that refers to that file.
//   - <!-- test: COMMAND --> runs a command against the sandbox, for a step that the page describes only in prose. <!-- aws: COMMAND -->
//     does the same against AWS.
//   - <!-- start: COMMAND # TEXT --> starts a command, and leaves it running once it has printed TEXT. <!-- kill: ANY TEXT --> kills it.
//   - <!-- NAME: ARGUMENT --> calls one of the reader's Directives.
//
// Each command prints as for a terminal of 80 columns, and must not print a longer line (see TooWide). A page may show a wrapped line in
// one piece. It may also show a table at its full width, and the command then runs a second time without the limit.
//
// An example that the manual does not need is a page in testdata/cases, and is followed in the same way.
//
// The CDK takes seconds to start, so the app's assemblies are recorded in testdata.
package guidetest

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// Target is the environment that a guide's commands deploy to.
type Target int

const (
	// Sandbox is the simulated AWS of --local.
	Sandbox Target = iota
	// AWS means that the commands deploy to an AWS emulator.
	AWS
)

// cases is the directory of the pages that are only tests, and not part of the manual.
const cases = assemblies + "/cases/"

// SandboxPages lists the pages whose steps run against the sandbox.
var SandboxPages = []string{
	"README.md",
	"docs/getting-started.md",
	"docs/coming-from-cdk.md",
	"docs/how-it-works.md",
	"docs/deploying.md",
	"docs/watch.md",
	"docs/outputs-and-logs.md",
	"docs/history.md",
	"docs/destroying.md",
	"docs/keeping-data-safe.md",
	"docs/renaming.md",
	"docs/importing.md",
	"docs/restoring.md",
	"docs/troubleshooting.md",
	"docs/drift.md",
	"docs/state.md",
	"docs/pipelines.md",
	"docs/previews.md",
	"docs/scripts.md",
	"docs/accounts.md",
	"docs/rollouts.md",
	"docs/reverting.md",
	cases + "older-commit.md",
	cases + "stages.md",

	"docs/control-plane/audit.md",
	cases + "admission-rules.md",

	"docs/reference/plan-policies.md",
	"examples/rollout/drivers.md",
	"docs/reference/rollout-policies.md",
	cases + "reference.md",
	cases + "flow-steps.md",
	cases + "new-image.md",
	cases + "policy-type-error.md",
}

// AWSPages lists the pages that have steps which must run against an AWS emulator.
var AWSPages = []string{
	"docs/getting-started.md",
	"docs/from-cloudformation.md",
	"docs/to-cloudformation.md",
	"docs/accounts.md",
	"docs/removing.md",
	cases + "self-test.md",

	"docs/control-plane/installing.md",
	"docs/control-plane/teams.md",
	"docs/control-plane/callers.md",
	"docs/control-plane/access.md",
	"docs/control-plane/approvals.md",
	"docs/control-plane/inboxes.md",

	"docs/control-plane/upgrading.md",
	"docs/control-plane/uninstalling.md",
	"docs/reference/organizations.md",
	cases + "missing-permissions.md",

	"docs/reference/sandbox.md",
}

// commandTimeout is how long a command may run before it is considered hung and is stopped.
const commandTimeout = 8 * time.Minute

var (
	stepPattern = regexp.MustCompile("(?ms)<!-- (\\w+): (.*?) -->|(?:as `([\\w.-]+)`:\n\n)?^( *)```(\\w*)\n(.*?)^ *```$")
	runID       = regexp.MustCompile(`\d{8}T\d{9}Z-[0-9a-f]{8}|\b\d{18}\b`) // runID matches the ID of a run or of a rollout.
	// volatile matches the output that differs from run to run: run IDs, rollout IDs, UUIDs, dates, times, durations, and the name suffixes
	// that Slipway and CloudFormation generate.
	volatile = regexp.MustCompile(runID.String() + `|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|-[0-9a-f]{12}\b|` +
		`-[0-9A-F]{13}\b|\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d(\.\d+)?|\b\d+m \d\ds\b|\b\d+(\.\d+)? s\b`)
)

// Reader plays a person who follows the manual. It executes the steps of the manual's pages in a directory of its own.
type Reader struct {
	// Dir holds the app. It is also the home directory of the commands.
	Dir string
	// Env holds extra environment variables for the commands. The commands inherit only PATH from the test process, so they can't see its
	// credentials.
	Env []string
	// Directives implement the steps that a page describes only in prose. A page calls one by name, with <!-- NAME: ARGUMENT -->.
	Directives map[string]func(argument string)
	// Record tells the Reader what to do if the test data lacks a cloud assembly that it needs. If it is true, the Reader runs the real CDK
	// app and saves the assembly. Run `npm ci` in examples/orders first.
	Record bool
	// Block is the text of the page's most recent code block that the test has neither run nor saved as a file. Output is the output of the
	// most recent command.
	Block, Output string

	t        testing.TB
	target   Target
	bin      string
	compared int // compared is the number of output lines that have been compared with the manual.
	// runIDs maps each example run ID in a manual page to the actual ID that the command printed.
	runIDs map[string]string
	// unedited is the text of app.ts before the page's most recent diff block.
	unedited string
	// unlimited is true while commands run without a limit on the width of their lines.
	unlimited bool
	// background is the command that the most recent start directive has started.
	background *process
}

// NewReader copies the example app into a new directory. The given program is available to the Reader's commands as "slipway".
func NewReader(t testing.TB, target Target, program string) *Reader {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r := &Reader{Dir: dir, t: t, target: target, bin: t.TempDir(), runIDs: map[string]string{}}
	r.Install("slipway", program)
	for _, name := range []string{"app.ts", "cdk.json", "package.json", "tsconfig.json"} {
		r.Save(name, Page(t, exampleApp+"/"+name))
	}
	return r
}

// Page returns the text of a file, by its path in the repository.
func Page(t testing.TB, path string) string {
	t.Helper()
	return read(t, filepath.Join(testfiles.Root(t), path))
}

func read(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Install adds a command with the given name to the Reader's PATH. The command runs program, which is an executable followed by its first
// arguments. The command's own arguments are appended.
func (r *Reader) Install(name string, program ...string) {
	script := "#!/bin/sh\nexec"
	for _, word := range program {
		script += " " + quote(word)
	}
	if err := os.WriteFile(filepath.Join(r.bin, name), []byte(script+` "$@"`), 0o700); err != nil {
		r.t.Fatal(err)
	}
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// Save writes a file to r.Dir, the directory in which the manual's commands run.
func (r *Reader) Save(name, text string) {
	path := filepath.Join(r.Dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

func (r *Reader) file(name string) string { return read(r.t, filepath.Join(r.Dir, name)) }

// step is one action in a manual page: a code block, or a directive in an HTML comment.
type step struct {
	directive, argument string
	// saveAs is the file name under which the page tells the reader to save the code block. language and body are the block's language tag
	// and text.
	saveAs, language, body string
}

func steps(page string) (list []step) {
	for _, m := range stepPattern.FindAllStringSubmatch(page, -1) {
		body := strings.ReplaceAll("\n"+m[6], "\n"+m[4], "\n")[1:]
		list = append(list, step{directive: m[1], argument: m[2], saveAs: m[3], language: m[5], body: body})
	}
	return list
}

// commands splits a console block into one string per command. The first line of each string is the command, and the remaining lines are
// its output.
func (s step) commands() []string {
	return strings.Split("\n"+strings.ReplaceAll(strings.TrimSpace(s.body), "\\\n", ""), "\n$ ")[1:]
}

// target returns where the commands of a console code block run: in the sandbox (the simulated AWS of --local) or against an AWS emulator.
func (s step) target() Target {
	first, _, _ := strings.Cut(s.commands()[0], "\n")
	if strings.Contains(first, " --local") || strings.HasPrefix(first, "slipway sandbox") || strings.Contains(s.body, sandboxAnswer) {
		return Sandbox
	}
	return AWS
}

// Follow executes those steps in a page's text that run against the Reader's Target (the sandbox or an AWS emulator). The test fails unless
// at least one line of output is compared with the page.
func (r *Reader) Follow(page string) {
	r.compared = 0
	for _, s := range steps(page) {
		switch {
		case s.directive == "test" || s.directive == "aws":
			if (s.directive == "aws") == (r.target == AWS) {
				r.Run(s.argument)
			}
		case s.directive == "from":
			r.fromDirective(s.argument)
		case s.directive == "start":
			r.startDirective(s.argument)
		case s.directive == "kill":
			r.background.kill()
		case s.directive != "":
			do, known := r.Directives[s.directive]
			if !known {
				r.t.Fatalf("unknown directive %q", s.directive)
			}
			if do != nil {
				do(s.argument)
			}
		case s.saveAs != "":
			r.Save(s.saveAs, s.body)
		case s.language == "diff":
			r.edit(s.body)
		case s.language == "console" && s.target() == r.target:
			r.console(s.commands())
		case s.language == "sh" && r.target == AWS:
			r.Run(s.body)
		default:
			r.Block = s.body
		}
	}
	if r.compared == 0 {
		r.t.Error("no output of the page was compared")
	}
}

// fromDirective implements <!-- from: PAGE NAME -->.
func (r *Reader) fromDirective(argument string) {
	page, name, _ := strings.Cut(argument, " ")
	list := steps(Page(r.t, page))
	i := slices.IndexFunc(list, func(s step) bool { return s.saveAs == name })
	if name == "" || i < 0 {
		r.t.Fatalf("%s saves no block as %q", page, name)
	}
	r.Save(name, list[i].body)
}

// edit applies a diff from a manual page to app.ts. The diff replaces one line or a part of it, removes one line, or appends lines.
func (r *Reader) edit(diff string) {
	r.unedited = r.file("app.ts")
	if added, ok := strings.CutPrefix(diff, "+"); ok {
		r.Save("app.ts", r.unedited+strings.ReplaceAll(added, "\n+", "\n"))
		return
	}
	before, after, replaces := strings.Cut(strings.TrimPrefix(strings.TrimSpace(diff), "-"), "\n+")
	if !replaces {
		before += "\n"
	}
	if strings.Count(r.unedited, before) != 1 {
		r.t.Fatalf("this diff does not apply to app.ts:\n%s", diff)
	}
	r.Save("app.ts", strings.Replace(r.unedited, before, after, 1))
}

func (r *Reader) console(commands []string) {
	for i, text := range commands {
		command, shown, _ := strings.Cut(text, "\n")
		if command == "echo $?" {
			continue
		}
		code := 0
		if i+1 < len(commands) {
			if shown, ok := strings.CutPrefix(commands[i+1], "echo $?\n"); ok {
				var err error
				if code, err = strconv.Atoi(shown); err != nil {
					r.t.Fatal(err)
				}
			}
		}
		typed := runID.ReplaceAllStringFunc(command, func(id string) string { return cmp.Or(r.runIDs[id], id) })
		if strings.HasPrefix(command, "slipway watch ") {
			r.watch(command)
		} else if answers := answersIn(shown); len(answers) > 0 {
			r.converse(command, answers, code)
		} else {
			r.expect(typed, code)
		}
		missing := r.compare(shown)
		if len(missing) > 0 && printsTable.MatchString(command) {
			r.unlimited = true
			r.expect(typed, code)
			r.unlimited = false
			missing = r.compare(shown)
		}
		if len(missing) > 0 {
			r.t.Errorf("%s does not print:\n%s\n\nIt prints:\n%s", command, strings.Join(missing, "\n"), r.Output)
		}
	}
}

// compare returns those lines of the output shown on the page that the latest command has not printed.
func (r *Reader) compare(shown string) (missing []string) {
	if shown = strings.TrimSpace(shown); shown == "" {
		return nil
	}
	lines := strings.Split(shown, "\n")
	r.compared += len(lines)
	for _, line := range lines {
		printed, found := findLine(r.Output, line)
		if !found {
			missing = append(missing, line)
		} else if id := runID.FindString(line); id != "" {
			r.runIDs[id] = runID.FindString(printed)
		}
	}
	return missing
}

// Run runs a command that must succeed.
func (r *Reader) Run(command string) { r.expect(command, 0) }

func (r *Reader) expect(command string, code int) {
	if got := r.Try(command); got != code {
		r.t.Fatalf("%s: exit code %d, want %d:\n%s", command, got, code, r.Output)
	}
}

// Try runs a command and returns its exit code. If the command needs a cloud assembly, it gets one from the test data instead of running
// the CDK app.
func (r *Reader) Try(command string) int {
	r.unpackAssembly(contextOf(command), recordedDir)
	code := r.shell(command, copyAssembly(recordedDir))
	r.t.Logf("$ %s\n%s", command, r.Output)
	if !r.unlimited {
		r.checkWidth(command)
	}
	return code
}

// command prepares a shell command. If app is not empty, Slipway runs it in place of the app that cdk.json names.
func (r *Reader) command(ctx context.Context, command, app string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", command)
	cmd.Dir = r.Dir
	cmd.WaitDelay = time.Minute
	cmd.Env = slices.Concat([]string{"SLIPWAY_APP=" + app}, r.Env, []string{
		"AWS_EC2_METADATA_DISABLED=true", "HOME=" + r.Dir, "TMPDIR=" + r.bin, "PATH=" + r.bin + ":" + os.Getenv("PATH"),
		"GOGC=" + os.Getenv("GOGC"),
	})
	if !r.unlimited {
		cmd.Env = append(cmd.Env, "SLIPWAY_COLUMNS="+strconv.Itoa(Columns))
	}
	return cmd
}

func (r *Reader) shell(command, app string) (code int) {
	ctx, cancel := context.WithTimeout(r.t.Context(), commandTimeout)
	defer cancel()
	cmd := r.command(ctx, command, app)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		r.t.Fatal(err)
	}
	r.Output = string(out)
	return cmd.ProcessState.ExitCode()
}

// findLine searches a command's output for an expected line from a manual page, and returns the matching line. The output may have that
// line wrapped into several rows.
func findLine(output, line string) (string, bool) {
	stable := func(s string) string {
		return strings.Join(strings.Fields(volatile.ReplaceAllString(s, "#")), "")
	}
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(stable(line)), "…", ".*") + "$")
	rows := strings.Split(output, "\n")
	for i := range rows {
		for _, have := range unwrapped(rows[i:min(i+maxRows, len(rows))]) {
			if pattern.MatchString(stable(have)) {
				return have, true
			}
		}
	}
	return "", false
}
