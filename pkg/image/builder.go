package image

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/internal/util/child"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

const (
	// Builds is how many images are built at once where nothing else is said.
	Builds = 4
	// answerWithin is for how long a builder may think about a question.
	answerWithin = time.Minute
)

// Builder builds the images of assets with docker or a compatible command, such as podman, finch, nerdctl or buildx. It is safe for
// concurrent use.
type Builder struct {
	// Command is the builder: a program, as CDK_DOCKER names one. "" is docker.
	Command string
	// Parallel is how many images are built at once; 0 is Builds.
	Parallel int
	// Answer is the timeout for a query to the builder; 0 means one minute. Silence is how long the builder may work without output; 0
	// means 30 minutes.
	Answer, Silence time.Duration
	// Output receives the builder's output. Nil discards it.
	Output io.Writer
	// TempDir is where images are unpacked; "" is the system's.
	TempDir string

	once  sync.Once
	slots chan struct{}

	mu sync.Mutex
	// known are the registries that the builder was logged in to.
	known map[string]bool
}

// NoBuilder is the error for a builder that is not available.
type NoBuilder struct {
	Command string
	Why     string
}

// Error implements error.
func (e *NoBuilder) Error() string {
	return "no image builder is available: " + e.Command + " " + e.Why
}

// Image makes the image of an asset: it reads its archive, runs its command, or has its directory built unless the builder
// has that image already. Errors are diag.Diagnostics, with a *NoBuilder in the chain where nothing could be built.
func (b *Builder) Image(ctx context.Context, a assembly.Asset) (*Image, error) {
	b.once.Do(func() { b.slots = make(chan struct{}, max(cmp.Or(b.Parallel, Builds), 1)) })
	select {
	case b.slots <- struct{}{}:
		defer func() { <-b.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	i, err := b.image(ctx, a)
	if err != nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return i, explained(a, err)
}

func (b *Builder) image(ctx context.Context, a assembly.Asset) (*Image, error) {
	if a.Path != "" && len(a.Executable) > 0 {
		return FromArchive(ctx, a.Path, b.TempDir)
	}
	archive, err := os.CreateTemp(b.TempDir, "slipway-image-*.tar")
	if err != nil {
		return nil, fmt.Errorf("creating temporary storage for it: %w", err)
	}
	archive.Close()
	defer os.Remove(archive.Name())
	tag := localTag(a.ID)
	switch {
	case len(a.Executable) > 0:
		tag, err = b.executed(ctx, a)
	default:
		err = b.build(ctx, a, tag, archive.Name())
	}
	if err != nil {
		return nil, err
	}
	if len(a.Executable) > 0 || !keepsNothing(b.command()) {
		if err := b.run(ctx, b.silence(), "save", "--output", archive.Name(), tag); err != nil {
			return nil, fmt.Errorf("taking it from the builder: %w", err)
		}
	}
	return FromArchive(ctx, archive.Name(), b.TempDir)
}

// build has a directory built, unless the builder has its image.
func (b *Builder) build(ctx context.Context, a assembly.Asset, tag, archive string) error {
	settings, err := assembly.ReadImageBuild(a)
	if err != nil {
		return err
	}
	if err := checkDirectory(a.Path, settings.File); err != nil {
		return err
	}
	var more []string
	if keepsNothing(b.command()) {
		if len(settings.Outputs) == 0 {
			more = append(more, "--output=type=docker,dest="+archive)
		}
	} else {
		err := b.run(ctx, cmp.Or(b.Answer, answerWithin), "inspect", tag)
		var exit *exec.ExitError
		switch {
		case err == nil:
			return nil
		case !errors.As(err, &exit) || exit.ExitCode() != 1 && exit.ExitCode() != 125: // podman's
			return err
		}
	}
	err = b.builder(ctx, b.silence(), process{
		line: buildArguments(tag, settings, more...), dir: a.Path, hide: settings.Args,
		// BuildKit's attestations make an index of an image, which Lambda refuses.
		env: []string{"BUILDX_NO_DEFAULT_ATTESTATIONS=1"},
	})
	if err != nil && ctx.Err() == nil {
		if silent := b.run(ctx, cmp.Or(b.Answer, answerWithin), "version"); silent != nil {
			return &NoBuilder{Command: b.command(), Why: "starts, but can't reach its build daemon: " + lastLine(silent)}
		}
	}
	return err
}

// checkDirectory tells of a Dockerfile that is not there, which every builder says in words of its own.
func checkDirectory(dir, file string) error {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return fmt.Errorf("its source %s is not a directory", dir)
	}
	path := filepath.Join(dir, filepath.FromSlash(cmp.Or(file, "Dockerfile")))
	if filepath.IsAbs(file) {
		path = file
	}
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if file == "" {
		if _, err := os.Stat(filepath.Join(dir, "Containerfile")); err == nil {
			return nil // podman's name
		}
	}
	return fmt.Errorf("there is no %s", path)
}

// executed runs the command of an asset, which says what the image is called.
func (b *Builder) executed(ctx context.Context, a assembly.Asset) (tag string, err error) {
	var stdout bytes.Buffer
	if err := b.start(ctx, b.silence(), process{line: a.Executable, dir: filepath.Dir(a.Manifest), stdout: &stdout}); err != nil {
		return "", fmt.Errorf("its command: %w", err)
	}
	tag = strings.TrimSpace(stdout.String())
	if tag == "" || strings.ContainsAny(tag, "\r\n") || strings.HasPrefix(tag, "-") {
		return "", fmt.Errorf("its command %s has not printed the name of an image, but %q", a.Executable[0], clip(tag))
	}
	return tag, nil
}

func (b *Builder) command() string        { return cmp.Or(b.Command, "docker") }
func (b *Builder) silence() time.Duration { return cmp.Or(b.Silence, child.SilentFor) }

// logIn gives the builder the password of a registry, once: what is built often begins with an image of the registry that it
// goes to. Without it the build may fail, and then says so.
func (b *Builder) logIn(ctx context.Context, server, user, password string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known[server] || keepsNothing(b.command()) {
		return
	}
	if b.known == nil {
		b.known = map[string]bool{}
	}
	b.known[server] = true
	_ = b.start(ctx, cmp.Or(b.Answer, answerWithin), process{
		line: []string{b.command(), "login", "--username", user, "--password-stdin", server}, stdin: strings.NewReader(password),
	})
}

// run runs the builder.
func (b *Builder) run(ctx context.Context, silence time.Duration, args ...string) error {
	return b.builder(ctx, silence, process{line: args})
}

// builder is run for a process whose line lacks the builder.
func (b *Builder) builder(ctx context.Context, silence time.Duration, p process) error {
	p.line = append([]string{b.command()}, p.line...)
	err := b.start(ctx, silence, p)
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		return &NoBuilder{Command: b.command(), Why: "is not installed"}
	}
	return err
}

