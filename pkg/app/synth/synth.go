// Package synth synthesizes a CDK app into a cloud assembly. It runs the app's command, performs the context lookups that the app
// requests, and runs the app again until no context is missing. If it is given a directory instead of a command, it uses that as an
// existing assembly. If it is given a CloudFormation template, it writes an assembly with one stack.
package synth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// DefaultOutput is where the app writes its assembly unless told otherwise.
const DefaultOutput = "cdk.out"

// Options say which app to synthesize and how.
type Options struct {
	// App is the command that runs the app, the directory of an existing assembly, or a template file. If it is empty, Run falls back to the
	// environment variables SLIPWAY_APP, CDKD_APP and CDK_APP, and then to "app" in cdk.json.
	App string
	// Build is a command that runs before the app. It defaults to "build" in cdk.json.
	Build string
	// StackName names the stack of a template file. The default is derived from the path of the file.
	StackName string
	// SavesNoLookups is true if the lookups don't go to AWS, so that their results must stay out of cdk.context.json.
	SavesNoLookups bool
	// WorkDir is where cdk.json and cdk.context.json are and where the app runs; "" is the current directory.
	WorkDir string
	// Output is the directory that the app writes to, relative to WorkDir. It defaults to "output" in cdk.json, and then to DefaultOutput.
	Output string
	// Account and Region become CDK_DEFAULT_ACCOUNT and CDK_DEFAULT_REGION. Where Region is empty, AWS_REGION
	// and AWS_DEFAULT_REGION are read.
	Account string
	Region  string
	// Identify is called once to look up the account and region, if either is unknown. Its result does not override a known value. It is not
	// called for an existing assembly. If it is nil or returns "", the app runs without the missing value.
	Identify func(context.Context) (account, region string)
	// Context has the values of the -c flags. See ParseContext.
	Context map[string]any
	// Env is the environment that Run reads and passes to the app, as "KEY=value". If it is nil, Run uses the environment of the current
	// process.
	Env []string
	// HomeDir is the directory of the user's .cdk.json. If it is empty, that file is not read.
	HomeDir string
	// Stderr receives the app's standard output and standard error. Nil discards them. If the app fails, the error quotes its output unless
	// Shown is set.
	Stderr io.Writer
	// Shown is true if the user can see what is written to the Stderr field. If the app fails, the error then does not repeat the app's
	// output.
	Shown bool
	// Notice receives messages for the user, one sentence each. Nil discards them.
	Notice func(string)
	// Grace is how long to wait for the app to exit after it is told to stop. It also limits the wait for a child process that outlives the
	// app. 0 means three seconds.
	Grace time.Duration
	// Lookup performs the app's context lookups, several at a time. If it is nil, no lookups are available.
	Lookup Lookup
	// NoLookups makes it an error if the app requests context that it was not given.
	NoLookups bool
	// Needed selects the stacks that the caller needs. Other stacks than those and their dependencies may then lack context, have equal
	// names, and have assets that are not bundled. A later call of assembly.Read would reject that. If Needed is nil, all stacks count.
	Needed func(*assembly.Assembly) ([]*assembly.Stack, error)
	// Patterns are the user's names for the needed stacks. They say what to bundle if there is no earlier assembly.
	Patterns []string
	// BundlesAll bundles the assets of all stacks despite Needed.
	BundlesAll bool
	// Standby keeps the app's next process ready between calls of Run. It may be nil.
	Standby *Standby
}

// Lookup performs context lookups. *lookup.Registry implements it.
type Lookup interface {
	Lookup(ctx context.Context, q lookup.Query) (any, error)
}

var _ Lookup = (*lookup.Registry)(nil)

