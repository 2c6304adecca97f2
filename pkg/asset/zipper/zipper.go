// Package zipper writes reproducible zip archives on up to 16 processors.
//
// One goroutine reads the files in order and cuts them into blocks. Workers deflate the blocks, and another goroutine writes them in order.
// As in pigz, the blocks of a file form one ordinary deflate stream: each is compressed with the end of the previous one as its dictionary,
// and ends on a byte boundary. The cuts depend only on the content, so the archive does not depend on the number of processors. Memory
// does not grow with the size of the files.
//
// Every entry uses the method Deflate, as in the archives of the CDK CLI. Data that does not compress becomes stored blocks inside that
// stream. The method Store would need the size before the content, for readers that stream an archive.
package zipper

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"runtime"
	"unicode/utf8"

	"github.com/klauspost/compress/flate"
	"golang.org/x/sync/errgroup"
)

const (
	// blockSize is the size in bytes of a file's blocks, and the size from which a batch is handed to a worker.
	blockSize = 512 << 10
	// maxBlocks limits a batch of tiny files.
	maxBlocks = 512
	// window is how far deflate can refer back, in bytes.
	window = 32 << 10
	// maxWorkers bounds the memory. Sixteen workers deflate about as fast as one goroutine reads.
	maxWorkers = 16
	// level is the highest of the library's fast levels, which skip over data that does not compress. Code and programs become 2 to 4 %
	// larger than with zlib's default. Level 7 takes twice as long for those, and eight times as long for random data.
	level = 6
)

// File is an entry of an archive.
type File struct {
	// Name is a slash-separated path.
	Name string
	Mode fs.FileMode
	// Copy writes the content. It is called once, and only after the call for the previous file has returned.
	Copy func(w io.Writer) error
}

// Write writes an archive of files, in their order. After an error, the caller must discard what was written.
func Write(ctx context.Context, w io.Writer, files []File) error {
	return write(ctx, w, files, min(runtime.GOMAXPROCS(0), maxWorkers))
}

func write(ctx context.Context, w io.Writer, files []File, workers int) error {
	// Besides those of the workers, one batch is being read and one is being written. No send on these channels can block.
	batches := workers + 2
	free := make(chan *batch, batches)
	todo := make(chan *batch, batches)
	ordered := make(chan *batch, batches)
	for range batches {
		free <- &batch{done: make(chan error, 1)}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(todo)
		defer close(ordered)
		c := cutter{ctx: ctx, free: free, send: func(b *batch) {
			todo <- b
			ordered <- b
		}}
		return c.cut(files)
	})
	for range workers {
		group.Go(func() error {
			var d deflater
			for b := range todo {
				b.done <- d.deflate(b)
			}
			return nil
		})
	}
	buffered := bufio.NewWriterSize(w, 64<<10)
	z := entryWriter{archive: zip.NewWriter(buffered)}
	group.Go(func() error {
		for b := range ordered {
			if err := <-b.done; err != nil {
				return err
			}
			if err := z.write(b); err != nil {
				return err
			}
			free <- b
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	return errors.Join(z.archive.Close(), buffered.Flush())
}

// batch is the unit of work: a block of a large file, or many small files. Its buffers are reused.
type batch struct {
	blocks []block
	// plain and packed hold the blocks one after another, before and after compression.
	plain  []byte
	packed bytes.Buffer
	// dictionary is the end of the block before the first one, if both are of the same file.
	dictionary []byte
	done       chan error
}

// block is a part of a file. Only the first block of a batch can continue a file.
type block struct {
	file        *File
	first, last bool
	// plainSize and packedSize are the block's lengths in its batch's buffers.
	plainSize, packedSize int
}

// cutter cuts the files that are written to it into batches.
type cutter struct {
	ctx  context.Context
	free <-chan *batch
	send func(*batch)

	batch *batch
	block block
	// tail is the end of the block that was cut last.
	tail []byte
	// buffer serves ReadFrom.
	buffer [32 << 10]byte
}

func (c *cutter) cut(files []File) error {
	if err := c.next(); err != nil {
		return err
	}
	for i := range files {
		c.block = block{file: &files[i], first: true}
		if err := files[i].Copy(c); err != nil {
			return err
		}
		c.block.last = true
		c.batch.blocks = append(c.batch.blocks, c.block)
		if len(c.batch.plain) >= blockSize || len(c.batch.blocks) >= maxBlocks {
			if err := c.next(); err != nil {
				return err
			}
		}
	}
	c.send(c.batch)
	return nil
}

// Write implements io.Writer for the content of the current file.
func (c *cutter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if c.block.plainSize == blockSize {
			c.batch.blocks = append(c.batch.blocks, c.block)
			c.tail = append(c.tail[:0], c.batch.plain[len(c.batch.plain)-window:]...)
			if err := c.next(); err != nil {
				return len(p) - len(rest), err
			}
			c.batch.dictionary = append(c.batch.dictionary, c.tail...)
			c.block = block{file: c.block.file}
		}
		n := min(len(rest), blockSize-c.block.plainSize)
		c.batch.plain = append(c.batch.plain, rest[:n]...)
		c.block.plainSize += n
		rest = rest[n:]
	}
	return len(p), nil
}

// ReadFrom implements io.ReaderFrom, so that io.Copy does not allocate a buffer for each file.
func (c *cutter) ReadFrom(r io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{c}, r, c.buffer[:])
}

