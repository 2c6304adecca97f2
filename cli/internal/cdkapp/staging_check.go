package cdkapp

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/filewatch"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// timeResolution is the coarsest resolution of a file's modification time.
const timeResolution = 2 * time.Second

// assetCheck judges the new assets of the runs of one synthesis. An assembly does not name the sources of its assets, so an asset counts
// as intact in one of these cases:
//
//   - Its content has its hash.
//   - It is not expected to have the default hash, and no file was seen to be written during its run.
//   - The previous run has staged the same content, so the source was at rest while this run hashed it.
//   - The next run has computed the same hash, so the source was at rest while this run staged it.
type assetCheck struct {
	staging *outdir.Staging
	sources filewatch.Files
	output  string
	salt    string
	// start is when the last run began, and watched has the sources as they were then.
	start   time.Time
	watched filewatch.Listing
	// judged has the paths of the assets that earlier runs have left. unconfirmed are those of them that the next run has to use.
	judged      map[string]bool
	unconfirmed []string
	// doubted has the content of the assets that were in doubt after the previous run.
	doubted map[outdir.Fingerprint]bool
	// ignoredWrites are the files that Git ignores, and that were written during an earlier run.
	ignoredWrites []string
}

func newAssetCheck(opts synth.Options, staging *outdir.Staging) (*assetCheck, error) {
	sources, err := synth.Sources(opts)
	if err != nil {
		return nil, err
	}
	// A log in the app's directory often gets this command's own output.
	sources.Exclude = append(sources.Exclude, "**/*.log")

	inFiles, err := synth.ProjectContext(opts.WorkDir, opts.HomeDir)
	if err != nil {
		return nil, err
	}
	salt, _ := collections.Merge(inFiles, opts.Context)[stackgroup.SaltKey].(string)
	return &assetCheck{staging: staging, sources: sources, output: opts.Output, salt: salt, judged: map[string]bool{}}, nil
}

// begin is called before each run.
func (c *assetCheck) begin() {
	c.watched = filewatch.List(c.sources)
	c.start = time.Now()
}

// written returns a file that has been written since the run began, or "".
func (c *assetCheck) written(ctx context.Context) string {
	if name := c.watched.Written(); name != "" {
		return name
	}
	return c.writtenInRepository(ctx)
}

// generated has the patterns of the files that tools write. If Git ignores such a file, it is not taken for the source of an asset.
var generated = strings.Fields(`.*/ node_modules/ venv/ __pycache__/ cdk.out*/ bin/ build/ coverage/ dist/ obj/ out/ target/ *.d.ts *.map *.tsbuildinfo`)

// writtenInRepository returns a file of the app's Git repository that was written during the run. The sources of assets are often beside the
// app's directory, excluded from the watch, or ignored by Git. An ignored file that is written in a second run counts as the app's output.
func (c *assetCheck) writtenInRepository(ctx context.Context) string {
	names := c.listFiles(ctx, "--cached", "--others", "--exclude-standard")
	notIgnored := collections.Set(names)
	written := slices.DeleteFunc(names, func(name string) bool { return !c.wasWritten(name) })

	exclusions := collections.Map(generated, func(pattern string) string { return "--exclude=" + pattern })
	for _, name := range c.listFiles(ctx, append(exclusions, "--others")...) {
		isCompiled := notIgnored[strings.TrimSuffix(name, ".js")+".ts"] // TypeScript writes its output beside its source.
		if !notIgnored[name] && !isCompiled && !slices.Contains(c.ignoredWrites, name) && c.wasWritten(name) {
			c.ignoredWrites = append(c.ignoredWrites, name)
			written = append(written, name)
		}
	}
	return cmp.Or(written...)
}

// wasWritten reports whether a file that may be a source has been written since the run began.
func (c *assetCheck) wasWritten(name string) bool {
	path := filepath.Join(c.sources.Root, name)
	if name == "" || strings.HasSuffix(name, ".log") || name == "cdk.context.json" || isWithin(c.output, path) {
		return false
	}

	info, err := os.Stat(path)
	return err == nil && info.ModTime().After(c.start) && !info.ModTime().After(time.Now())
}

// listFiles returns what `git ls-files` lists of the whole repository, relative to the app's directory.
func (c *assetCheck) listFiles(ctx context.Context, flags ...string) []string {
	git := exec.CommandContext(ctx, "git", slices.Concat([]string{"--no-optional-locks", "ls-files", "-z"}, flags, []string{":/"})...)
	git.Dir = c.sources.Root
	list, _ := git.Output() // The app need not be in a repository.
	return strings.Split(string(list), "\x00")
}

// judge returns the doubt about the assets of a run, or nil if all are intact. It removes those that the next run must not reuse.
func (c *assetCheck) judge(ctx context.Context, asm *assembly.Assembly) (*doubt, error) {
	for _, path := range c.unconfirmed {
		if useOf(asm, path) == nil {
			delete(c.judged, path)
			if err := c.staging.Remove(path); err != nil {
				return nil, err
			}
		}
	}

	written := sync.OnceValue(func() string { return c.written(ctx) })
	isFirstRun := c.doubted == nil
	earlier := c.doubted
	c.doubted = map[outdir.Fingerprint]bool{}
	c.unconfirmed = nil

	var found *doubt
	for _, path := range slices.DeleteFunc(c.staging.Added(), func(path string) bool { return c.judged[path] }) {
		use := useOf(asm, path)
		if !c.expectsDefaultHash(use, path) && written() == "" {
			c.judged[path] = true
			continue
		}

		extra, err := extraHashOf(use)
		if err != nil {
			return nil, err
		}
		content, err := outdir.ReadFingerprint(path)
		if err == nil && (content.Matches(filepath.Base(path), extra+c.salt) || earlier[content]) {
			c.judged[path] = true
			continue
		}

		found = cmp.Or(found, &doubt{asset: path, written: written()})
		c.doubted[content] = true
		if !isFirstRun { // Bundling may never give the same content twice.
			c.judged[path] = true
			c.unconfirmed = append(c.unconfirmed, path)
		} else if err := c.staging.Remove(path); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// useOf returns an asset of the assembly that is published from a staged path, or nil.
func useOf(asm *assembly.Assembly, path string) *assembly.Asset {
	for _, s := range asm.Stacks {
		if i := slices.IndexFunc(s.Assets, func(a assembly.Asset) bool { return isWithin(path, a.Path) }); i >= 0 {
			return &s.Assets[i]
		}
	}
	return nil
}

// expectsDefaultHash reports whether a staged path is a directory that the CDK has copied from the app's own sources. use may be nil. The
// directory of a bundle is writable for everybody, unless a command such as "cp -a" has given it the mode and the time of its source.
func (c *assetCheck) expectsDefaultHash(use *assembly.Asset, path string) bool {
	info, err := os.Stat(path)
	if use == nil || err != nil || !info.IsDir() {
		return false
	}
	if use.Kind == assembly.AssetImage {
		return true
	}

	isCopy := info.Mode().Perm() != fs.ModePerm && info.ModTime().After(c.start.Add(-timeResolution))
	return isCopy && !mayBeHandlerOfCDK(path)
}

// mayBeHandlerOfCDK reports whether a directory looks like the code of one of the CDK's own custom resources. Those have custom hashes that
// can't be computed from the published files.
func mayBeHandlerOfCDK(dir string) bool {
	entries, _ := os.ReadDir(dir) // ReadFingerprint meets the error again.
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() == "index.py" || (e.Name() == "index.js" && len(entries) == 1)
	})
}

func isWithin(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}
