package main

import (
	"fmt"
	"os"
	"strings"
)

// point is the result at one rate of searches: the range of the real runs, and the simulated value.
type point struct {
	rate                   int
	least, most, simulated float64
}

// panel is a chart of one metric against the rate of searches.
type panel struct {
	title, unit string
	points      []point
}

// writePicture draws panels side by side: a bar for each range of real runs, a dot for what was simulated. The
// colours follow the reader's light or dark theme.
func writePicture(path string, panels []panel) error {
	const width, height, left, top, bottom = 360, 220, 46, 34, 30
	var out strings.Builder
	fmt.Fprintf(&out, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="-12 0 %d %d" `+
		`font-family="system-ui, sans-serif" font-size="12">
<style>text{fill:#333}.grid{stroke:#ddd}.real{stroke:#7aa6da;stroke-width:12}.model{fill:#c0392b}
@media (prefers-color-scheme: dark){text{fill:#ccc}.grid{stroke:#444}.real{stroke:#3f6ea5}.model{fill:#ff8a75}}</style>
`, width*len(panels)+12, height+22)

	for i, p := range panels {
		most := 0.0
		for _, at := range p.points {
			most = max(most, at.most, at.simulated)
		}
		y := func(v float64) float64 { return top + (height-top-bottom)*(1-v/(1.1*most)) }

		fmt.Fprintf(&out, "<g transform=\"translate(%d)\"><text x=\"%d\" y=\"18\" font-weight=\"600\">%s</text>\n",
			i*width, left, p.title)
		for _, share := range []float64{0, 0.5, 1} {
			v := share * most
			fmt.Fprintf(&out, "<line class=\"grid\" x1=\"%d\" x2=\"%d\" y1=\"%.0f\" y2=\"%.0f\"/>"+
				"<text x=\"%d\" y=\"%.0f\" text-anchor=\"end\">%.0f%s</text>\n",
				left, width-10, y(v), y(v), left-5, y(v)+4, v, p.unit)
		}

		for j, at := range p.points {
			x := float64(left) + 25 + float64(j)*float64(width-left-50)/float64(max(1, len(p.points)-1))
			fmt.Fprintf(&out,
				"<line class=\"real\" x1=\"%.0f\" x2=\"%.0f\" y1=\"%.1f\" y2=\"%.1f\"/>"+
					"<circle class=\"model\" cx=\"%.0f\" cy=\"%.1f\" r=\"4\"/>"+
					"<text x=\"%.0f\" y=\"%d\" text-anchor=\"middle\">%d/s</text>\n",
				x, x, y(at.least)+1, y(at.most)-1,
				x, y(at.simulated),
				x, height-10, at.rate)
		}
		out.WriteString("</g>\n")
	}

	fmt.Fprintf(&out,
		"<line class=\"real\" x1=\"%d\" x2=\"%d\" y1=\"%d\" y2=\"%d\"/>"+
			"<text x=\"%d\" y=\"%d\">real OpenSearch (min to max)</text>"+
			"<circle class=\"model\" cx=\"%d\" cy=\"%d\" r=\"4\"/>"+
			"<text x=\"%d\" y=\"%d\">simulated</text>\n</svg>\n",
		left, left+14, height+10, height+10,
		left+20, height+14,
		left+260, height+10,
		left+270, height+14)
	return os.WriteFile(path, []byte(out.String()), 0o666)
}