// Run synthesizes the app and reads the assembly.
//
// Run returns diag.Diagnostics if no app is configured, the app fails or writes no assembly, a context value can't be found, or
// assembly.Read rejects the assembly. The error of a failed app includes the end of its output. If ctx ends, Run kills the app and its
// child processes, and returns an error that wraps ctx.Err().
func Run(ctx context.Context, opts Options) (*assembly.Assembly, error) {
	s, err := newSession(opts)
	if err != nil {
		return nil, err
	}
	if dir, ok := s.existingAssembly(); ok {
		s.noticeMissingMoves(dir)
		return s.readExistingAssembly(ctx, dir)
	}
	if err := s.dropMoves(); err != nil {
		return nil, err
	}
	if file, ok := s.templateFile(); ok {
		return s.assemble(ctx, file)
	}
	if opts.Notice != nil {
		for _, name := range s.context.conflictingKeys() {
			opts.Notice(name + " has one value in cdk.json and another in " + contextFile + ": here the latter counts, for the cdk command the former.")
		}
	}
	if opts.Identify != nil && (opts.Account == "" || s.region == "") {
		account, region := opts.Identify(ctx)
		s.opts.Account, s.region = cmp.Or(opts.Account, account), cmp.Or(s.region, region)
		s.opts.Region = s.region
	}
	if build := cmp.Or(opts.Build, string(s.context.command.Build)); strings.TrimSpace(build) != "" {
		if err := s.exec(ctx, "build", build, nil); err != nil {
			return nil, err
		}
	}
	s.limitBundling()
	return s.runUntilComplete(ctx)
}

// runUntilComplete runs the app until the stacks that the caller needs have their context and their assets.
func (s *session) runUntilComplete(ctx context.Context) (*assembly.Assembly, error) {
	var before map[string]bool
	var failures []failure

	for {
		asm, err := s.runOnce(ctx)
		if err != nil {
			return nil, err
		}

		// If the app requests the same lookups as last time, running it again would not help.
		missing := keys(asm.Missing)
		if len(missing) > 0 && !s.opts.NoLookups && !maps.Equal(before, missing) {
			before = missing
			if failures, err = s.lookUp(ctx, asm.Missing); err != nil {
				return nil, err
			}

			continue
		}

		if len(missing) > 0 && s.lacksNeededContext(asm) {
			return nil, s.missingContext(missing, failures)
		}

		if s.widenBundling(asm) {
			continue
		}

		if len(missing) > 0 && s.opts.Notice != nil {
			s.opts.Notice("The app lacks context that this command does not need: " + texts.FirstFew(slices.Sorted(maps.Keys(missing)), namedLookups) + ".")
		}

		if s.opts.Standby != nil {
			s.opts.Standby.bundles.Sweep()
		}

		return s.confined(asm)
	}
}

// namedLookups is the number of lookups that a notice names.
const namedLookups = 3

// missingContext returns the error for lookups that have failed, or that are turned off.
func (s *session) missingContext(missing map[string]bool, failures []failure) error {
	if !s.opts.NoLookups {
		return noProgress(missing, failures)
	}

	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "context_missing",
		Summary:  "the app needs context that " + contextFile + " lacks, and lookups are turned off",
		Detail:   strings.Join(slices.Sorted(maps.Keys(missing)), ", "),
	}}.WithNext("Run ", diag.Slipway("synth").Flags("--lookups"), " with credentials for the account, and commit ", contextFile, ".")
}

// session is the state of one call of Run: the options with their defaults, and the context that is known so far.
type session struct {
	opts    Options
	app     string
	workDir string
	outDir  string
	env     environ
	region  string
	context *contextFiles
	// widened is true once the app has run again to bundle more stacks.
	widened bool
}

func newSession(opts Options) (*session, error) {
	s := &session{opts: opts}
	var err error
	if s.workDir, err = filepath.Abs(opts.WorkDir); err != nil {
		return nil, fmt.Errorf("finding the directory of the app: %w", err)
	}
	if opts.Env == nil {
		opts.Env = os.Environ()
	}
	s.env = environ(opts.Env)
	s.region = partition.Region(cmp.Or(opts.Region, s.env.get("AWS_REGION"), s.env.get("AWS_DEFAULT_REGION")))
	if s.context, err = readContext(s.workDir, opts.HomeDir, opts.Context); err != nil {
		return nil, err
	}
	s.app = s.namedApp()
	if strings.TrimSpace(s.app) == "" {
		return nil, noApp(s.workDir)
	}
	s.outDir = s.path(cmp.Or(opts.Output, s.context.command.Output, DefaultOutput))
	return s, nil
}

