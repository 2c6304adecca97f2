package watchloop

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/filewatch"
)

var errEnd = errors.New("the test has no more edits")

// project is a directory with a real watcher. It sets the times of its files itself, and its Saves waits for no event, so that no test
// depends on the speed of the machine.
type project struct {
	*filewatch.Watcher
	t    *testing.T
	root string
	now  time.Time
	// idle makes the next edits while the loop waits. It returns false if there are none.
	idle func() bool
	// asking is true while a question is open.
	asking bool
}

func newProject(t *testing.T, files ...string) *project {
	p := &project{t: t, root: t.TempDir(), now: time.Now().Add(-time.Hour), idle: func() bool { return false }}
	for _, name := range files {
		p.save(name, "0")
	}
	var err error
	p.Watcher, err = filewatch.Open(filewatch.Files{Root: p.root, Include: []string{"**"}})
	p.check(err)
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func (p *project) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) path(name string) string { return filepath.Join(p.root, filepath.FromSlash(name)) }

func (p *project) stamp(name string) {
	p.now = p.now.Add(time.Second)
	p.check(os.Chtimes(p.path(name), p.now, p.now))
}

func (p *project) save(name, content string) {
	p.check(os.MkdirAll(filepath.Dir(p.path(name)), 0o755))
	p.check(os.WriteFile(p.path(name), []byte(content), 0o644))
	p.stamp(name)
}

func (p *project) Saves(ctx context.Context, unchanged bool) ([]string, error) {
	if _, limited := ctx.Deadline(); limited {
		return nil, context.DeadlineExceeded
	}
	if p.asking {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	for p.idle() {
		saved, err := p.Pending(ctx)
		if unchanged {
			saved = append(saved, p.Rewritten()...)
		}
		if err != nil || len(saved) > 0 {
			return saved, err
		}
	}
	return nil, errEnd
}

// sources returns the names of the files in the directories of the project.
func (p *project) sources() (names []string) {
	paths, err := filepath.Glob(p.path("*/*"))
	p.check(err)
	for _, path := range paths {
		names = append(names, filepath.ToSlash(strings.TrimPrefix(path, p.root+string(filepath.Separator))))
	}
	return names
}

// synthesize reads the sources one by one, and calls between around each read. It returns "" if one has disappeared.
func (p *project) synthesize(between func()) string {
	between()
	result := "app"
	for _, name := range p.sources() {
		between()
		content, err := os.ReadFile(p.path(name))
		if err != nil {
			return ""
		}
		result += " " + name + "=" + string(content)
	}
	between()
	return result
}

// run runs a loop until the project has no more edits. It returns how often the loop has paused.
func (p *project) run(round func(*Loop, Cause)) (pauses int) {
	l := &Loop{Files: p}
	l.Round = func(_ context.Context, cause Cause) error {
		round(l, cause)
		return nil
	}
	l.Idle = func(_ context.Context, wait Wait) func() {
		if wait.Unsettled != "" {
			pauses++
		}
		return func() {}
	}
	if err := l.Run(p.t.Context()); !errors.Is(err, errEnd) {
		p.t.Fatal(err)
	}
	return pauses
}

func (p *project) synthesized(l *Loop, result string) bool {
	verdict, err := l.Synthesized(p.t.Context(), result, false)
	p.check(err)
	return verdict.Deploy
}

// ask opens a question, and approves it after meanwhile has returned.
func (p *project) ask(l *Loop, meanwhile func()) bool {
	p.asking = true
	defer func() { p.asking = false }()
	yes, err := l.Ask(p.t.Context(), func(context.Context) (bool, error) {
		meanwhile()
		return true, nil
	})
	if !errors.Is(err, ErrWithdrawn) {
		p.check(err)
	}
	return yes
}

// edit saves, renames or deletes a file, or renames or deletes a directory. Each new content and name is unique, by the number n.
func (p *project) edit(random *rand.Rand, n int) {
	defer p.stamp(".")
	names := p.sources()
	if len(names) == 0 {
		p.save(fmt.Sprint("new", n, "/a"), "0")
		return
	}
	name := names[random.IntN(len(names))]
	dir, _, _ := strings.Cut(name, "/")
	switch random.IntN(8) {
	case 0:
		p.check(os.Rename(p.path(name), p.path(fmt.Sprint(dir, "/renamed", n))))
		p.stamp(dir)
	case 1:
		p.check(os.Rename(p.path(dir), p.path(fmt.Sprint("renamed", n))))
	case 2:
		p.check(os.Remove(p.path(name)))
		p.stamp(dir)
	case 3:
		p.check(os.RemoveAll(p.path(dir)))
	case 4:
		p.save(fmt.Sprint("new", n, "/a"), "0")
	default:
		p.save(name, fmt.Sprint(n))
	}
}

func TestTheLastDeployHasTheFinalContent(t *testing.T) {
	for run := range uint64(60) {
		t.Run(fmt.Sprint(run), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(sample.Seed(t), run))
			p := newProject(t, "lib/a", "lib/b", "src/c")
			// Fewer edits than further rounds never make the loop pause, even if the app's output causes some.
			left := 1 + random.IntN(MaxFurtherRounds/2-1)
			writesOutput := random.IntN(2) == 0
			p.idle = func() bool {
				if left == 0 {
					return false
				}
				p.edit(random, left)
				left--
				return true
			}
			moment := func() {
				if random.IntN(4) == 0 {
					p.idle()
				}
			}
			var deployed string
			pauses := p.run(func(l *Loop, cause Cause) {
				result := p.synthesize(moment)
				if writesOutput {
					p.save("output", result)
				}
				if !p.synthesized(l, result) {
					return
				}
				moment()
				if random.IntN(3) == 0 {
					if !p.ask(l, moment) {
						return
					}
					if now := p.synthesize(func() {}); now != result {
						t.Errorf("%q is approved, but the files have %q", result, now)
					}
				}
				deployed = result
				moment()
			})
			if final := p.synthesize(func() {}); deployed != final || pauses > 0 {
				t.Errorf("%q is deployed after %d pauses, and the files have %q", deployed, pauses, final)
			}
		})
	}
}

