package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: gallery WLMSIM DIR")
		os.Exit(2)
	}
	if err := write(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "gallery:", err)
		os.Exit(1)
	}
	fmt.Printf("open %s in a browser, or copy the directory to any web server\n",
		filepath.Join(os.Args[2], "index.html"))
}

// card is what the index page shows of one [lesson].
type card struct {
	Title, Text, Page string
	Picture           template.HTML
}

//go:embed index.html
var index string

// write runs all lessons with the program wlmsim, and writes the site into folder.
func write(wlmsim, folder string) error {
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return err
	}

	var cards []card
	var done []resultWithEvents
	for _, l := range lessons {
		h, page, err := do(wlmsim, l)
		if err != nil {
			return fmt.Errorf("%s: %w", l.command, err)
		}
		name := h.result.Name() + ".html"
		if err := os.WriteFile(filepath.Join(folder, name), l.head(page), 0o666); err != nil {
			return err
		}
		cards = append(cards, card{l.title, l.text, name, template.HTML(h.picture())})
		done = append(done, h)
	}

	var page bytes.Buffer
	if err := template.Must(template.New("index").Parse(index)).Execute(&page, cards); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(folder, "index.html"), page.Bytes(), 0o666); err != nil {
		return err
	}

	lightPicture := []byte(neighbours(done[0], done[1], light))
	if err := os.WriteFile(filepath.Join(folder, "light.svg"), lightPicture, 0o666); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "dark.svg"), []byte(neighbours(done[0], done[1], dark)), 0o666)
}

// head inserts the lesson's title and text into a page. The page's script shows them, together with a link to the
// index.
func (l lesson) head(page []byte) []byte {
	text, _ := json.Marshal(map[string]string{"title": l.title, "text": l.text}) // strings always encode
	script := fmt.Appendf(nil, `<script type="application/json" id="lesson">%s</script>%s<main`, text, "\n")
	return bytes.Replace(page, []byte("<main"), script, 1)
}

// resultWithEvents is a result and the events of its history. An exploration has no events.
type resultWithEvents struct {
	result *result.Result
	events []history.Event
}

// do runs a lesson and returns what happened and its page.
func do(wlmsim string, l lesson) (h resultWithEvents, page []byte, err error) {
	out, err := os.MkdirTemp("", "gallery")
	if err != nil {
		return h, nil, err
	}
	defer os.RemoveAll(out)

	// Some examples show a bug and exit with code 1, so runErr matters only if there is no page.
	output, runErr := exec.Command(wlmsim, append(strings.Fields(l.command), "--out", out)...).CombinedOutput()
	page, err = os.ReadFile(filepath.Join(out, "index.html"))
	if err != nil {
		return h, nil, fmt.Errorf("no page was written: %w\n%s", runErr, output)
	}

	paths, err := filepath.Glob(filepath.Join(out, "*", campaign.ResultFile))
	if err != nil || len(paths) != 1 {
		return h, nil, fmt.Errorf("want one result, got %d", len(paths))
	}
	text, err := os.ReadFile(paths[0])
	if err != nil {
		return h, nil, err
	}
	results, err := report.Read(bytes.NewReader(text))
	if err != nil {
		return h, nil, err
	}
	h.result = results[0]

	if h.result.Exploration != nil {
		return h, page, nil
	}
	text, err = os.ReadFile(filepath.Join(filepath.Dir(paths[0]), campaign.HistoryFile))
	if err != nil {
		return h, nil, err
	}
	_, h.events, err = history.Read(bytes.NewReader(text))
	return h, page, err
}