// noApp returns the error for a directory without an app. It names the nearest parent that has a cdk.json.
func noApp(dir string) error {
	d := diag.Diagnostic{
		Severity: diag.Error,
		Code:     "app_not_found",
		Summary:  "no app to synthesize",
		Detail:   "--app is not given, SLIPWAY_APP is not set, and ",
		Next:     `Give one of the three: --app "node app.js", SLIPWAY_APP, or {"app": "…"} in cdk.json. A directory such as cdk.out is taken as a ready assembly, and a CloudFormation template as an app with one stack.`,
	}
	if file := filepath.Join(dir, "cdk.json"); fingerprint(file) != nil {
		d.Detail += file + ` names no "app"`
		return diag.Diagnostics{d}
	}
	d.Detail += dir + " has no cdk.json"
	for dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		if fingerprint(filepath.Join(dir, "cdk.json")) != nil {
			d.Next = "Run the command in " + dir + ", which has a cdk.json."
			break
		}
	}
	return diag.Diagnostics{d}
}

func (s *session) path(p string) string {
	if filepath.IsAbs(p) {
		return filepath.Clean(p)
	}
	return filepath.Join(s.workDir, p)
}

func (s *session) existingAssembly() (string, bool) {
	dir := s.path(s.app)
	info, err := os.Stat(dir)
	return dir, err == nil && info.IsDir()
}

// readExistingAssembly reads a cloud assembly that was synthesized earlier. It rejects one that still needs context lookups. The templates
// of such an assembly contain dummy values, and there is no app that could be run again to replace them.
func (s *session) readExistingAssembly(ctx context.Context, dir string) (*assembly.Assembly, error) {
	asm, err := readAssembly(ctx, dir, s.reader())
	if err != nil {
		return nil, err
	}
	return s.confined(asm)
}

// runOnce runs the app with the context known so far and reads what it wrote.
func (s *session) runOnce(ctx context.Context) (*assembly.Assembly, error) {
	manifest := filepath.Join(s.outDir, assembly.ManifestFile)
	report := filepath.Join(s.outDir, validationReport)
	oldManifest := fingerprint(manifest)
	oldReport := fingerprint(report)
	if err := s.exec(ctx, "app", s.app, s.opts.Standby); err != nil {
		return nil, err
	}
	// Don't mistake the manifest of an earlier synthesis for a new one.
	if !rewritten(manifest, oldManifest) {
		return nil, diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "assembly_not_found",
			Summary:  "the app wrote no cloud assembly",
			Detail:   "it exited successfully, but there is no new " + assembly.ManifestFile + " in " + s.outDir,
			Next:     "Check that the app calls synth() at its end and that it does not set its own outdir.",
		}}
	}
	// If the CDK's built-in validator is disabled, the app may not write validation-report.json. If the file is left over from an earlier
	// synthesis, remove it, so that its findings are not taken for current ones.
	if s.env.get("CDK_VALIDATION") == "false" && oldReport != nil && !rewritten(report, oldReport) {
		if err := os.Remove(report); err != nil && !isMissing(err) {
			return nil, fmt.Errorf("removing the validation report of an earlier synthesis: %w", err)
		}
	}
	if err := s.copyMoves(); err != nil {
		return nil, err
	}
	return readAssembly(ctx, s.outDir, s.reader())
}

// readAssembly reads an assembly with the given function, and returns early if ctx is done.
func readAssembly(ctx context.Context, dir string, read func(string) (*assembly.Assembly, error)) (*assembly.Assembly, error) {
	asm, err := input.Until(ctx, func() (*assembly.Assembly, error) { return read(dir) })
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("reading the cloud assembly was stopped: %w", ctx.Err())
	}
	return asm, err
}

// validationReport is the file of an assembly that has the findings of validators.
const validationReport = "validation-report.json"

// rewritten reports whether a file exists and has been written since "before" was read. "before" is the file's earlier metadata, or nil if
// it did not exist then.
func rewritten(path string, before fs.FileInfo) bool {
	after := fingerprint(path)
	return after != nil && (before == nil || !os.SameFile(before, after) || !before.ModTime().Equal(after.ModTime()))
}

// fingerprint returns a file's metadata, or nil if the file can't be found.
func fingerprint(path string) fs.FileInfo {
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	return info
}

// concurrentLookups limits the number of concurrent context lookups. The resulting request rate is far below the rate at which AWS
// throttles.
const concurrentLookups = 8

// failure is a lookup that has failed.
type failure struct {
	key string
	err error
	// next is advice that replaces that of err. It may be empty.
	next string
}

// reason returns the error message without the prefix that lookup.Registry adds (the kind of lookup).
func (f failure) reason() string {
	if inner := errors.Unwrap(f.err); inner != nil {
		return inner.Error()
	}
	return f.err.Error()
}

