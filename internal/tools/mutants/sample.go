package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"go/ast"
	"slices"
)

// sampleSeed determines which mutants are sampled. If you change the seed or a sampling rate (see strideOf), record the baseline figures
// again.
const sampleSeed = 1

// strideOf returns the sampling rate for a directory. A result of N means that one mutant in N is tested.
func strideOf(root string) uint64 {
	switch root {
	case "pkg/state":
		return 4
	case "pkg/engine":
		return 40
	}
	return 1
}

// sampleHash returns the hash that decides whether a mutant is sampled. It hashes the text of the mutant's line and the name of the
// enclosing function, not the position. Every checkout therefore gets the same sample, and an edit affects only the edited lines.
func sampleHash(m *mutant, decl ast.Decl, source []byte) uint64 {
	name := ""
	if function, ok := decl.(*ast.FuncDecl); ok {
		name = function.Name.Name
	}
	before := source[m.at.Offset-m.at.Column+1 : m.at.Offset]
	after, _, _ := bytes.Cut(source[m.at.Offset:], []byte("\n"))
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s %q %q %s", sampleSeed, name, bytes.Fields(before), bytes.Fields(after), m.to))
	return binary.BigEndian.Uint64(sum[:])
}

// sampleOf returns a sample of about 1/stride of the mutants.
func sampleOf(mutants []*mutant, stride uint64) []*mutant {
	return slices.DeleteFunc(slices.Clone(mutants), func(m *mutant) bool { return m.lot%stride != 0 })
}
