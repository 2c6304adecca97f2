package upload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/zipper"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Package is a cloud assembly that is ready to be packed. Its file list and its digest have already been computed.
type Package struct {
	// Digest is the digest of the archive's index. It is used as the archive's name.
	Digest string
	// Files is the number of files, and Size is their total uncompressed size.
	Files int
	Size  int64

	index   []byte
	entries []Entry
	paths   map[string]string // maps each path in the archive to the path on disk
	// separate is the content of separateFile, or nil.
	separate []byte
}

// Gather finds and hashes the files of a cloud assembly that are needed to deploy the given stacks. It includes those stacks' file assets.
// It also includes the manifests and templates of all stacks, because they refer to each other. Container images are uploaded separately,
// by layer. Other files are skipped, because the CDK leaves old assets in cdk.out.
//
// It returns diag.Diagnostics if the command that generates an asset fails, a file is missing, or the control plane would reject a path.
func Gather(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack) (*Package, error) {
	g := fileCollector{asm: asm, paths: map[string]string{}}
	if err := g.templates(); err != nil {
		return nil, err
	}
	for _, s := range stacks {
		for _, a := range s.Assets {
			if err := g.asset(ctx, a); err != nil {
				return nil, diag.From(err).InStack(s.Name)
			}
		}
	}
	return g.digest(ctx)
}

type fileCollector struct {
	asm   *assembly.Assembly
	paths map[string]string
	// separate is the content of separateFile, or nil.
	separate []byte
}

// templates adds the manifests and templates of all stacks.
func (g *fileCollector) templates() error {
	for _, path := range g.asm.Documents() {
		if err := g.file(path); err != nil {
			return err
		}
	}
	for _, s := range g.asm.Declared() {
		if err := g.nested(s, s.NestedTemplates); err != nil {
			return err
		}
	}
	return nil
}

// file adds one file by its path on the disk.
func (g *fileCollector) file(path string) error {
	name, err := g.asm.Rel(path)
	if err != nil {
		return fmt.Errorf("packing %s: %w", path, err)
	}
	g.paths[name] = path
	return nil
}

// nested recursively adds the templates of nested stacks. Each is added once, so cycles terminate.
func (g *fileCollector) nested(s *assembly.Stack, templates map[string]string) error {
	for _, path := range templates {
		if name, err := g.asm.Rel(path); err != nil || g.paths[name] != "" {
			continue
		}
		if err := g.file(path); err != nil {
			return err
		}
		body, err := g.asm.ReadTemplate(path)
		if err != nil {
			return fmt.Errorf("packing the template of a nested stack of %s: %w", s.Name, err)
		}
		inner, err := g.asm.Nested(s, path, body)
		if err != nil {
			return err
		}
		if err := g.nested(s, inner); err != nil {
			return err
		}
	}
	return nil
}

func (g *fileCollector) asset(ctx context.Context, a assembly.Asset) error {
	if a.Kind == assembly.AssetImage {
		return nil
	}
	base, err := g.asm.Rel(a.Path)
	if err != nil {
		return fmt.Errorf("packing the asset %s: %w", a.ID, err)
	}
	if asset.Made(a) {
		if g.paths[base] == "" { // several stacks may share the asset, so build it only once
			g.paths[base], err = asset.Make(ctx, a)
		}
		return err
	}
	files, err := asset.Files(a)
	if errors.Is(err, fs.ErrNotExist) {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "asset_unusable", Summary: "the source of an asset is missing",
			Detail: a.Path + " does not exist", Next: "Synthesize the app again, or copy the whole cloud assembly.",
		}}
	}
	if err != nil {
		return fmt.Errorf("packing the asset %s: %w", a.ID, err)
	}
	if info, err := os.Stat(a.Path); err == nil && info.IsDir() {
		for _, f := range files {
			g.paths[base+"/"+f.Name] = f.Path
		}
		return nil
	}
	g.paths[base] = a.Path
	return nil
}

// digest reads every file and builds the index.
func (g *fileCollector) digest(ctx context.Context) (*Package, error) {
	limits := DefaultLimits()
	p := &Package{paths: g.paths, separate: g.separate}
	names := slices.Sorted(maps.Keys(g.paths))
	known := newNames()
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		why := checkName(name, limits.Name)
		switch {
		case name == IndexFile || name == OptionsFile || name == separateFile:
			why = "has a name that uploads use themselves"
		case why == "":
			why = known.add(name)
		}
		if why != "" {
			return nil, notPackable(name, why)
		}
		e, err := entryOf(name, g.paths[name])
		if err != nil {
			return nil, fmt.Errorf("packing %s: %w", name, err)
		}
		if e.Size > limits.File {
			return nil, notPackable(name, fmt.Sprintf("has %d bytes, and the limit is %d", e.Size, limits.File))
		}
		p.Size += e.Size
		p.entries = append(p.entries, e)
	}
	if g.separate != nil {
		p.entries = append(p.entries, Entry{Path: separateFile, Size: int64(len(g.separate)), SHA256: digestOf(g.separate), Mode: 0o644})
		slices.SortFunc(p.entries, func(a, b Entry) int { return strings.Compare(a.Path, b.Path) })
		p.Size += int64(len(g.separate))
	}
	p.Files = len(p.entries)
	if p.Size > limits.Total || p.Files > limits.Entries-1 {
		return nil, notPackable(g.asm.Dir, fmt.Sprintf("has %d files with %d bytes, and the limit is %d files with %d bytes", p.Files, p.Size, limits.Entries-1, limits.Total))
	}
	var err error
	if p.index, err = (Index{Version: indexVersion, Files: p.entries}).encode(); err != nil {
		return nil, err
	}
	p.Digest = digestOf(p.index)
	return p, nil
}

func notPackable(name, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_assembly", Summary: "the cloud assembly can't be uploaded", Detail: quoted(name) + " " + why,
		Next: "Change the app so that its assembly has no such file.",
	}}
}

// entryOf hashes a file and returns its entry for the archive's index.
func entryOf(name, path string) (Entry, error) {
	f, err := os.Open(path)
	if err != nil {
		return Entry{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Entry{}, err
	}
	sum := sha256.New()
	n, err := io.Copy(sum, f)
	if err != nil {
		return Entry{}, err
	}
	return Entry{Path: name, Size: n, SHA256: hex.EncodeToString(sum.Sum(nil)), Mode: asset.PortableMode(info.Mode())}, nil
}

// WriteTo writes the archive. It returns an error if a file has changed since it was hashed.
func (p *Package) WriteTo(w io.Writer) (int64, error) {
	files := []zipper.File{{Name: IndexFile, Mode: 0o644, Copy: func(to io.Writer) error {
		_, err := to.Write(p.index)
		return err
	}}}
	for _, e := range p.entries {
		files = append(files, zipper.File{Name: e.Path, Mode: e.Mode, Copy: func(to io.Writer) error { return p.copy(to, e) }})
	}
	count := &counter{w: w}
	if err := zipper.Write(context.Background(), count, files); err != nil { // io.WriterTo has no context
		return count.n, fmt.Errorf("packing the cloud assembly: %w", err)
	}
	return count.n, nil
}

func (p *Package) copy(to io.Writer, e Entry) error {
	if e.Path == separateFile {
		_, err := to.Write(p.separate)
		return err
	}
	f, err := os.Open(p.paths[e.Path])
	if err != nil {
		return err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(to, io.TeeReader(f, sum)); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != e.SHA256 {
		return fmt.Errorf("%s has changed while it was packed", filepath.FromSlash(e.Path))
	}
	return nil
}

type counter struct {
	w io.Writer
	n int64
}

func (c *counter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}
