package inputcopy

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Snapshot is a scenario file and its traces, as a command first read them.
type Snapshot struct {
	path string

	mu sync.Mutex
	contents
}

// contents is the part of a snapshot that a worker gets from its parent. It has byte slices instead of strings,
// because JSON would alter a string that is not valid UTF-8.
type contents struct {
	Text       []byte // nil until the scenario has been read
	TextDigest []byte // the [scenario.Digest] of Text, or nil until it is needed
	Traces     []trace
}

type trace struct{ Path, Digest []byte }

// New returns the snapshot of the scenario file at path. It is filled as [Snapshot.Open] reads the files.
func New(path string) *Snapshot { return &Snapshot{path: path} }

// Encode returns the snapshot in the form that [Decode] reads.
func (s *Snapshot) Encode() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	encoded, _ := json.Marshal(s.contents) // Byte slices always encode.
	return encoded
}

// Decode reads the encoded snapshot of the scenario file at path.
func Decode(path string, encoded io.Reader) (*Snapshot, error) {
	s := New(path)
	if err := json.NewDecoder(encoded).Decode(&s.contents); err != nil {
		return nil, fmt.Errorf("read the snapshot of %s: %w", path, err)
	}
	return s, nil
}

// Text returns the contents of the scenario file, which the caller must not modify.
func (s *Snapshot) Text() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.contents.Text
}

// Digest identifies the scenario file apart from its comments and layout. Files with the same contents in another
// directory have the same digest.
func (s *Snapshot) Digest() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.TextDigest == nil {
		s.TextDigest = scenario.Digest(s.contents.Text)
	}
	return fmt.Sprintf("%.6x", s.TextDigest)
}

// TracesDigest identifies the contents of the traces that f replays, and is "" if there are none. f must have been
// read from this snapshot, perhaps with a --set that names other traces.
func (s *Snapshot) TracesDigest(f *scenario.File) string {
	var digests []byte
	for _, l := range f.Load {
		if l.Trace != "" {
			digests = append(digests, s.digestOf(filepath.Join(filepath.Dir(s.path), filepath.FromSlash(l.Trace)))...)
		}
	}
	if digests == nil {
		return ""
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(digests))
}

// Open opens the scenario file or one of its traces. Once a trace has been read to its end, later reads of it are
// compared with that first read. If the trace has changed, Read fails at the end of the file, and so does Close.
func (s *Snapshot) Open(path string) (io.ReadCloser, error) {
	if text := s.Text(); path == s.path && text != nil {
		return io.NopCloser(bytes.NewReader(text)), nil
	}
	digest := s.digestOf(path)
	file, err := os.Open(path)
	switch {
	case err != nil && digest != nil:
		return nil, fmt.Errorf("%w (%w)", changedError(path), err)
	case err != nil:
		return nil, err
	case path == s.path:
		return &textReader{snapshot: s, file: file, text: []byte{}}, nil
	}
	return &traceReader{snapshot: s, file: file, hash: sha256.New(), want: digest}, nil
}

// digestOf returns the digest of a trace, or nil if it has not been read yet.
func (s *Snapshot) digestOf(path string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.Traces, func(t trace) bool { return string(t.Path) == path })
	if i < 0 {
		return nil
	}
	return s.Traces[i].Digest
}

func changedError(path string) error {
	return fmt.Errorf("the trace %s has changed since this command started: run the command again", path)
}

// textReader reads the scenario file for the first time, and stores the text in the snapshot on Close. It stores
// only what its caller has read, so the caller's limit on the file's size also bounds the snapshot.
type textReader struct {
	snapshot *Snapshot
	file     *os.File
	text     []byte
}

func (r *textReader) Read(p []byte) (int, error) {
	n, err := r.file.Read(p)
	r.text = append(r.text, p[:n]...)
	return n, err
}

func (r *textReader) Close() error {
	r.snapshot.mu.Lock()
	r.snapshot.contents.Text, r.snapshot.TextDigest = r.text, nil
	r.snapshot.mu.Unlock()
	return r.file.Close()
}

// traceReader reads a trace, and checks that it has not changed. It hashes the same bytes that its caller reads,
// because the file could change between a separate check and the read.
type traceReader struct {
	snapshot *Snapshot
	file     *os.File
	hash     hash.Hash
	want     []byte // nil until the trace has been read to its end once
}

func (r *traceReader) Read(p []byte) (int, error) {
	n, err := r.file.Read(p)
	r.hash.Write(p[:n])
	if err != io.EOF {
		return n, err
	}
	if r.want == nil {
		r.want = r.hash.Sum(nil)
		r.snapshot.mu.Lock()
		r.snapshot.Traces = append(r.snapshot.Traces, trace{[]byte(r.file.Name()), r.want})
		r.snapshot.mu.Unlock()
	}
	if !bytes.Equal(r.hash.Sum(nil), r.want) {
		return n, changedError(r.file.Name())
	}
	return n, io.EOF
}

// Close reads and checks the rest of a trace whose digest is known. The caller may have stopped early because a
// change made the trace invalid, and the user should then be told of the change.
func (r *traceReader) Close() (err error) {
	defer r.file.Close()
	if r.want != nil {
		_, err = io.Copy(io.Discard, r)
	}
	return err
}
