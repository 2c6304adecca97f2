// Package packtest writes stand-ins for the archives of the control plane's functions.
package packtest

import (
	"archive/zip"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// WriteArchives writes an archive for each name. Its program is an ELF header and that name, so no two archives are equal.
func WriteArchives(dir string, architecture planepack.Architecture, names ...string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	header := elf.Header64{Machine: uint16(elf.EM_AARCH64)}
	if architecture == planepack.X8664 {
		header.Machine = uint16(elf.EM_X86_64)
	}
	copy(header.Ident[:], elf.ELFMAG)
	for _, name := range names {
		program, err := binary.Append(nil, binary.LittleEndian, header)
		if err != nil {
			return err
		}
		var archive bytes.Buffer
		z := zip.NewWriter(&archive)
		if err := errors.Join(z.AddFS(fstest.MapFS{"bootstrap": {Data: append(program, name...), Mode: 0o755}}), z.Close()); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name+".zip"), archive.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return nil
}
