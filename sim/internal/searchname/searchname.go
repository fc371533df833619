package searchname

import (
	"regexp"
	"strconv"
	"strings"
)

// A Mark is the character that begins a part of a name.
type Mark string

// These marks separate the parts of a search's name, as in "web-17.2#3/1@far". The package comment has the grammar.
const (
	NumberMark Mark = "-" // before the number of a load's request
	retryMark  Mark = "." // before the number of an attempt
	ItemMark   Mark = "#" // before the number of an item or a repetition
	NestedMark Mark = "/" // before the number of a nested search
	RemoteMark Mark = "@" // before the alias of a remote cluster
)

// Attempt returns the name of one attempt of a load's request. Attempts count from 1. For request 17 of load "web",
// the first attempt is "web-17" and the second is "web-17.2".
func Attempt(load string, number uint64, attempt int) string {
	name := load + string(NumberMark) + strconv.FormatUint(number, 10)
	if attempt > 1 {
		name += string(retryMark) + strconv.Itoa(attempt)
	}
	return name
}

// Item returns the name of an item, counted from 0, of a multi-search. Item 0 of "a" is "a#1".
func Item(request string, item int) string { return request + string(ItemMark) + strconv.Itoa(item+1) }

// Repetition returns the name of the nth search in flight with the same name, such as "a#2".
func Repetition(name string, n int) string { return name + string(ItemMark) + strconv.Itoa(n) }

// Remote returns the name of the part of a search that runs on the cluster with the given alias.
func Remote(name, alias string) string { return name + string(RemoteMark) + alias }

// Before returns what precedes the first of the marks in a name, or the whole name if it has none of them.
func Before(name string, marks ...Mark) string {
	for _, mark := range marks {
		name, _, _ = strings.Cut(name, string(mark))
	}
	return name
}

// Request returns the name of the client's request to which a search belongs.
func Request(name string) string { return Before(name, ItemMark, NestedMark, RemoteMark) }

// Outermost returns the search that has started a nested or remote search, directly or not. For any other
// search, it returns the argument.
func Outermost(name string) string { return Before(name, NestedMark, RemoteMark) }

// Parent returns the search that has directly started a nested or remote search. For any other search, it returns "".
func Parent(name string) string {
	return name[:max(0, strings.LastIndexAny(name, string(NestedMark+RemoteMark)))]
}

// IsNested reports whether a search is a nested search of its [Parent]. That is true of "a@eu/1", but not of "a/1@eu".
func IsNested(name string) bool {
	parent := Parent(name)
	return parent != "" && strings.HasPrefix(name[len(parent):], string(NestedMark))
}

// CutRemote cuts a name around its first [RemoteMark], and reports whether the search runs on a remote cluster.
// For a nested search on that cluster, the text after the mark has more than the alias: "a@eu/1" gives "a" and "eu/1".
func CutRemote(name string) (sender, after string, remote bool) {
	return strings.Cut(name, string(RemoteMark))
}

// IsRemote reports whether a search runs on a remote cluster.
func IsRemote(name string) bool { return strings.Contains(name, string(RemoteMark)) }

// WasSentTo reports whether a search runs on a remote cluster whose alias is, or begins with, the given one.
func WasSentTo(name, alias string) bool { return strings.Contains(name, string(RemoteMark)+alias) }

// CutNumber removes a mark, and any digits after it, from the end of a name. With [ItemMark], "a#2" gives "a". If
// the name does not end in that way, CutNumber returns the whole name and false.
func CutNumber(name string, mark Mark) (stem string, ok bool) {
	stem, ok = strings.CutSuffix(strings.TrimRight(name, "0123456789"), string(mark))
	if !ok {
		return name, false
	}
	return stem, true
}

// attemptSuffix matches what follows the load's name in the name of an attempt, such as "-17.2#3" in "web-17.2#3".
// It has the number of the request, and optionally those of the attempt and of an item of a multi-search.
var attemptSuffix = regexp.MustCompile(`-\d+(\.\d+)?(#\d+)?$`)

// Load returns the name of the load that sent an attempt, or an item of an attempt. For example, "web-17.2#3" gives
// "web". It returns false for a name of any other form, including that of a nested or remote search.
func Load(name string) (load string, ok bool) {
	suffix := attemptSuffix.FindStringIndex(name)
	if suffix == nil {
		return "", false
	}
	return name[:suffix[0]], true
}

// CutLoad returns what precedes the last [NumberMark] of a name, and whether the rest names a retry. It returns false
// if the name has no such mark. Unlike [Load], it accepts any text after the mark: both "web-17@far" and "web-slow"
// give "web".
func CutLoad(name string) (load string, retry, ok bool) {
	end := strings.LastIndex(name, string(NumberMark))
	if end < 0 {
		return "", false, false
	}
	return name[:end], strings.Contains(name[end:], string(retryMark)), true
}
