// Package archive stores many small named documents in one compact byte string, and can read each document individually. Documents are
// sorted by name and packed into chunks of a few tens of kilobytes. Each chunk is compressed separately. Adjacent documents, such as the
// types of one AWS service, contain similar text and so compress well together.
//
// An archive consists of an 8-byte magic number, the length of the compressed header as a big-endian uint32, the header, and the chunks.
// The header is text. Its first line is metadata that is opaque to this package. Its second line lists the compressed size of each chunk.
// Each remaining line describes one document in tab-separated fields: the name, the chunk, and the offset and length within the
// decompressed chunk.
package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"
)

const magic = "SLPYARC1"

// chunkSize is the target size of a chunk before compression. It is large enough to compress well, and small enough to decompress in well
// under a millisecond.
const chunkSize = 40 << 10

// ErrCorrupt is returned for bytes that Pack did not write.
var ErrCorrupt = errors.New("corrupt schema archive")

// Pack returns an archive that contains the given documents and one line of metadata.
func Pack(metadata string, docs map[string][]byte) ([]byte, error) {
	if strings.ContainsAny(metadata, "\n") {
		return nil, errors.New("archive metadata must be one line")
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderCRC(false))
	if err != nil {
		return nil, fmt.Errorf("starting the archive's compressor: %w", err)
	}
	defer func() { _ = encoder.Close() }() // Close has nothing to flush, because EncodeAll returns the output directly
	names := make([]string, 0, len(docs))
	for name := range docs {
		if strings.ContainsAny(name, "\t\n") {
			return nil, fmt.Errorf("document name %q holds a tab or a line break", name)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	var chunks [][]byte
	var open, lines bytes.Buffer
	flush := func() {
		if open.Len() > 0 {
			chunks = append(chunks, encoder.EncodeAll(open.Bytes(), nil))
			open.Reset()
		}
	}
	for _, name := range names {
		if open.Len() > 0 && open.Len()+len(docs[name]) > chunkSize {
			flush()
		}
		fmt.Fprintf(&lines, "%s\t%d\t%d\t%d\n", name, len(chunks), open.Len(), len(docs[name]))
		open.Write(docs[name])
	}
	flush()
	var header bytes.Buffer
	header.WriteString(metadata + "\n")
	for i, chunk := range chunks {
		if i > 0 {
			header.WriteByte(' ')
		}
		header.WriteString(strconv.Itoa(len(chunk)))
	}
	header.WriteByte('\n')
	header.Write(lines.Bytes())
	packed := encoder.EncodeAll(header.Bytes(), nil)
	size := binary.BigEndian.AppendUint32(nil, uint32(len(packed)))
	return slices.Concat([]byte(magic), size, packed, slices.Concat(chunks...)), nil
}

// Reader reads an archive. It is safe for concurrent use.
type Reader struct {
	Metadata string
	decoder  *zstd.Decoder
	body     []byte
	// starts has the offset in body at which each chunk starts. One extra element at the end says where the last chunk ends.
	starts []int
	names  []string
	places []place
}

type place struct{ chunk, offset, length int }

// Open reads the header of an archive. The Reader keeps using the given slice, so the caller must not modify the slice afterwards.
func Open(data []byte) (*Reader, error) {
	if len(data) < len(magic)+4 || string(data[:len(magic)]) != magic {
		return nil, ErrCorrupt
	}
	size := int(binary.BigEndian.Uint32(data[len(magic):]))
	rest := data[len(magic)+4:]
	if size > len(rest) {
		return nil, ErrCorrupt
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true))
	if err != nil {
		return nil, fmt.Errorf("starting the archive's decompressor: %w", err)
	}
	raw, err := decoder.DecodeAll(rest[:size], nil)
	if err != nil {
		return nil, fmt.Errorf("%w: header: %w", ErrCorrupt, err)
	}
	metadata, header, found := strings.Cut(string(raw), "\n")
	sizes, header, found2 := strings.Cut(header, "\n")
	if !found || !found2 {
		return nil, ErrCorrupt
	}
	r := &Reader{Metadata: metadata, decoder: decoder, body: rest[size:], starts: []int{0}}
	for _, field := range strings.Fields(sizes) {
		n, err := strconv.Atoi(field)
		if err != nil || n < 0 {
			return nil, ErrCorrupt
		}
		r.starts = append(r.starts, r.starts[len(r.starts)-1]+n)
	}
	if r.starts[len(r.starts)-1] != len(r.body) {
		return nil, fmt.Errorf("%w: %d bytes of chunks, %d announced", ErrCorrupt, len(r.body), r.starts[len(r.starts)-1])
	}
	for line := range strings.Lines(header) {
		name, p, err := parseLine(strings.TrimSuffix(line, "\n"), len(r.starts)-1)
		if err != nil {
			return nil, err
		}
		r.names = append(r.names, name)
		r.places = append(r.places, p)
	}
	if !slices.IsSorted(r.names) {
		return nil, ErrCorrupt
	}
	return r, nil
}

func parseLine(line string, chunks int) (string, place, error) {
	name, rest, _ := strings.Cut(line, "\t")
	chunk, rest, _ := strings.Cut(rest, "\t")
	offset, length, _ := strings.Cut(rest, "\t")
	var p place
	for _, number := range []struct {
		text string
		into *int
	}{{chunk, &p.chunk}, {offset, &p.offset}, {length, &p.length}} {
		n, err := strconv.Atoi(number.text)
		if err != nil || n < 0 {
			return "", p, ErrCorrupt
		}
		*number.into = n
	}
	if p.chunk >= chunks {
		return "", p, ErrCorrupt
	}
	return name, p, nil
}

// Names returns the sorted names of the documents. The caller must not modify the slice.
func (r *Reader) Names() []string { return r.names }

// Read returns the named document, or false if there is none. It costs a binary search and the decompression of one chunk.
func (r *Reader) Read(name string) ([]byte, bool, error) {
	i := sort.SearchStrings(r.names, name)
	if i == len(r.names) || r.names[i] != name {
		return nil, false, nil
	}
	p := r.places[i]
	chunk, err := r.decoder.DecodeAll(r.body[r.starts[p.chunk]:r.starts[p.chunk+1]], nil)
	if err != nil {
		return nil, false, fmt.Errorf("%w: chunk of %s: %w", ErrCorrupt, name, err)
	}
	if p.offset+p.length > len(chunk) {
		return nil, false, fmt.Errorf("%w: %s ends outside its chunk", ErrCorrupt, name)
	}
	return chunk[p.offset : p.offset+p.length], true, nil
}