func TestRoundsOfAnAppThatWritesIntoItsProject(t *testing.T) {
	for name, c := range map[string]struct {
		output func(round int) string
		// want has the rounds before and after one save: d for one that deploys, and - for one that does not.
		want   string
		pauses int
	}{
		"the same bytes cost one round at the start": {output: func(int) string { return "0" }, want: "d- d"},
		"new bytes make each series pause":           {output: func(n int) string { return fmt.Sprint(n + 1) }, want: "d---------- d----------", pauses: 2},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, "lib/a", "output")
			var got string
			p.idle = func() bool {
				if strings.Contains(got, " ") {
					return false
				}
				got += " "
				p.save("lib/a", "1")
				return true
			}
			pauses := p.run(func(l *Loop, _ Cause) {
				p.save("output", c.output(len(got)))
				got += map[bool]string{true: "d", false: "-"}[p.synthesized(l, p.synthesize(func() {}))]
			})
			if got != c.want || pauses != c.pauses {
				t.Errorf("got the rounds %q and %d pauses, want %q and %d", got, pauses, c.want, c.pauses)
			}
		})
	}
}

func TestAnEditThatIsUndoneDuringASynthesisDoesNotStayDeployed(t *testing.T) {
	for name, c := range map[string]struct{ do, undo func(*project) }{
		"a save": {func(p *project) { p.save("lib/a", "1") }, func(p *project) { p.save("lib/a", "0") }},
		"a new file": {func(p *project) { p.save("lib/b", "1") }, func(p *project) {
			p.check(os.Remove(p.path("lib/b")))
			p.stamp("lib")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, "lib/a")
			var deployed []string
			p.run(func(l *Loop, cause Cause) {
				if cause.Path == "" {
					c.do(p)
				}
				result := p.synthesize(func() {})
				if cause.Path == "" {
					c.undo(p)
				}
				if p.synthesized(l, result) {
					deployed = append(deployed, result)
				}
			})
			if slices.Index(deployed, "app lib/a=0") != 1 {
				t.Errorf("got the deploys %q, want the original content as the second", deployed)
			}
		})
	}
}

func TestASaveEndsAQuestionThatNobodyAnswers(t *testing.T) {
	p := newProject(t, "lib/a")
	l := &Loop{Files: p.Watcher}
	yes, err := l.Ask(t.Context(), func(ctx context.Context) (bool, error) {
		p.save("lib/a", "1")
		<-ctx.Done()
		return false, ctx.Err()
	})
	if yes || !errors.Is(err, ErrWithdrawn) {
		t.Errorf("got %v, %v", yes, err)
	}
}
