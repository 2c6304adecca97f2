package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// testPackage is a package that has tests.
type testPackage struct {
	dir   string
	tests []string
	// links holds the directories of the packages that are linked into this package's test binary.
	links map[string]bool
}

// listedPackage is an entry in the output of `go list`.
type listedPackage struct {
	ImportPath, Dir                 string
	Deps, TestGoFiles, XTestGoFiles []string
}

var testFunction = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\((?:\w+ \*testing\.[TF])?\)`)

// testPackages returns the packages under root and under the working directory. Each package lists only the tests that match the pattern.
// The packages below root come first, then its central one, then all others. Within each group, packages with more tests come first.
func testPackages(root string, only *regexp.Regexp) ([]testPackage, error) {
	listed, err := listPackages(root)
	if err != nil {
		return nil, err
	}
	var all []testPackage
	for path, pkg := range listed {
		binary, ok := listed[path+".test"]
		if !ok {
			continue
		}
		p := testPackage{dir: pkg.Dir, links: map[string]bool{}}
		for _, dep := range binary.Deps {
			imported, _, _ := strings.Cut(dep, " ") // A package that is recompiled for a test is listed as "path [test]".
			p.links[listed[imported].Dir] = true
		}
		if p.tests, err = pkg.testNames(only); err != nil {
			return nil, err
		}
		if len(p.tests) > 0 {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b testPackage) int {
		return cmp.Or(a.rank(root)-b.rank(root), len(b.tests)-len(a.tests), cmp.Compare(a.dir, b.dir))
	})
	return all, nil
}

// These constants say whether a package is below the directory that is being mutated, is its central package, or is outside it. The
// packages are tested in this order.
const (
	belowRoot = iota
	central
	outsideRoot
)

func (p testPackage) rank(root string) int {
	switch {
	case p.dir == centerOf(root):
		return central
	case strings.HasPrefix(p.dir, root+string(filepath.Separator)):
		return belowRoot
	}
	return outsideRoot
}

// centerOf returns the package whose tests exercise all the code below root. The tests of the engine are in its package run.
func centerOf(root string) string {
	if filepath.Base(root) == "engine" {
		return filepath.Join(root, "run")
	}
	return root
}

// listPackages returns packages and their test binaries by import path.
func listPackages(root string) (map[string]listedPackage, error) {
	cmd := exec.Command("go", "list", "-test", buildTags, "-json=ImportPath,Dir,Deps,TestGoFiles,XTestGoFiles", "./...", root+"/...")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("listing the packages: %w", err)
	}
	listed := map[string]listedPackage{}
	for entries := json.NewDecoder(bytes.NewReader(out)); entries.More(); {
		var pkg listedPackage
		if err := entries.Decode(&pkg); err != nil {
			return nil, err
		}
		listed[pkg.ImportPath] = pkg
	}
	return listed, nil
}

// testNames reads the names of the tests from the source code, so that a package without a matching test is never compiled.
func (p listedPackage) testNames(only *regexp.Regexp) (names []string, err error) {
	for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		source, err := os.ReadFile(filepath.Join(p.Dir, file))
		if err != nil {
			return nil, err
		}
		for _, match := range testFunction.FindAllSubmatch(source, -1) {
			if only.Match(match[1]) {
				names = append(names, string(match[1]))
			}
		}
	}
	return names, nil
}
