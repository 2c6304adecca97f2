package zipper

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

func random(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// text returns bytes that repeat what came shortly before, also across the cuts between blocks.
func text(size int) []byte {
	var b []byte
	for r := rand.New(rand.NewPCG(1, 1)); len(b) < size; {
		b = fmt.Appendf(b, "const name%d = require('module-%d');\n", r.IntN(300), r.IntN(30))
	}
	return b[:size]
}

// file returns a file whose content arrives in writes of at most step bytes.
func file(name string, content []byte, step int) File {
	return File{Name: name, Mode: 0o755, Copy: func(w io.Writer) error {
		for rest := content; len(rest) > 0; rest = rest[min(step, len(rest)):] {
			if _, err := w.Write(rest[:min(step, len(rest))]); err != nil {
				return err
			}
		}
		return nil
	}}
}

// contents has files of the sizes around each cut, and more tiny files than fit into a batch.
func contents() [][]byte {
	all := [][]byte{nil, text(1), text(blockSize - 1), text(blockSize), text(blockSize + 1), random(2*blockSize + 7), text(2 * blockSize)}
	for size := range maxBlocks + 2 {
		all = append(all, text(size))
	}
	return append(all, append(random(blockSize-100), text(blockSize)...), nil)
}

func nameOf(i int) string { return fmt.Sprint("größe/", i) }

func zipped(t *testing.T, contents [][]byte, workers, step int) []byte {
	t.Helper()
	var files []File
	for i, content := range contents {
		files = append(files, file(nameOf(i), content, step))
	}
	var archive bytes.Buffer
	if err := write(t.Context(), &archive, files, workers); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

func TestAnArchiveHasItsFiles(t *testing.T) {
	want := contents()
	archive := zipped(t, want, 3, 1<<30)
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil || len(z.File) != len(want) {
		t.Fatalf("got %v, %v; want %d files", z, err, len(want))
	}
	for i, f := range z.File {
		if f.Name != nameOf(i) || f.NonUTF8 || f.Mode() != 0o755 || f.Method != zip.Deflate || !f.Modified.Equal(time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)) {
			t.Errorf("file %d has the header %+v", i, f.FileHeader)
		}
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want[i]) {
			t.Errorf("file %d has %d bytes, %v; want its %d bytes", i, len(got), err, len(want[i]))
		}
	}
}

// Java's ZipInputStream ignores the central directory. It needs each deflate stream to end, and correct local headers or descriptors.
func TestAnArchiveCanBeReadAsAStream(t *testing.T) {
	all := contents()
	r := bytes.NewBuffer(zipped(t, all, 3, 1<<30))
	number := binary.LittleEndian
	for i, want := range all {
		header := r.Next(30)
		r.Next(int(number.Uint16(header[26:]) + number.Uint16(header[28:])))
		before := r.Len()
		got, err := io.ReadAll(flate.NewReader(r))
		if err != nil || !bytes.Equal(got, want) {
			t.Fatalf("file %d has %d bytes, %v; want its %d bytes", i, len(got), err, len(want))
		}
		wantSums := [3]uint32{crc32.ChecksumIEEE(want), uint32(before - r.Len()), uint32(len(want))}
		sums := header[14:]
		if number.Uint16(header[6:])&flagDescriptor != 0 {
			sums = r.Next(16)[4:]
		}
		if got := [3]uint32{number.Uint32(sums), number.Uint32(sums[4:]), number.Uint32(sums[8:])}; got != wantSums {
			t.Errorf("file %d has the checksum and sizes %v, want %v", i, got, wantSums)
		}
	}
}

func TestAnArchiveDependsOnlyOnItsFiles(t *testing.T) {
	all := contents()
	want := zipped(t, all, 1, 1<<30)
	for workers, step := range map[int]int{2: 1000, 5: blockSize, maxWorkers: 32 << 10} {
		if !bytes.Equal(zipped(t, all, workers, step), want) {
			t.Errorf("%d workers and writes of %d bytes give another archive", workers, step)
		}
	}
}

// The CDK CLI deflates each file at zlib's default level, which compress/flate follows, and writes no optional fields.
func TestAnArchiveIsAtMostFivePercentLargerThanThatOfTheCDK(t *testing.T) {
	names, err := filepath.Glob("../*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("no source files: %v", err)
	}
	var code [][]byte
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		code = append(code, content)
	}
	for name, all := range map[string][][]byte{"code": code, "random": {random(3 * blockSize)}, "tiny": {text(10), text(20), nil}} {
		var packed bytes.Buffer
		want := 22
		for i, content := range all {
			w, _ := flate.NewWriter(&packed, flate.DefaultCompression)
			_, err := w.Write(content)
			if err := errors.Join(err, w.Close()); err != nil {
				t.Fatal(err)
			}
			want += 30 + 46 + 2*len(nameOf(i))
		}
		want += packed.Len()
		if got := len(zipped(t, all, 2, 1<<30)); got*100 > want*105 {
			t.Errorf("%s: got %d bytes, want at most 5 %% more than %d", name, got, want)
		}
	}
}

func TestMemoryDoesNotGrowWithTheContent(t *testing.T) {
	block := random(1 << 20)
	large := File{Name: "large", Copy: func(w io.Writer) (err error) {
		for n := 0; n < 100 && err == nil; n++ {
			_, err = w.Write(block)
		}
		return err
	}}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if err := write(t.Context(), io.Discard, []File{large}, 2); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took > 30 {
		t.Errorf("100 MB of content have allocated %d MB", took)
	}
}

type fullDisk struct{ err error }

func (d fullDisk) Write([]byte) (int, error) { return 0, d.err }

func TestAnErrorEndsTheArchive(t *testing.T) {
	broken := errors.New("broken")
	large := file("large", random(10*blockSize), 1000)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cancelling := File{Copy: func(io.Writer) error {
		cancel()
		return nil
	}}
	for name, c := range map[string]struct{ got, want error }{
		"reading":         {write(t.Context(), io.Discard, []File{large, {Copy: func(io.Writer) error { return broken }}, large}, 2), broken},
		"writing":         {write(t.Context(), fullDisk{broken}, []File{large}, 2), broken},
		"writing the end": {write(t.Context(), fullDisk{broken}, nil, 2), broken},
		"cancellation":    {write(ctx, io.Discard, []File{cancelling, large}, 2), context.Canceled},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}
