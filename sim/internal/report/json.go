package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// resultFormat is the version of the JSON format for results. Raise it when the meaning of a field
// changes. Files in format 1, and the earliest files in format 2, contain no version number.
const resultFormat = 2

// Document is the content of a JSON file of results.
type Document struct {
	Results   []*result.Result
	Shards    []Shard  // Shards says which parts of a run split with --shard the results come from.
	Unchecked bool     // Unchecked is set if a merge could not verify that no shard is missing.
	Problems  []string // Problems lists what is wrong with the campaign, such as a missing shard.
	NotRun    []string // NotRun names the runs that a command without shards ended too early to start.
	// NotRunRepeat has the replay commands of the runs in NotRun, by name. Earlier releases wrote none.
	NotRunRepeat map[string][]string
}

// document is what `--format json` writes.
type document struct {
	Format       int                 `json:"format"`
	Shards       []Shard             `json:"shards,omitempty"`
	Unchecked    bool                `json:"completeness_not_checked,omitempty"`
	Problems     []string            `json:"problems,omitempty"`
	NotRun       []string            `json:"not_run,omitempty"`
	NotRunRepeat map[string][]string `json:"not_run_repeat,omitempty"`
	Results      []*record           `json:"results"`
	Differences  []difference        `json:"differences,omitempty"`
}

// JSON writes results as one JSON document, with a format number and an array "results". If a file
// gave different results under several profiles or --set values, an array "differences" follows.
func JSON(w io.Writer, results []*result.Result) error {
	return Document{Results: results}.WriteJSON(w)
}

// WriteJSON writes the same JSON as the function [JSON], and adds which shards (see --shard) the
// results come from.
func (doc Document) WriteJSON(w io.Writer) error {
	d := document{
		Format: resultFormat, Shards: doc.Shards, Unchecked: doc.Unchecked, Problems: doc.Problems, NotRun: doc.NotRun,
		NotRunRepeat: doc.NotRunRepeat, Results: []*record{}, Differences: differences(doc.Results),
	}
	for _, r := range doc.Results {
		d.Results = append(d.Results, recordOf(r))
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(d)
}

// writeLines writes each result as a line of JSON.
func writeLines(w io.Writer, results []*result.Result) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	for _, r := range results {
		line := recordOf(r)
		line.Format = resultFormat
		if err := e.Encode(line); err != nil {
			return err
		}
	}
	return nil
}

// Read reads the document that [JSON] writes, or that any earlier release wrote.
func Read(r io.Reader) ([]*result.Result, error) {
	doc, err := ReadDocument(r)
	return doc.Results, err
}

// storedDocument is a [document] of any release.
type storedDocument struct {
	document
	Results []*storedRecord `json:"results"`
}

// ReadDocument is like [Read], but also returns which shards (see --shard) the results come from.
func ReadDocument(r io.Reader) (Document, error) {
	d, err := decodeDocument(r)
	if err != nil {
		return Document{}, err
	}
	for i, shard := range d.Shards {
		if err := shard.validate(); err != nil {
			return Document{}, fmt.Errorf("shards[%d]: %w", i, err)
		}
	}
	results := make([]*result.Result, len(d.Results))
	for i, rec := range d.Results {
		rec = cmp.Or(rec, &storedRecord{})
		if d.Format < resultFormat && rec.isFormat1() {
			if err := rec.migrate(); err != nil {
				return Document{}, fmt.Errorf("results[%d]: %w", i, err)
			}
		}
		recoverValues(&rec.Result)
		// Reports print the profile without escaping it, because a run accepts only the names of known profiles.
		rec.Profile = clean(rec.Profile)
		results[i] = rec.toResult()
		if err := validateResult(results[i]); err != nil {
			return Document{}, fmt.Errorf("results[%d]: %w", i, err)
		}
	}
	return Document{
		Results: results, Shards: d.Shards, Unchecked: d.Unchecked, Problems: d.Problems, NotRun: d.NotRun,
		NotRunRepeat: d.NotRunRepeat,
	}, nil
}

func decodeDocument(r io.Reader) (d storedDocument, err error) {
	// PowerShell redirects output as UTF-16, or with a byte order mark.
	r = transform.NewReader(r, unicode.BOMOverride(transform.Nop))
	decoder := json.NewDecoder(r)
	decoder.DisallowUnknownFields()

	// Decode continues after an unknown or mistyped field. So d.Format is set even after such an
	// error, and a newer format can be reported as such.
	err = decoder.Decode(&d)
	switch {
	case d.Format > resultFormat:
		return d, fmt.Errorf("the results have format %d, but this wlmsim reads formats up to %d: use a newer wlmsim",
			d.Format, resultFormat)
	// A top-level "file" field means that the input is a single result and not a document. Package
	// json has no error type for an unknown field, so the message is compared.
	case err != nil && d.Results == nil && err.Error() == `json: unknown field "file"`:
		return d, errors.New("this looks like the output of --format jsonl, which cannot be read back")
	case err != nil:
		return d, err
	case d.Results == nil:
		return d, errors.New(`missing "results" array`)
	}

	rest, err := io.ReadAll(io.MultiReader(decoder.Buffered(), r))
	if err != nil {
		return d, err
	}
	// Trailing text without a brace is tolerated, because it may be a summary that was redirected from
	// standard error into the same file.
	if bytes.ContainsRune(rest, '{') {
		return d, errors.New("there is more than one JSON document: keep each in its own file")
	}
	return d, nil
}

// validateResult returns an error if a decoded result lacks its file name, its replay command or a valid
// verdict.
func validateResult(r *result.Result) error {
	if r.File == "" || r.Repeat == "" {
		return errors.New("file or repeat is missing")
	}
	switch r.Verdict {
	case check.Passed, check.Failed, check.Inconclusive:
		return nil
	}
	return fmt.Errorf("verdict %q: want passed, failed or inconclusive", r.Verdict)
}
