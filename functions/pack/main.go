// Pack builds the Lambda functions and writes one zip archive for each. An archive contains a single file, bootstrap, for the
// provided.al2023 runtime on arm64. The same source tree and Go release give identical archives on every machine, so a function is
// redeployed only when it has changed.
//
//	go run ./functions/pack -out dist                      every function
//	go run ./functions/pack -out dist planner provisioner
//	go run ./functions/pack -out DIR -emulated             for the emulators on this machine
package main

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// entryTime is the modification time of every file in an archive. It is the earliest time that the zip format supports.
var entryTime = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

// functions lists the Lambda functions. Each name is also the name of the function's source directory.
var functions = []string{"janitor", "planner", "provisioner", "publisher", "rollout", "trigger"}

// packer says how functions are built and where their archives go.
type packer struct {
	out, arch string
	emulated  bool
}

func main() {
	var p packer
	flag.StringVar(&p.out, "out", "dist", "directory for the archives")
	flag.StringVar(&p.arch, "arch", "arm64", "GOARCH of the functions")
	flag.BoolVar(&p.emulated, "emulated", false, "build for this machine with the default flags, so that the tests' compilation is reused")
	flag.Parse()
	names := flag.Args()
	if len(names) == 0 {
		names = functions
	}
	for _, name := range names {
		if err := p.pack(name); err != nil {
			fmt.Fprintf(os.Stderr, "packing %s: %v\n", name, err)
			os.Exit(1)
		}
	}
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

// command returns the command that builds a function into a file.
func (p packer) command(name, file string) *exec.Cmd {
	// Pass -buildvcs=false, because the embedded commit ID would change the archive with every commit.
	build := exec.Command("go", "build", "-buildvcs=false", "-tags", tagsOf(name), "-ldflags", "-s -w -buildid=", "-o", file)
	if !p.emulated {
		// Don't add a flag that disables inlining to save space. Without inlining, the AWS SDK's schema tables compile to code that the
		// linker can't remove.
		build.Args = append(build.Args, "-trimpath")
		build.Env = append(os.Environ(), "GOOS=linux", "GOARCH="+p.arch, "CGO_ENABLED=0")
	}
	build.Args = append(build.Args, "./functions/"+name)
	return build
}

func (p packer) pack(name string) error {
	dir, err := os.MkdirTemp("", "slipway-pack-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	bootstrap := filepath.Join(dir, "bootstrap")
	build := p.command(name, bootstrap)
	build.Stdout = os.Stderr
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return fmt.Errorf("building it: %w", err)
	}
	binary, err := os.ReadFile(bootstrap)
	if err != nil {
		return err
	}
	level := flate.BestCompression
	if p.emulated {
		level = flate.BestSpeed
	}
	var archive bytes.Buffer
	if err := archiveOf(&archive, binary, level); err != nil {
		return fmt.Errorf("archiving it: %w", err)
	}
	if err := small(archive.Len()); err != nil {
		return err
	}
	if err := os.MkdirAll(p.out, 0o755); err != nil {
		return err
	}
	file := filepath.Join(p.out, name+".zip")
	// Write to a temporary file and rename it, so that a reader never sees a partial archive.
	if err := os.WriteFile(file+".tmp", archive.Bytes(), 0o644); err != nil {
		return err
	}
	if err := os.Rename(file+".tmp", file); err != nil {
		return err
	}
	sum := sha256.Sum256(archive.Bytes())
	fmt.Printf("%-28s %5.1f MB  binary %5.1f MB  sha256 %s\n", file, megabytes(archive.Len()), megabytes(len(binary)), hex.EncodeToString(sum[:])[:16])
	return nil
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
