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
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/child"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

const (
	// Builds is the default number of concurrent image builds.
	Builds = 4
	// queryTimeout is the default timeout for quick builder commands, such as inspect.
	queryTimeout = time.Minute
)

// Builder builds the images of assets with docker or a compatible command, such as podman, finch, nerdctl or buildx. It is safe for
// concurrent use.
type Builder struct {
	// Command is the builder's executable, as in CDK_DOCKER. It defaults to docker.
	Command string
	// Parallel is the number of concurrent builds. It defaults to Builds.
	Parallel int
	// Answer is the timeout for quick builder commands, such as inspect; 0 means one minute. Silence is how long a build may run without
	// printing output; 0 means 30 minutes.
	Answer, Silence time.Duration
	// Output receives the builder's output. Nil discards it.
	Output io.Writer
	// TempDir is where images are unpacked. It defaults to TMPDIR if that is set, and otherwise to a directory in the user's cache directory.
	TempDir string

	once     sync.Once
	capacity chan struct{}

	mu sync.Mutex
	// loggedIn is the set of registries that the builder has been logged in to.
	loggedIn map[string]bool
	// builds has a lock for each local tag. Its channel is full while the image is built.
	builds map[string]chan struct{}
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

// Image returns the image of an asset. Depending on the asset, it reads an archive, runs the asset's command, or builds the asset's
// directory. A directory is not built if the builder already has the image. Errors are diag.Diagnostics, and wrap a *NoBuilder if no
// builder is available.
func (b *Builder) Image(ctx context.Context, a assembly.Asset) (*Image, error) {
	b.once.Do(func() { b.capacity = make(chan struct{}, max(cmp.Or(b.Parallel, Builds), 1)) })
	select {
	case b.capacity <- struct{}{}:
		defer func() { <-b.capacity }()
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
	dir, err := b.tempDir()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errStorage, err)
	}
	if a.Path != "" && len(a.Executable) > 0 {
		return FromArchive(ctx, a.Path, dir)
	}
	archive, err := os.CreateTemp(dir, "slipway-image-*.tar")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errStorage, err)
	}
	archive.Close()
	defer os.Remove(archive.Name())
	tag := localTag(a.ID)
	var settings assembly.ImageBuild
	switch {
	case len(a.Executable) > 0:
		tag, err = b.runAssetCommand(ctx, a)
	default:
		if settings, err = assembly.ReadImageBuild(a); err == nil {
			err = b.build(ctx, a, settings, tag, archive.Name())
		}
	}
	if err != nil {
		return nil, err
	}

	var i *Image
	if len(a.Executable) > 0 || !hasNoImageStore(b.command()) {
		i, err = b.take(ctx, tag, archive.Name(), dir)
	} else {
		i, err = FromArchive(ctx, archive.Name(), dir)
	}
	if err != nil {
		return nil, err
	}

	// Some builders, such as podman, build every platform and keep only one of them under the tag.
	wanted := slices.Compact(slices.Sorted(strings.SplitSeq(settings.Platform, ",")))
	if have := max(len(i.platforms), 1); have < len(wanted) {
		i.Close()
		return nil, fmt.Errorf("%w: %s has saved %d of %s", errPlatforms, b.command(), have, clip(settings.Platform))
	}
	return i, nil
}

// errPlatforms is wrapped by the error for a built image that has fewer platforms than its asset names.
var errPlatforms = errors.New("it lacks a platform")

// errStorage is wrapped by the error for an image whose files can't be written.
var errStorage = errors.New("creating temporary storage for it")

// build builds an asset's directory, unless the builder already has the image.
func (b *Builder) build(ctx context.Context, a assembly.Asset, settings assembly.ImageBuild, tag, archive string) error {
	if err := checkDirectory(a.Path, settings.File); err != nil {
		return err
	}
	var more []string
	if hasNoImageStore(b.command()) {
		if len(settings.Outputs) == 0 {
			more = append(more, "--output=type=docker,dest="+archive)
		}
	} else {
		// Another place that needs the image waits here, and then finds it.
		unlock, err := b.lockTag(ctx, tag)
		if err != nil {
			return err
		}
		defer unlock()

		err = b.run(ctx, cmp.Or(b.Answer, queryTimeout), "inspect", tag)
		var exit *exec.ExitError
		switch {
		case err == nil:
			return nil
		case !errors.As(err, &exit) || exit.ExitCode() != 1 && exit.ExitCode() != 125: // for a missing image, docker exits with 1 and podman with 125
			return err
		}
	}
	err := b.builder(ctx, b.idleTimeout(), process{
		line: buildArguments(tag, settings, more...), dir: a.Path, hide: settings.Args, builds: cmp.Or(a.DisplayName, a.ID),
		// BuildKit's attestations turn an image into an image index, which Lambda rejects.
		env: []string{"BUILDX_NO_DEFAULT_ATTESTATIONS=1"},
	})
	if err != nil && ctx.Err() == nil {
		if silent := b.run(ctx, cmp.Or(b.Answer, queryTimeout), "version"); silent != nil {
			return &NoBuilder{Command: b.command(), Why: "starts, but can't reach its build daemon: " + lastLine(silent)}
		}
	}
	return err
}

func (b *Builder) lockTag(ctx context.Context, tag string) (unlock func(), err error) {
	b.mu.Lock()
	if b.builds == nil {
		b.builds = map[string]chan struct{}{}
	}
	if b.builds[tag] == nil {
		b.builds[tag] = make(chan struct{}, 1)
	}
	lock := b.builds[tag]
	b.mu.Unlock()

	select {
	case lock <- struct{}{}:
		return func() { <-lock }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// checkDirectory reports a missing Dockerfile before the build, because each builder words that error differently.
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
			return nil // Podman accepts a Containerfile in place of a Dockerfile.
		}
	}
	return fmt.Errorf("there is no %s", path)
}

