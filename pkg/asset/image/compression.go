package image

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
)

// compression is the format of an archive or of a layer. `docker load` accepts each of these for both
// (https://docs.docker.com/reference/cli/docker/image/load/).
type compression int

const (
	uncompressed compression = iota
	gzipFormat
	bzip2Format
	xzFormat
	zstdFormat
)

// compressionOf detects the format by the first bytes, as Docker does. File names and media types are not reliable.
func compressionOf(r io.ReaderAt) compression {
	head := make([]byte, 10)
	n, _ := r.ReadAt(head, 0) // the read of the content reports any error
	head = head[:n]
	has := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	// A zstd stream may begin with a skippable frame (RFC 8878, section 3.1.2), as that of pzstd does.
	skippable := n >= 4 && head[0]&0xf0 == 0x50 && string(head[1:4]) == "\x2a\x4d\x18"
	switch {
	case has("\x1f\x8b\x08"):
		return gzipFormat
	case has("BZh") && n == 10 && string(head[4:]) == "1AY&SY": // "BZh" alone could be the name of a tar's first entry
		return bzip2Format
	case has("\xfd7zXZ\x00"):
		return xzFormat
	case has("\x28\xb5\x2f\xfd") || skippable:
		return zstdFormat
	}
	return uncompressed
}

// decompress copies the uncompressed content of r to w.
func (c compression) decompress(w io.Writer, r io.Reader) (err error) {
	r = bufio.NewReaderSize(r, 64<<10)
	switch c {
	case gzipFormat:
		r, err = gzip.NewReader(r)
	case bzip2Format:
		r = bzip2.NewReader(r)
	case xzFormat:
		r, err = xz.NewReader(r)
	case zstdFormat:
		var decoder *zstd.Decoder
		if decoder, err = zstd.NewReader(r, zstd.WithDecoderConcurrency(1)); err == nil {
			defer decoder.Close()
		}
		r = decoder
	}
	if err == nil {
		_, err = io.Copy(w, r)
	}
	return err
}