// failure is a command that has failed, with the last that it has printed.
type failure struct {
	err  error
	last string
}

func (f *failure) Error() string {
	if f.last == "" {
		return f.err.Error()
	}
	return f.err.Error() + "\n" + f.last
}

func (f *failure) Unwrap() error { return f.err }

// process is what is to be run.
type process struct {
	line, env []string
	dir       string
	stdin     io.Reader
	stdout    io.Writer // gets what it prints there; nil is nobody
	// hide are build arguments, whose values must not be shown.
	hide []assembly.Setting
}

// start runs a command until it ends, or has printed nothing for too long.
func (b *Builder) start(ctx context.Context, silence time.Duration, p process) error {
	last, err := child.Command{Line: p.line, Env: p.env, Dir: p.dir, Stdin: p.stdin, Stdout: p.stdout, Output: b.Output, Silence: silence}.Run(ctx)
	switch {
	case errors.Is(err, child.ErrSilent):
		return &failure{fmt.Errorf("%s %s has printed nothing for %s: %w", p.line[0], verb(p.line), silence, err), masked(last, p.hide)}
	case err == nil:
		return nil
	}
	return &failure{fmt.Errorf("%s %s: %w", p.line[0], verb(p.line), err), masked(last, p.hide)}
}

// verb is the part of a command line that may be shown: arguments may be secret.
func verb(line []string) string {
	if len(line) > 1 && !strings.ContainsAny(line[1], " /\\=") {
		return line[1]
	}
	return "…"
}

func lastLine(err error) string {
	text := err.Error()
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// explained says what can be done about an image that could not be made.
func explained(a assembly.Asset, err error) error {
	if err == nil {
		return nil
	}
	name := cmp.Or(a.DisplayName, a.ID)
	d := diag.Diagnostic{Severity: diag.Error, Summary: "the image " + name + " could not be built", Detail: err.Error()}
	var none *NoBuilder
	switch {
	case errors.As(err, &none):
		d.Next = "Start Docker, or name another builder in CDK_DOCKER: podman, finch, nerdctl or buildx."
	case errors.Is(err, child.ErrSilent):
		d.Next = "Check that the builder responds and what the build is waiting for, then deploy again."
	case len(a.Executable) > 0:
		d.Next = "Run its command by hand, or synthesize the app again."
	default:
		d.Next = "Build " + a.Path + " by hand to see more."
	}
	return &unmade{diag.Diagnostics{d}, err}
}

// unmade is a diagnostic with its reason.
type unmade struct {
	diags diag.Diagnostics
	err   error
}

func (u *unmade) Error() string   { return u.diags.Error() }
func (u *unmade) Unwrap() []error { return []error{u.diags, u.err} }
