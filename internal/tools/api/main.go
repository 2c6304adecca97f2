// Command api compares the exported names of this module's packages with those of every release. It exits with status 1 if code written
// for a release would no longer compile. It also fails if a name has been exported since the last release and additions.txt gives no
// reason. New names in the six public packages need no reason.
//
//	go run ./internal/tools/api                             compare the checkout with the releases
//	go run ./internal/tools/api -dir CHECKOUT -write FILE   record the names of a checkout
//
// It ignores main packages and internal packages, which other modules can't import. An internal type that is reachable
// from an exported name may move, but has to keep its fields and methods. When the command fails:
//
//   - If a name has moved or changed, leave an alias, a constant or a wrapper in its old place, with a "Deprecated:" line that names the
//     new one.
//   - If an interface needs another method, declare the method in a new interface, and require the new interface only where the method is
//     called.
//   - A constant called "…Version" may change its value. Other constants may not.
//   - If a name is new, unexport it or move it to an internal package. New types for the CLI's output belong in cli/internal.
//
// Each release has a file in released/, which is written from a checkout of that release and never changes.
package main

import (
	"bytes"
	"embed"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/mod/semver"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

// released has one file for each release, named after its version. The files have the format that the write function produces.
//
//go:embed released/*.bin
var released embed.FS

func main() {
	dir := flag.String("dir", ".", "`checkout` whose packages are meant")
	into := flag.String("write", "", "write the names to `FILE` and compare nothing")
	flag.Parse()
	if err := run(*dir, *into); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(dir, into string) error {
	if into != "" {
		return record(dir, into)
	}
	files, err := fs.Glob(released, "released/*.bin")
	if err != nil {
		return err
	}
	slices.SortFunc(files, func(a, b string) int { return semver.Compare("v"+versionOf(a), "v"+versionOf(b)) })
	var failed []error
	for i, file := range files {
		failed = append(failed, compare(dir, file, i == len(files)-1))
	}
	return errors.Join(failed...)
}

func versionOf(file string) string { return strings.TrimSuffix(path.Base(file), ".bin") }

func record(dir, into string) error {
	now, err := load(dir)
	if err != nil {
		return err
	}
	body, err := write(now)
	if err != nil {
		return err
	}
	return os.WriteFile(into, body, 0o644)
}

// compare checks the packages in dir against one release. For the latest release, it also checks the newly exported names. It loads the
// packages again on every call, because the function breaks modifies them by adding aliases.
func compare(dir, file string, latest bool) error {
	version := versionOf(file)
	now, err := load(dir)
	if err != nil {
		return err
	}
	body, err := released.ReadFile(file)
	if err != nil {
		return err
	}
	before, err := read(body)
	if err != nil {
		return fmt.Errorf("release %s: %w", version, err)
	}
	if latest {
		err = checkAdditions(dir, version, additions(before, now))
	}
	return errors.Join(err, checkCompatible(version, before, now))
}

func checkAdditions(dir, version string, added []string) error {
	list, err := os.ReadFile(filepath.Join(dir, additionsFile))
	if err != nil {
		return err
	}
	if err := checkReasons(added, string(list)); err != nil {
		return fmt.Errorf(`%w
The next release promises every name that was exported since %s. Unexport a new name, move it to an internal package, or add
"NAME: REASON" to %s. See docs/maintainers/compatibility.md.`, err, version, additionsFile)
	}
	return nil
}

func checkCompatible(version string, before, now []*types.Package) error {
	if broken := breaks(before, now); len(broken) > 0 {
		return fmt.Errorf(`%s
Code that was written for %s must still compile. Leave a deprecated alias or wrapper where a name has moved or changed, and
put new methods into a new interface. See docs/maintainers/compatibility.md.`, strings.Join(broken, "\n"), version)
	}
	fmt.Printf("The exported names of the %d packages of %s are compatible.\n", len(before), version)
	return nil
}

// load returns the packages below dir that other modules can import.
func load(dir string) ([]*types.Package, error) {
	// Only the names are loaded at first, because main packages import the CDK, which takes minutes to compile.
	all, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName}, "./...")
	if err != nil {
		return nil, fmt.Errorf("listing the packages of %s: %w", dir, err)
	}
	var paths []string
	for _, p := range all {
		if p.Name != "main" && !isInternal(p.PkgPath) {
			paths = append(paths, p.PkgPath)
		}
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no packages that can be imported", dir)
	}
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes}, paths...)
	if err != nil {
		return nil, fmt.Errorf("loading the packages of %s: %w", dir, err)
	}
	var list []*types.Package
	var failed []error
	for _, p := range loaded {
		for _, e := range p.Errors {
			failed = append(failed, fmt.Errorf("loading %s: %w", p.PkgPath, e))
		}
		list = append(list, p.Types)
	}
	return list, errors.Join(failed...)
}

// encoded is the type information of one Go package, as it is stored in a file in released/.
type encoded struct {
	Path string
	Data []byte // Data holds the package's types in the Go toolchain's export format.
}

// write encodes the type information of Go packages in the format of the files in released/.
func write(list []*types.Package) ([]byte, error) {
	var all []encoded
	for _, p := range list {
		var b bytes.Buffer
		if err := gcexportdata.Write(&b, token.NewFileSet(), p); err != nil {
			return nil, fmt.Errorf("encoding the names of %s: %w", p.Path(), err)
		}
		all = append(all, encoded{p.Path(), b.Bytes()})
	}
	var body bytes.Buffer
	z, err := zstd.NewWriter(&body, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(8<<20))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(gob.NewEncoder(z).Encode(all), z.Close()); err != nil {
		return nil, fmt.Errorf("packing the names: %w", err)
	}
	return body.Bytes(), nil
}

// read decodes the output of the write function.
func read(body []byte) ([]*types.Package, error) {
	z, err := zstd.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	var all []encoded
	if err := gob.NewDecoder(z).Decode(&all); err != nil {
		return nil, fmt.Errorf("unpacking the released names: %w", err)
	}
	var list []*types.Package
	for _, e := range all {
		// The export data of a package includes the types that it uses from other packages, so each package is decoded with a new, empty
		// import map. A shared type is then decoded several times. That is harmless, because apidiff matches types by name.
		p, err := gcexportdata.Read(bytes.NewReader(e.Data), token.NewFileSet(), map[string]*types.Package{}, e.Path)
		if err != nil {
			return nil, fmt.Errorf("decoding the released names of %s: %w", e.Path, err)
		}
		list = append(list, p)
	}
	return list, nil
}