// runAssetCommand runs an asset's command, and returns the image name that it prints.
func (b *Builder) runAssetCommand(ctx context.Context, a assembly.Asset) (tag string, err error) {
	var stdout bytes.Buffer
	if err := b.start(ctx, b.idleTimeout(), process{line: a.Executable, dir: filepath.Dir(a.Manifest), stdout: &stdout, builds: cmp.Or(a.DisplayName, a.ID)}); err != nil {
		return "", fmt.Errorf("its command: %w", err)
	}
	tag = strings.TrimSpace(stdout.String())
	if tag == "" || strings.ContainsAny(tag, "\r\n") || strings.HasPrefix(tag, "-") {
		return "", fmt.Errorf("its command %s has not printed the name of an image, but %q", a.Executable[0], clip(tag))
	}
	return tag, nil
}

func (b *Builder) command() string            { return cmp.Or(b.Command, "docker") }
func (b *Builder) idleTimeout() time.Duration { return cmp.Or(b.Silence, child.SilentFor) }

// logIn logs the builder in to the destination registry, because a build's base image is often stored there too. It logs in to each
// registry only once. A failed login is ignored: a build that needs the registry fails with its own error.
func (b *Builder) logIn(ctx context.Context, server, user, password string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.loggedIn[server] || hasNoImageStore(b.command()) {
		return
	}
	if b.loggedIn == nil {
		b.loggedIn = map[string]bool{}
	}
	b.loggedIn[server] = true
	_ = b.start(ctx, cmp.Or(b.Answer, queryTimeout), process{
		line: []string{b.command(), "login", "--username", user, "--password-stdin", server}, stdin: strings.NewReader(password),
	})
}

// run runs the builder.
func (b *Builder) run(ctx context.Context, silence time.Duration, args ...string) error {
	return b.builder(ctx, silence, process{line: args})
}

// builder runs the build tool, such as docker, with the arguments in p.line.
func (b *Builder) builder(ctx context.Context, silence time.Duration, p process) error {
	p.line = append([]string{b.command()}, p.line...)
	err := b.start(ctx, silence, p)
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		return &NoBuilder{Command: b.command(), Why: "is not installed"}
	}
	return err
}

// failure is the error of a failed command, with the end of its output.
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

// process describes a command to run.
type process struct {
	line, env []string
	dir       string
	stdin     io.Reader
	stdout    io.Writer // may be nil
	// data, if it is set, receives standard output, which is then neither shown nor quoted in an error.
	data io.Writer
	// hide lists the build arguments whose values must not be shown.
	hide []assembly.Setting
	// builds is the name of the asset that the command builds. If it is "", the output is not reported to the progress display.
	builds string
}

// start runs a command and waits for it to exit. It stops the command if there has been no output for too long.
func (b *Builder) start(ctx context.Context, silence time.Duration, p process) error {
	output := b.Output
	if output == nil {
		output = io.Discard
	}
	if p.builds != "" {
		shown := activity.Output(ctx, p.builds, func(line string) string { return masked(line, p.hide) })
		defer shown.Close()
		output = io.MultiWriter(shown, output)
	}
	last, err := child.Command{Line: p.line, Env: p.env, Dir: p.dir, Stdin: p.stdin, Stdout: p.stdout, Data: p.data, Output: output, Silence: silence}.Run(ctx)
	switch {
	case errors.Is(err, child.ErrSilent):
		return &failure{fmt.Errorf("%s %s has printed nothing for %s: %w", p.line[0], verb(p.line), silence, err), masked(last, p.hide)}
	case err == nil:
		return nil
	}
	return &failure{fmt.Errorf("%s %s: %w", p.line[0], verb(p.line), err), masked(last, p.hide)}
}

// verb returns the subcommand of a command line, such as "build", or "…" if there is none. Only this part is safe to show, because the
// other arguments may be secret.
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

// explained wraps a build error in a diagnostic that says what to do.
func explained(a assembly.Asset, err error) error {
	if err == nil {
		return nil
	}
	name := cmp.Or(a.DisplayName, a.ID)
	d := diag.Diagnostic{Severity: diag.Error, Code: codes.AssetBuildFailed, Summary: "the image " + name + " could not be built", Detail: err.Error()}
	var none *NoBuilder
	switch {
	case errors.As(err, &none):
		d.Next = "Start Docker, or name another builder in CDK_DOCKER: podman, finch, nerdctl or buildx."
	case errors.Is(err, child.ErrSilent):
		d.Next = "Check that the builder responds and what the build is waiting for, then deploy again."
	case errors.Is(err, errStorage), errors.Is(err, syscall.ENOSPC):
		d.Next = "Set TMPDIR to a directory that you can write, and that has room for twice the size of the image."
	case errors.Is(err, errPlatforms):
		d.Next = "Use Docker with the containerd image store, which keeps several platforms under one tag, or give the asset one platform."
	case len(a.Executable) > 0:
		d.Next = "Run its command by hand, or synthesize the app again."
	default:
		d.Next = "Build " + a.Path + " by hand to see more."
	}
	return &buildError{diag.Diagnostics{d}, err}
}

// buildError is a diagnostic together with its cause.
type buildError struct {
	diags diag.Diagnostics
	err   error
}

func (u *buildError) Error() string   { return u.diags.Error() }
func (u *buildError) Unwrap() []error { return []error{u.diags, u.err} }
