package planepack

import (
	"archive/zip"
	"debug/elf"
	"debug/macho"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// Architecture is the instruction set of a function, in Lambda's spelling.
type Architecture string

// These are all the architectures that Lambda has.
const (
	ARM64 Architecture = "arm64"
	X8664 Architecture = "x86_64"
)

// GOARCH returns Go's name for the architecture.
func (a Architecture) GOARCH() string {
	if a == X8664 {
		return "amd64"
	}
	return string(a)
}

// ParseArchitecture accepts Lambda's spelling and Go's.
func ParseArchitecture(name string) (Architecture, error) {
	for _, a := range []Architecture{ARM64, X8664} {
		if name == string(a) || name == a.GOARCH() {
			return a, nil
		}
	}
	return "", fmt.Errorf("the architecture %q is not one of Lambda's, which are arm64 and amd64", name)
}

// ArchitectureOf returns the architecture of the programs in the archives of a directory. It fails if an archive is missing, or if they differ.
func ArchitectureOf(dir string) (Architecture, error) {
	var common Architecture
	for _, name := range Functions() {
		file := archivePath(dir, name)
		found, err := architectureIn(file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return "", fmt.Errorf("the functions are not built, %s is missing or incomplete: run `make lambdas` first", file)
		case err != nil:
			return "", fmt.Errorf("reading the archive %s: %w", file, err)
		case common != "" && found != common:
			return "", fmt.Errorf("%s is built for %s, and other functions for %s: run `make lambdas` again", file, found, common)
		}
		common = found
	}
	return common, nil
}

func architectureIn(file string) (Architecture, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return "", err
	}
	defer archive.Close()
	program, err := archive.Open("bootstrap")
	if err != nil {
		return "", err
	}
	defer func() { _ = program.Close() }()
	// The parsers of debug/elf and debug/macho need random access, for which the whole program would have to be unpacked.
	header := make([]byte, 20)
	if _, err := io.ReadFull(program, header); err != nil {
		return "", err
	}
	if string(header[:4]) == elf.ELFMAG {
		switch elf.Machine(binary.LittleEndian.Uint16(header[18:])) {
		case elf.EM_AARCH64:
			return ARM64, nil
		case elf.EM_X86_64:
			return X8664, nil
		}
	}
	if binary.LittleEndian.Uint32(header) == macho.Magic64 { // An emulator on macOS runs that system's programs.
		switch macho.Cpu(binary.LittleEndian.Uint32(header[4:])) {
		case macho.CpuArm64:
			return ARM64, nil
		case macho.CpuAmd64:
			return X8664, nil
		}
	}
	return "", errors.New("its file bootstrap is not a program for arm64 or x86-64")
}
