package outdir

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

// This file repeats the computation of core/lib/fs/fingerprint.ts in aws-cdk-lib.

// chunkSize is how much the CDK reads at a time. It decodes each chunk of a text by itself, so the size is part of the result.
const chunkSize = 8 << 10

// Fingerprint is what the CDK hashes of an asset's files. Assets with the same content have the same Fingerprint.
type Fingerprint string

// ReadFingerprint reads a staged file or directory.
func ReadFingerprint(root string) (Fingerprint, error) {
	var fields strings.Builder
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		name := strings.TrimPrefix(filepath.ToSlash(path[len(root):]), "/")
		var value string
		switch {
		case entry.Type().IsRegular():
			value, err = hashContent(path)
			fields.WriteString(hashField("file:"+name, value))
		case entry.Type()&fs.ModeSymlink != 0:
			value, err = os.Readlink(path)
			fields.WriteString(hashField("link:"+name, value))
		}
		return err
	})
	return Fingerprint(fields.String()), err
}

// Matches reports whether an asset's name has the hash that the CDK computes for this content and an extra text, such as the app's salt.
// That proves that the asset is intact. An asset with a custom hash and a bundle with the hash of its source never match.
func (f Fingerprint) Matches(name, extra string) bool {
	for _, follow := range []string{"external", "never", "always", "internal-only"} {
		for _, ignore := range []string{"", hashField("options.ignoreMode", "git"), hashField("options.ignoreMode", "docker")} {
			sum := sha256.Sum256([]byte(hashField("options.extra", extra) + hashField("options.follow", follow) + ignore + string(f)))
			if strings.HasPrefix(name, "asset."+hex.EncodeToString(sum[:])) {
				return true
			}
		}
	}
	return false
}

func hashField(header, value string) string { return "\x01" + header + "\x02" + value + "\x03" }

// hashContent returns the size and the digest of a file. In a text, a line may end in either way.
func hashContent(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	sum := sha256.New()
	chunk := make([]byte, chunkSize)
	var size int
	var isBinary bool
	var held []byte // A carriage return at the end of a chunk may begin a line ending.
	for {
		n, err := io.ReadFull(file, chunk)
		if errors.Is(err, io.EOF) {
			sum.Write(held)
			return fmt.Sprintf("%d:%x", size, sum.Sum(nil)), nil
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return "", err
		}

		data := chunk[:n]
		if size == 0 {
			isBinary = bytes.IndexByte(data, 0) >= 0
		}
		if !isBinary {
			held = append(held, decoded(data)...)
			if data[n-1] == '\r' {
				continue
			}
			data = bytes.ReplaceAll(held, []byte("\r\n"), []byte("\n"))
			held = held[:0]
		}
		size += len(data)
		sum.Write(data)
	}
}

// decoded replaces invalid UTF-8 as Node.js does, with one replacement character for all bytes of an incomplete character.
func decoded(text []byte) []byte {
	if utf8.Valid(text) {
		return text
	}

	var out []byte
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		for r == utf8.RuneError && n < len(text) && !utf8.FullRune(text[:n+1]) {
			n++
		}
		out = utf8.AppendRune(out, r)
		text = text[n:]
	}
	return out
}
