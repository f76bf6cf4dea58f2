package logfiles

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// outermost reads a file or a stream that is not inside another one.
func (r *Reader) outermost(f logFile, in io.Reader) error {
	f.growth = &growth{}
	if file, size := regularFile(in); file != nil {
		f.growth.sizes[0] = size
	} else {
		in = f.growth.limit(in, 0)
	}
	return r.unpack(f, in)
}

// regularFile returns the file that in is, and its size. It returns nil for a pipe or any other stream.
func regularFile(in io.Reader) (*os.File, int64) {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return file, info.Size()
		}
	}
	return nil, 0
}

// unpack reads a text, or what a compressed file or an archive holds. The first bytes tell which it is.
func (r *Reader) unpack(f logFile, in io.Reader) error {
	const tarMagicAt = 257

	if f.depth > maxPacking {
		return &refusal{fmt.Errorf("packed more than %d times", maxPacking), unpackFirst}
	}
	if f.depth > 0 {
		in = f.growth.limit(in, f.depth)
	}
	b := bufio.NewReader(in)
	start, err := b.Peek(512)
	if len(start) == 0 && !errors.Is(err, io.EOF) {
		return err
	}
	begins := func(magic string) bool { return bytes.HasPrefix(start, []byte(magic)) }

	var rest io.Reader = b
	if err != nil { // Peek has taken the error
		rest = io.MultiReader(bytes.NewReader(start), failingReader{err})
	}

	var plain io.Reader
	switch {
	case begins("\x1f\x8b"):
		plain, err = gzip.NewReader(rest)
	case begins("BZh"):
		plain, err = bzip2.NewReader(rest), nil
	case begins("\xfd7zXZ\x00"):
		plain, err = xz.ReaderConfig{DictCap: maxWindow}.NewReader(rest)
	case begins("\x28\xb5\x2f\xfd"):
		plain, err = r.newZstdReader(rest, f.depth)
	case begins("PK\x03\x04"):
		return r.zip(f, in, rest)
	case len(start) > tarMagicAt && bytes.HasPrefix(start[tarMagicAt:], []byte("ustar")):
		return r.tar(f, rest)
	case begins("LPKSHH"):
		return &refusal{errors.New("a binary systemd journal"), "convert it to text first: journalctl -o short-iso --file NAME > journal.log"}
	case begins("7z\xbc\xaf"), begins("Rar!"):
		return &refusal{errors.New("a 7-Zip or RAR archive"), unpackFirst}
	case input.IsUTF16(start), begins(input.BOM): // PowerShell's >, and Notepad
		return r.text(f, transform.NewReader(rest, unicode.BOMOverride(transform.Nop)))
	default:
		return r.text(f, rest)
	}
	if err != nil {
		return err
	}

	f.depth++
	return r.unpack(f, decompressor{plain})
}

// failingReader returns an error.
type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

func (r *Reader) tar(f logFile, in io.Reader) error {
	archive := tar.NewReader(in)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}

		member := f.inside(header.Name, header.ModTime)
		err = r.unpack(member, archive)
		if endsArchive(err) {
			return err
		}
		r.note(member.name, err)
	}
}

// zip reads a zip archive: from source if that is a regular file, or else from its content.
func (r *Reader) zip(f logFile, source, content io.Reader) error {
	var whole io.ReaderAt
	var size int64
	if file, length := regularFile(source); file != nil {
		whole, size = file, length
	} else {
		data, err := io.ReadAll(io.LimitReader(content, maxStreamZip+1))
		if err != nil {
			return err
		}
		if len(data) > maxStreamZip {
			err := fmt.Errorf("the zip archive is too large to read from a pipe: the limit is %d MiB", maxStreamZip>>20)
			return &refusal{err, "save it, and pass the file name"}
		}
		whole, size = bytes.NewReader(data), int64(len(data))
	}

	archive, err := zip.NewReader(whole, size)
	if err != nil {
		return &refusal{err, "the archive is damaged or incomplete; copy it again"}
	}
	for _, entry := range archive.File {
		const encrypted = 1

		member := f.inside(entry.Name, entry.Modified)
		switch {
		case !entry.Mode().IsRegular():
		case entry.Flags&encrypted != 0:
			return &refusal{errors.New("the archive is encrypted"), unpackFirst}
		default:
			in, err := entry.Open()
			if err == nil {
				err = errors.Join(r.unpack(member, in), in.Close())
			}
			if errors.Is(err, errTooLarge) {
				return err
			}
			r.note(member.name, err)
		}
	}
	return nil
}

// endsArchive reports whether an error in a member is one of the stream around it, so that no further member can be read.
func endsArchive(err error) bool {
	return errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, errTooLarge)
}

func (r *Reader) newZstdReader(in io.Reader, depth int) (_ io.Reader, err error) {
	if r.zstd[depth] == nil { // With a concurrency of 1 the decoder starts no goroutine, and need not be closed.
		r.zstd[depth], err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxWindow))
		if err != nil {
			return nil, err
		}
	}
	return r.zstd[depth], r.zstd[depth].Reset(in)
}

// decompressor explains the errors of a decoder.
type decompressor struct{ from io.Reader }

func (d decompressor) Read(p []byte) (int, error) {
	n, err := d.from.Read(p)
	_, explained := errors.AsType[*refusal](err)
	_, wideXZ := errors.AsType[*lzma.ErrDictSize](err)

	switch {
	case err == nil, explained, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
	case wideXZ:
		err = windowTooLarge("xz dictionary", "xz -dc")
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		err = windowTooLarge("zstd window", "zstd -dc --long=31")
	default:
		err = &refusal{fmt.Errorf("the file is damaged, or compressed with unusual options: %w", err), "copy it again, or unpack it first"}
	}
	return n, err
}
