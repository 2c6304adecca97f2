//go:build outsidedata

package comparison

import (
	"bytes"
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
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// attempts is how often each program runs a command before a difference counts. Concurrent operations may end in any order, so a program
// does not always repeat its own result. If that happens, both programs get the command again with one operation at a time.
const attempts = 5

// waitingLine matches the progress that --quiet still shows. Whether a run has to wait depends on the speed of the machine.
var waitingLine = regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d  waiting .*\n`)

// programs has the paths of the two programs.
type programs struct{ before, now string }

// session is a series of commands in one sandbox.
type session struct {
	t *testing.T
	programs
	root string
	// local is the directory of --local that the last command has left.
	local string
	// app is the cloud assembly that the commands get, and given has the words of every assembly so far.
	app   string
	given words
	// folders counts the folders in root.
	folders int
}

func newSession(t *testing.T, p programs) *session {
	// With the same key, both programs compute the same digests of secrets.
	local := testfiles.Dir(t, map[string]string{localdir.Key: strings.Repeat("k", 64)})
	return &session{t: t, programs: p, root: t.TempDir(), local: local, given: words{}}
}

func (s *session) newFolder() string {
	s.folders++
	return filepath.Join(s.root, strconv.Itoa(s.folders))
}

// use chooses the cloud assembly of the next commands.
func (s *session) use(app string) {
	s.app = app
	s.given.addFiles(s.t, app)
}

func (s *session) diff(flags ...string) *outcome {
	return s.run(slices.Concat([]string{"diff", "**", "--app", s.app}, flags)...)
}

func (s *session) deploy(flags ...string) *outcome { return s.run(s.deployCommand(flags)...) }

// prepare deploys with the earlier program alone, and returns the exit code.
func (s *session) prepare(flags ...string) int {
	o := s.execute(s.before, s.deployCommand(flags))
	s.local = o.local
	return o.exitCode
}

func (s *session) deployCommand(flags []string) []string {
	return slices.Concat([]string{"deploy", "**", "--app", s.app, "--yes", "--json", "--skip-assets"}, flags)
}

func (s *session) destroy(flags ...string) *outcome {
	return s.run(slices.Concat([]string{"destroy", "**", "--app", s.app, "--yes", "--json"}, flags)...)
}

func (s *session) rollback(flags ...string) *outcome {
	return s.run(slices.Concat([]string{"rollback", "--yes", "--json"}, flags)...)
}

// run gives a command to both programs, and ends the test if their outcomes differ. It returns the outcome of the earlier program.
func (s *session) run(args ...string) *outcome {
	s.t.Helper()
	const oneAtATime = "--concurrency=1"
	canSlowDown := slices.Contains([]string{"deploy", "destroy", "rollback"}, args[0]) && !slices.Contains(args, oneAtATime)
	same := func(a, b *outcome) bool { return len(differences(a, b, s.given)) == 0 }
	var before, now []*outcome
	for attempt := range attempts {
		before = append(before, s.execute(s.before, args))
		now = append(now, s.execute(s.now, args))
		for _, was := range before {
			if slices.ContainsFunc(now, func(is *outcome) bool { return same(was, is) }) {
				totals.add(args[0], was, attempt > 0 || slices.Contains(args, oneAtATime))
				s.local = was.local
				return was
			}
		}
		if canSlowDown && (!same(before[0], before[attempt]) || !same(now[0], now[attempt])) {
			return s.run(append(slices.Clone(args), oneAtATime)...)
		}
	}
	s.t.Fatalf("slipway %s\n%s", strings.Join(args, " "), report(before[0], now[0], s.given))
	return nil
}

func report(was, is *outcome, given words) string {
	const most = 8
	list := differences(was, is, given)
	if len(list) > most {
		list = append(list[:most], "and "+strconv.Itoa(len(list)-most)+" more")
	}
	return strings.Join(list, "\n")
}

// execute runs one program on a copy of the session's directory.
func (s *session) execute(program string, args []string) *outcome {
	dir := s.newFolder()
	local := filepath.Join(dir, ".slipway")
	err := os.CopyFS(local, os.DirFS(s.local))
	if err := errors.Join(err, os.Chmod(filepath.Join(local, localdir.Key), 0o600)); err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, slices.Concat(args, []string{"--local", "--quiet", "--sandbox-speed=0", "--sandbox-make-up-missing"})...)
	cmd.Args[0] = "slipway"
	cmd.Dir = dir
	cmd.Env = []string{"HOME=" + s.root, "AWS_REGION=us-east-1", "GOGC=off", "GOMEMLIMIT=500MiB", "GOMAXPROCS=1", "GOCOVERDIR=" + os.Getenv("GOCOVERDIR")}
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err = cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); ctx.Err() != nil || (err != nil && !exited) {
		s.t.Fatalf("running %s %s: %v", program, args[0], err)
	}
	printed := func(b bytes.Buffer) any {
		return decode(bytes.ReplaceAll(waitingLine.ReplaceAll(b.Bytes(), nil), []byte(dir), []byte("DIR")))
	}
	o := &outcome{local: local, exitCode: cmd.ProcessState.ExitCode(), documents: map[string]any{"stdout": printed(stdout), "stderr": printed(stderr)}}
	if err := o.readStored(s.local); err != nil {
		s.t.Fatalf("reading what %s %s has stored: %v\n%s", program, args[0], err, stderr.Bytes())
	}
	return o
}
