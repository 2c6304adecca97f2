// Package planepack builds what an installation of the control plane needs: a zip archive for each Lambda function, and the cloud assembly
// that refers to them. It needs Go and nothing else, because the result of the CDK app in infra/ is embedded.
package planepack

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/setup/gobuild"
)

// entryTime is the modification time of every file in an archive. It is the earliest time that the zip format supports.
var entryTime = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

// Functions lists the Lambda functions. Each name is also the name of the function's source directory.
func Functions() []string {
	return []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout"}
}

// Packer builds functions. An archive contains a single file, bootstrap, for the provided.al2023 runtime. The same source, compiler flags
// and Go release give identical archives on every machine, so a function is redeployed only when it has changed.
type Packer struct {
	// Go runs in the root of Slipway's source.
	Go gobuild.Tool
	// Out is the directory for the archives.
	Out string
	// OS is linux, except for an emulator on another system.
	OS           string
	Architecture Architecture
	// Fast trades the size of the archives for time.
	Fast     bool
	Progress gobuild.Reporter
}

// Archive describes the archive of a function. Its sizes are in bytes.
type Archive struct {
	File             string
	Size, BinarySize int
	SHA256           [sha256.Size]byte
}

// String returns one row of a table.
func (a Archive) String() string {
	return fmt.Sprintf("%-28s %5.1f MB  binary %5.1f MB  sha256 %x", a.File, megabytes(a.Size), megabytes(a.BinarySize), a.SHA256[:8])
}

// tagsOf returns the build tags of a function. The tag lambda.norpc omits the RPC server, which only Lambda's old go1.x runtime needed. The
// tag noproviders is for functions that provision no resources. It omits the AWS service clients that Slipway's resource providers use. The
// linker alone would remove those clients' unused calls, but not their initialization code.
func tagsOf(name string) string {
	if name == "publisher" || name == "rollout" {
		return "lambda.norpc,noproviders"
	}
	return "lambda.norpc"
}

func (p Packer) tool() gobuild.Tool {
	tool := p.Go
	tool.Env = append(slices.Clone(tool.Env), "GOOS="+p.OS, "GOARCH="+p.Architecture.GOARCH(), "CGO_ENABLED=0")
	return tool
}

// buildFlags returns the flags for a function's tags. It turns -buildvcs off, because the commit ID would change the archive with every commit.
func buildFlags(tags string) []string { return []string{"-trimpath", "-buildvcs=false", "-tags", tags} }

// Compile compiles the packages of the named functions, which is most of the work. It reports its progress.
func (p Packer) Compile(ctx context.Context, names []string) error {
	packages := map[string][]string{}
	for _, name := range names {
		packages[tagsOf(name)] = append(packages[tagsOf(name)], "./functions/"+name)
	}
	for _, tags := range slices.Sorted(maps.Keys(packages)) {
		if err := p.tool().Compile(ctx, p.Progress, append(buildFlags(tags), packages[tags]...)...); err != nil {
			return err
		}
	}
	return nil
}

// Pack links the named functions and writes their archives. Call Compile first, or each function compiles the same packages.
func (p Packer) Pack(ctx context.Context, names []string) ([]Archive, error) {
	if err := os.MkdirAll(p.Out, 0o755); err != nil {
		return nil, err
	}
	archives := make([]Archive, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(min(runtime.GOMAXPROCS(0), 3)) // A linker needs up to a gigabyte of memory.
	for i, name := range names {
		group.Go(func() (err error) {
			if archives[i], err = p.pack(ctx, name); err != nil {
				return fmt.Errorf("packing function %s: %w", name, err)
			}
			return nil
		})
	}
	return archives, group.Wait()
}

func (p Packer) pack(ctx context.Context, name string) (Archive, error) {
	binary, err := p.link(ctx, name)
	if err != nil {
		return Archive{}, err
	}
	level := flate.DefaultCompression
	if p.Fast {
		level = flate.BestSpeed
	}
	var archive bytes.Buffer
	if err := archiveOf(&archive, binary, level); err != nil {
		return Archive{}, fmt.Errorf("archiving it: %w", err)
	}
	if err := small(archive.Len()); err != nil {
		return Archive{}, err
	}
	file := archivePath(p.Out, name)
	// Write to a temporary file and rename it, so that a reader never sees a partial archive.
	if err := os.WriteFile(file+".tmp", archive.Bytes(), 0o644); err != nil {
		return Archive{}, err
	}
	packed := Archive{File: file, Size: archive.Len(), BinarySize: len(binary), SHA256: sha256.Sum256(archive.Bytes())}
	return packed, os.Rename(file+".tmp", file)
}

func archivePath(dir, name string) string { return filepath.Join(dir, name+".zip") }

func (p Packer) link(ctx context.Context, name string) ([]byte, error) {
	dir, err := os.MkdirTemp("", "slipway-pack-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	bootstrap := filepath.Join(dir, "bootstrap")
	args := slices.Concat([]string{"build"}, buildFlags(tagsOf(name)), []string{"-ldflags", "-s -w -buildid=", "-o", bootstrap, "./functions/" + name})
	if _, err := p.tool().Run(ctx, args...); err != nil {
		return nil, err
	}
	return os.ReadFile(bootstrap)
}

// largest is Lambda's quota for an archive that is uploaded directly, in bytes
// (https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html).
const largest = 50_000_000

func small(n int) error {
	if n < largest {
		return nil
	}
	return fmt.Errorf("the archive has %.1f MB, and %.1f are too many: see with `go list -deps` what the function links", megabytes(n), megabytes(largest))
}

func megabytes(n int) float64 { return float64(n) / 1e6 }

// archiveOf writes a zip archive that contains the binary under the name "bootstrap". level is a compress/flate compression level.
func archiveOf(w io.Writer, binary []byte, level int) error {
	z := zip.NewWriter(w)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, level) })
	header := &zip.FileHeader{Name: "bootstrap", Method: zip.Deflate, Modified: entryTime}
	header.SetMode(0o755)
	entry, err := z.CreateHeader(header)
	if err != nil {
		return err
	}
	if _, err := entry.Write(binary); err != nil {
		return err
	}
	return z.Close()
}
