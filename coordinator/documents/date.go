package documents

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// dateParser parses the dates of documents and queries.
type dateParser struct {
	// formats lists the accepted date formats, separated by ||. If it is empty, ISO 8601 and epoch
	// milliseconds are accepted.
	formats string
	zone    *time.Location
	// roundUp fills in the missing parts of the time of day with their maximum instead of zero, so that
	// 2011-09-23 means 23:59:59.999 on that day. The range bounds lte and gt need this.
	roundUp bool
}

var (
	isoFormat = regexp.MustCompile(
		`^(strict_)?date(_optional_time(_nanos)?|_time(_no_millis)?|_hour_minute_second(_millis)?)?$`)
	javaFormat = regexp.MustCompile(`^(yyyy|uuuu|dd|HH|mm|ss|\.SSS|XXX|'T'|MM(dd|[-/. ]|$)|[-/.: ])*$`)
	// isoDate captures the date with its time, the fraction of a second, and the zone.
	isoDate = regexp.MustCompile(
		`^(\d{4}(?:-\d\d(?:-\d\d(?:T\d\d(?::\d\d(?::\d\d)?)?)?)?)?)([.,]\d{1,9})?(Z|[+-]\d\d(?::?\d\d)?)?$`)
	dateStep = regexp.MustCompile(`^([-+]\d{0,9}|/)([yMwdhHms])`)
	goLayout = strings.NewReplacer(
		"yyyy", "2006", "uuuu", "2006", "MM", "01", "dd", "02",
		"HH", "15", "mm", "04", "ss", "05", "SSS", "000",
		"XXX", "Z07:00", "'T'", "T",
	)
	epochUnits = map[string]float64{"epoch_millis": 1, "epoch_second": 1000}
)

func knownFormats(formats string) bool {
	return !slices.ContainsFunc(strings.Split(formats, "||"), func(f string) bool {
		return epochUnits[f] == 0 && !isoFormat.MatchString(f) && !javaFormat.MatchString(f)
	})
}

func isDate(formats, text string) bool {
	_, err := dateParser{formats: formats, zone: time.UTC}.parse(text)
	return err == nil
}

func errDate(format string, args ...any) error {
	return cluster.Errorf("parse_exception", format, args...)
}

func (d dateParser) parse(text string) (time.Time, error) {
	formats := cmp.Or(d.formats, "strict_date_optional_time||epoch_millis")
	for format := range strings.SplitSeq(formats, "||") {
		if t, ok := d.parseAs(format, text); ok {
			return t.In(d.zone), nil
		}
	}
	return time.Time{}, errDate("failed to parse date field [%s] with format [%s]", text, formats)
}

func (d dateParser) parseAs(format, text string) (time.Time, bool) {
	if unit := epochUnits[format]; unit > 0 {
		n, err := strconv.ParseFloat(text, 64)
		n *= unit
		if d.roundUp && !strings.Contains(text, ".") {
			n += unit - 1
		}
		return time.UnixMilli(int64(n)), err == nil && strings.Trim(text, "-.0123456789") == ""
	}
	layout := goLayout.Replace(format)
	if parts := isoDate.FindStringSubmatch(text); parts != nil && isoFormat.MatchString(format) {
		layout = "2006-01-02T15:04:05"[:len(parts[1])] + ".000000000"[:len(parts[2])] + zoneLayouts[len(parts[3])]
	}
	t, err := time.ParseInLocation(layout, text, d.zone)
	if d.roundUp { // As in OpenSearch, only the time is rounded up: a missing month or day is still 1.
		unit := "dhms."[len(timeParts.FindAllString(layout, 4))]
		t = shift(t, unit, 1).Add(-time.Millisecond)
	}
	return t, err == nil && text != format
}

var (
	// zoneLayouts has the Go time layout for each way to write a zone offset: Z, +01, +0100 and +01:00.
	// The index is the length of the offset's text.
	zoneLayouts = []string{1: "Z07", 3: "Z07", 5: "Z0700", 6: "Z07:00"}
	timeParts   = regexp.MustCompile(`15|04|05|\.00`)
)

// parseDateMath parses a date in a query, which may use date math, such as now-1d/d or 2011-09-23||+1M.
func (d dateParser) parseDateMath(text string, now time.Time) (t time.Time, err error) {
	steps, relative := strings.CutPrefix(text, "now")
	t = now.In(d.zone)
	if !relative {
		text, steps, relative = strings.Cut(text, "||")
		t, err = dateParser{d.formats, d.zone, d.roundUp && !relative}.parse(text)
	}
	for steps != "" && err == nil {
		step := dateStep.FindStringSubmatch(steps)
		if step == nil {
			return t, errDate("operator or unit not supported for date math [%s]", steps)
		}
		steps = steps[len(step[0]):]
		switch unit := step[2][0]; step[1] {
		case "/":
			t = truncate(t, unit)
			if d.roundUp {
				t = shift(t, unit, 1).Add(-time.Millisecond)
			}
		case "+", "-":
			steps = step[1] + "1" + step[2] + steps
		default:
			n, _ := strconv.Atoi(step[1]) // Atoi cannot fail: dateStep allows at most nine digits.
			t = shift(t, unit, n)
		}
	}
	return t, err
}

// shift adds n units to t. unit is a date math letter, such as 'd' for days, or '.' for milliseconds.
func shift(t time.Time, unit byte, n int) time.Time {
	switch unit {
	case 'y':
		return shift(t, 'M', 12*n)
	case 'M':
		later := t.AddDate(0, n, 0)
		// If the day has changed, the target month was too short, and AddDate overflowed into the next
		// one. Go back to the last day of the target month.
		if later.Day() != t.Day() {
			return later.AddDate(0, 0, -later.Day())
		}
		return later
	case 'w':
		return t.AddDate(0, 0, 7*n)
	case 'd':
		return t.AddDate(0, 0, n)
	}
	lengths := map[byte]time.Duration{
		'h': time.Hour, 'H': time.Hour, 'm': time.Minute, 's': time.Second, '.': time.Millisecond,
	}
	return t.Add(time.Duration(n) * lengths[unit])
}

func truncate(t time.Time, unit byte) time.Time {
	if unit == 'w' {
		t = t.AddDate(0, 0, -(int(t.Weekday())+6)%7)
	}
	kept := map[byte]int{'y': 1, 'M': 2, 'w': 3, 'd': 3, 'h': 4, 'H': 4, 'm': 5, 's': 6}[unit]
	p := []int{0, 1, 1, 0, 0, 0}
	copy(p[:kept], []int{t.Year(), int(t.Month()), t.Day(), t.Hour(), t.Minute(), t.Second()})
	return time.Date(p[0], time.Month(p[1]), p[2], p[3], p[4], p[5], 0, t.Location())
}

// zoneOf returns a time zone such as +01:00 or Europe/Berlin; "" is UTC.
func zoneOf(name string) (*time.Location, error) {
	if len(name) < len(zoneLayouts) {
		if t, err := time.ParseInLocation(zoneLayouts[len(name)], name, time.UTC); err == nil {
			return t.Location(), nil
		}
	}
	return time.LoadLocation(name)
}