// next sends the current batch, if there is one, and waits for an empty one.
func (c *cutter) next() error {
	if err := c.ctx.Err(); err != nil {
		return err
	}
	if c.batch != nil {
		c.send(c.batch)
	}
	select {
	case c.batch = <-c.free:
	case <-c.ctx.Done():
		return c.ctx.Err()
	}
	c.batch.blocks = c.batch.blocks[:0]
	c.batch.plain = c.batch.plain[:0]
	c.batch.dictionary = c.batch.dictionary[:0]
	return nil
}

// deflater compresses batches. It allocates its compressor at the first block, so an idle worker costs nothing.
type deflater struct {
	compressor *flate.Writer
}

func (d *deflater) deflate(b *batch) (err error) {
	b.packed.Reset()
	plain := b.plain
	dictionary := b.dictionary
	for i := range b.blocks {
		block := &b.blocks[i]
		if d.compressor == nil {
			if d.compressor, err = flate.NewWriter(nil, level); err != nil {
				return err
			}
		}
		before := b.packed.Len()
		d.compressor.ResetDict(&b.packed, dictionary)
		end := d.compressor.Flush
		if block.last {
			end = d.compressor.Close
		}
		_, err := d.compressor.Write(plain[:block.plainSize])
		if err := errors.Join(err, end()); err != nil {
			return err
		}
		block.packedSize = b.packed.Len() - before
		plain = plain[block.plainSize:]
		dictionary = nil
	}
	return nil
}

// These values are from the zip format's specification (APPNOTE.TXT, section 4.4).
const (
	flagDescriptor = 1 << 3 // the checksum and the sizes follow the content
	flagUTF8       = 1 << 11
	versionDeflate = 20
	versionZip64   = 45
	// firstDay is 1 January 1980, the earliest date of the format. Every entry has it, as in the archives of the CDK CLI.
	firstDay = 1<<5 | 1
)

// entryWriter writes compressed blocks as the entries of an archive.
type entryWriter struct {
	archive *zip.Writer
	header  *zip.FileHeader
	content io.Writer
}

func (z *entryWriter) write(b *batch) (err error) {
	plain := b.plain
	for _, block := range b.blocks {
		if block.first {
			z.header = newHeader(block)
		}
		z.count(plain[:block.plainSize], block.packedSize)
		plain = plain[block.plainSize:]
		if block.first {
			if z.content, err = z.archive.CreateRaw(z.header); err != nil {
				return err
			}
		}
		if _, err := z.content.Write(b.packed.Next(block.packedSize)); err != nil {
			return err
		}
	}
	return nil
}

// count adds a block to the current header. The zip.Writer keeps the header, and reads it again when the entry ends.
//
//nolint:staticcheck // for a raw entry, zip.Writer writes the deprecated sizes and does not update them
func (z *entryWriter) count(plain []byte, packedSize int) {
	h := z.header
	h.CRC32 = crc32.Update(h.CRC32, crc32.IEEETable, plain)
	h.UncompressedSize64 += uint64(len(plain))
	h.CompressedSize64 += uint64(packedSize)
	h.UncompressedSize = uint32(min(h.UncompressedSize64, math.MaxUint32))
	h.CompressedSize = uint32(min(h.CompressedSize64, math.MaxUint32))
	if max(h.UncompressedSize64, h.CompressedSize64) >= math.MaxUint32 {
		h.ReaderVersion = versionZip64
	}
}

// newHeader returns the header for a file's first block. It has no optional fields, which would be much of an archive of small files.
func newHeader(first block) *zip.FileHeader {
	h := &zip.FileHeader{Name: first.file.Name, Method: zip.Deflate, CreatorVersion: versionDeflate, ReaderVersion: versionDeflate}
	h.ModifiedDate = firstDay //nolint:staticcheck // for a raw entry, zip.Writer ignores Modified
	h.SetMode(first.file.Mode)
	if !first.last {
		h.Flags |= flagDescriptor
	}
	if utf8.ValidString(h.Name) {
		h.Flags |= flagUTF8
	}
	return h
}
