package report

import (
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

// resultFormat is the format number of results. Releases e61ace6 (format 1) and 8e3dde3
// (format 2) wrote none. Raise it when the meaning of a field changes.
const resultFormat = 2

// document is what `--format json` writes.
type document struct {
	Format      int          `json:"format"`
	Results     []*record    `json:"results"`
	Differences []difference `json:"differences,omitempty"`
}

// JSON writes one document with a format number, an array "results" and, if a file ran under
// several profiles, an array "differences".
func JSON(w io.Writer, results []*result.Result) error {
	d := document{Format: resultFormat, Results: []*record{}, Differences: differences(results)}
	for _, r := range results {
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
	d, err := readDocument(r)
	if err != nil {
		return nil, err
	}
	results := make([]*result.Result, len(d.Results))
	for i, rec := range d.Results {
		rec = cmp.Or(rec, &record{})
		if d.Format < resultFormat && rec.isFormat1() {
			err = rec.migrate()
		}
		results[i] = rec.toResult()
		if err = cmp.Or(err, sound(results[i])); err != nil {
			return nil, fmt.Errorf("results[%d]: %w", i, err)
		}
	}
	return results, nil
}

func readDocument(r io.Reader) (d document, err error) {
	// PowerShell redirects output as UTF-16, or with a byte order mark.
	decoder := json.NewDecoder(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(&d) // continues after a field that does not fit
	switch {
	case d.Format > resultFormat:
		return d, fmt.Errorf("the results have format %d, but this wlmsim reads formats up to %d: use a newer wlmsim", d.Format, resultFormat)
	case err != nil:
		return d, err
	case d.Results == nil:
		return d, errors.New(`there is no array "results"`)
	}
	return d, nil
}

// sound returns an error if a result lacks what tells it from others.
func sound(r *result.Result) error {
	if r.File == "" || r.Repeat == "" {
		return errors.New("file or repeat is missing")
	}
	switch r.Verdict {
	case check.Passed, check.Failed, check.Inconclusive:
		return nil
	}
	return fmt.Errorf("verdict %q: want passed, failed or inconclusive", r.Verdict)
}