// lookUp performs the context lookups that the CDK app has requested, and adds the results to the app's context.
//
// For a failed lookup, it adds a "$providerError" value, which the CDK recognizes as an error. That value is not saved in cdk.context.json.
// lookUp also returns the failures in order, so that the caller can report them if the app can't do without those values.
func (s *session) lookUp(ctx context.Context, missing []assembly.MissingContext) ([]failure, error) {
	missing = distinct(missing)
	values := make([]any, len(missing))
	errs := make([]error, len(missing))
	var lookups errgroup.Group
	lookups.SetLimit(concurrentLookups)
	for i, m := range missing {
		lookups.Go(func() error {
			values[i], errs[i] = s.lookup(ctx, m)
			return nil
		})
	}
	_ = lookups.Wait() // ignore the result, because each lookup stores its error in errs
	found := map[string]any{}
	var failures []failure
	for i, m := range missing {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("looking up %s: %w", m.Key, ctx.Err())
		}
		if err := errs[i]; err != nil {
			failures = append(failures, failure{key: m.Key, err: err, next: s.context.adviseCommitted(m.Key, err)})
			values[i] = map[string]any{"$providerError": err.Error(), dontSave: true}
		}
		found[m.Key] = values[i]
	}
	return failures, s.context.add(found, !s.opts.SavesNoLookups)
}

// distinct removes duplicate lookups. Duplicates occur because each nested assembly of an app lists its lookups separately.
func distinct(missing []assembly.MissingContext) []assembly.MissingContext {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(missing), func(m assembly.MissingContext) bool {
		again := seen[m.Key]
		seen[m.Key] = true
		return again
	})
}

func (s *session) lookup(ctx context.Context, m assembly.MissingContext) (any, error) {
	if s.opts.Lookup == nil {
		return nil, &lookup.UnavailableError{Kind: m.Provider}
	}
	q := lookup.Query{Kind: m.Provider, Props: m.Props, Account: s.opts.Account, Region: s.region}
	if v, ok := m.Props["account"].(string); ok && v != "" {
		q.Account = v
	}
	if v, ok := m.Props["region"].(string); ok && v != "" {
		q.Region = partition.Region(v)
	}
	return s.opts.Lookup.Lookup(ctx, q)
}

// noProgress returns the error for a CDK app that keeps requesting the same context lookups. There is one diagnostic for each distinct
// reason why lookups failed, with advice on how to fix it.
func noProgress(missing map[string]bool, failures []failure) error {
	const summary = "the app needs context that could not be found"
	if len(failures) == 0 {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "context_missing",
			Summary:  summary,
			Detail:   "it still asks for " + strings.Join(slices.Sorted(maps.Keys(missing)), ", ") + ", which was already looked up",
			Next:     "Check that the app does not override this context or ask for something new in each run.",
		}}
	}
	// A cause that many lookups share, such as expired credentials, is reported once.
	var reasons []string
	alike := map[string][]failure{}
	for _, f := range failures {
		r := f.reason()
		if alike[r] == nil {
			reasons = append(reasons, r)
		}
		alike[r] = append(alike[r], f)
	}
	var out diag.Diagnostics
	for _, r := range reasons {
		same := alike[r]
		next := "Put the value into cdk.context.json, or make the lookup possible."
		var advice interface{ Next() string }
		if errors.As(same[0].err, &advice) {
			next = advice.Next()
		}
		var asked []string
		for _, f := range same {
			asked = append(asked, f.key)
			next = cmp.Or(f.next, next)
		}
		detail := strings.Join(asked, ", ") + ": " + r
		if len(same) == 1 {
			detail = same[0].key + ": " + same[0].err.Error()
		}
		out = append(out, diag.Diagnostic{Severity: diag.Error, Code: "lookup_failed", Summary: summary, Detail: detail, Next: next})
	}
	return out
}

func keys(missing []assembly.MissingContext) map[string]bool {
	out := map[string]bool{}
	for _, m := range missing {
		out[m.Key] = true
	}
	return out
}

// environ is an environment as os.Environ returns it.
type environ []string

// get returns the value of the last entry for name, "" when there is none.
func (e environ) get(name string) string {
	for i := len(e) - 1; i >= 0; i-- {
		if v, ok := strings.CutPrefix(e[i], name+"="); ok {
			return v
		}
	}
	return ""
}

// isMissing reports whether err means that a file does not exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
