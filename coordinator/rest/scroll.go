package rest

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/documents"
)

func itoa(n int) string { return strconv.Itoa(n) }

func joined(names []string) string { return strings.Join(names, ",") }

// violations collects the validation messages of a request, which [invalid] combines into one error.
type violations []string

func (f *violations) add(bad bool, format string, args ...any) {
	if bad && len(*f) < maxShown {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}

// invalid returns OpenSearch's error for a request that fails validation. It numbers the messages.
func invalid(messages ...string) error {
	var text strings.Builder
	text.WriteString("Validation Failed: ")
	for i, message := range messages {
		text.WriteString(itoa(i+1) + ": " + message + ";")
	}
	return cluster.Errorf(actionValidation, "%s", text.String())
}

// nextPageBody is the body of a request for the next page of a scroll.
type nextPageBody struct {
	ScrollID string    `json:"scroll_id"`
	Scroll   keepAlive `json:"scroll"`
}

// clearScrollBody is the body of DELETE /_search/scroll.
type clearScrollBody struct {
	ScrollID names `json:"scroll_id"`
}

// deletePITBody is the body of DELETE /_search/point_in_time.
type deletePITBody struct {
	PointID names `json:"pit_id"`
}

// scrollID returns the comma-separated scroll IDs from the query string or else the path. Callers use
// them only if the body has no scroll_id.
func (c *call) scrollID() string {
	return cmp.Or(c.query.Get("scroll_id"), c.vars.get("scroll_id"))
}

// keepAlive is how long a scroll or a point in time stays open without being used.
type keepAlive time.Duration

// UnmarshalJSON implements [json.Unmarshaler].
func (k *keepAlive) UnmarshalJSON(text []byte) error {
	d, err := parseTime(plain(text))
	*k = renewal(d)
	return err
}

// renewal converts the keep-alive that a client sent for an open scroll or point in time. It raises 0 and
// -1 to one nanosecond, because a zero keepAlive means that the client sent none. The tiny value does not
// make the scroll or point in time expire, since its current keep-alive is never shortened.
func renewal(d time.Duration) keepAlive { return keepAlive(max(d, time.Nanosecond)) }

// checkKeepAlive rejects a keep-alive of zero or less in a request that opens a scroll or point in time.
// OpenSearch would keep such a search context until its next periodic cleanup, but here it would expire
// at once.
func (c *call) checkKeepAlive(name string) error {
	if c.query.Has(name) && c.duration(name, 0) <= 0 {
		return errNotSimulated("["+name+"] of "+shorten(c.query.Get(name)), "use a time value greater than 0")
	}
	return nil
}

// nextPage returns the next page of a scroll.
func (c *call) nextPage() error {
	page := nextPageBody{ScrollID: c.scrollID()}
	if c.query.Has("scroll") {
		page.Scroll = renewal(c.duration("scroll", 0))
	}
	if _, err := c.decodeOptional(&page); err != nil {
		return err
	}
	if page.ScrollID == "" {
		return invalid("scrollId is missing")
	}
	c.isSearch = true
	s, err := c.newSearch(newSearchBody(), c.searchHeader())
	if err != nil {
		return err
	}
	s.request.ScrollID, s.request.Scroll = page.ScrollID, time.Duration(page.Scroll)
	s.TrackTotalHits = math.MaxInt64
	answer, err := c.run(s)
	if err != nil {
		return err
	}
	if page.Scroll == 0 {
		c.endScroll(answer)
	}
	return c.reply(answer)
}

// endScroll handles a scroll request without a keep-alive, which asks for a final page. As in
// OpenSearch, the response has no scroll ID, and the scroll is freed immediately only if it covers a
// single shard.
func (c *call) endScroll(page *searchAnswer) {
	if page.Shards.Total == 1 {
		c.freeScroll(page.ScrollID)
	}
	page.ScrollID = ""
}

// detachedContext returns the context in which a request opens a point in time, or closes one or a scroll. As in
// OpenSearch, such a request takes effect even if its client disconnects.
func (c *call) detachedContext() context.Context { return context.WithoutCancel(c.r.Context()) }

// freeScroll closes a scroll.
func (c *call) freeScroll(id string) {
	// Ignore the error: a scroll that cannot be cleared expires when its keep-alive runs out.
	_, _ = c.config.Contexts.ClearScrolls(c.detachedContext(), []string{id})
	c.closeReaders([]string{id}, true)
}

// clearScroll handles DELETE /_search/scroll, which closes scrolls. It is never throttled.
func (c *call) clearScroll() error {
	body := clearScrollBody{ScrollID: list(c.scrollID())}
	if _, err := c.decodeOptional(&body); err != nil {
		return err
	}
	ids := body.ScrollID
	switch {
	case len(ids) == 0 || slices.Contains(ids, ""):
		return invalid("no scroll ids specified")
	case slices.Contains(ids, "_all"):
		if err := c.guard.requireAdmin(c.r, "clear all scrolls"); err != nil {
			return err
		}
		ids = nil
	}
	if err := c.ready(); err != nil {
		return err
	}
	freed, err := c.config.Contexts.ClearScrolls(c.detachedContext(), ids)
	if err != nil {
		return err
	}
	c.closeReaders(ids, true)
	if freed == 0 && ids != nil {
		c.status = http.StatusNotFound
	}
	return c.reply(clearedAnswer{true, freed})
}

type clearedAnswer struct {
	Succeeded bool `json:"succeeded"`
	Freed     int  `json:"num_freed"`
}

// openPoint handles the request that opens a point in time. That request is never throttled, but the
// searches that use the point in time can be.
func (c *call) openPoint() error {
	if !c.query.Has("keep_alive") {
		return invalid("keep alive not specified")
	}
	if err := c.checkKeepAlive("keep_alive"); err != nil {
		return err
	}
	if err := c.ready(); err != nil {
		return err
	}

	h := c.searchHeader()
	options, err := h.options()
	if err != nil {
		return err
	}
	p, err := c.config.Contexts.OpenPoint(c.detachedContext(), coordinator.PointRequest{
		Index:         c.vars.get("index"),
		Options:       options,
		KeepAlive:     c.duration("keep_alive", 0),
		Preference:    h.Preference,
		Routing:       h.Routing,
		AllowPartial:  c.flag("allow_partial_pit_creation", true),
		WantDocuments: c.config.Documents != nil,
	})
	if err != nil {
		return err
	}

	if err := c.openReader(p, options); err != nil {
		// The document snapshot could not be saved, so close the point in time again. If closing fails
		// too, the point in time expires when its keep-alive runs out.
		_, _ = c.config.Contexts.FreePoints(c.detachedContext(), []string{p.ID})
		return err
	}

	// Setting mayHaveWritten stops the circuit breaker from replacing this response with a 429 when
	// memory is short. The point in time is already open, and the client needs the ID in the response to
	// close it.
	c.mayHaveWritten = true
	return c.reply(pointAnswer{p.ID, c.shardsAnswer(p.Shards), p.Created.UnixMilli()})
}

// openReader saves a snapshot of the stored documents that a new point in time covers, if there are any.
func (c *call) openReader(p *coordinator.Point, options cluster.IndexOptions) error {
	reader := c.readerOf(&coordinator.Request{Index: c.vars.get("index"), Options: options})
	if err := importDocuments(&reader, p.Documents); err != nil || reader.Views == nil {
		return err
	}
	id, _ := readerID(p.ID)
	return c.config.Documents.TryOpen(id, reader, c.duration("keep_alive", 0))
}

// checkReader returns a "no search context" error if the document store has dropped the snapshot of a
// scroll or point in time that is still open on a data node. Without this check, the client would
// silently get the data nodes' generated (synthetic) hits in place of its own documents.
func (c *call) checkReader(r *coordinator.Request, reader documents.Reader) error {
	if c.config.Documents == nil || r.ScrollID+r.PointID == "" || reader.Views != nil || reader.Result != nil {
		return nil
	}
	contexts, err := wire.ParseContexts(cmp.Or(r.ScrollID, r.PointID))
	if err != nil {
		return nil // Validating the ID is up to the Searcher, which has accepted it.
	}
	state := c.stateForEstimates()
	for _, shard := range contexts.Shards {
		// There is no snapshot, which is an error only if there once was one. An index that a client
		// created (x.Mapping is set) has always used the document store, so its snapshot was lost. Any
		// other index may have had no stored documents, and thus no snapshot, when the scroll or point in
		// time was opened.
		if x := state.Index(shard.Index); x != nil && x.Mapping != "" {
			id := shorten(string(contexts.ID))
			return allShardsFailed(x, cluster.Errorf(wire.ContextMissing, "No search context found for id [%s]", id))
		}
	}
	return nil
}

type pointAnswer struct {
	ID      string                   `json:"pit_id"`
	Shards  coordinator.ShardSummary `json:"_shards"`
	Created int64                    `json:"creation_time"`
}

// freePoints closes the points in time whose IDs the request body lists.
func (c *call) freePoints() error {
	var body deletePITBody
	if _, err := c.decodeOptional(&body); err != nil {
		return err
	}
	if len(body.PointID) == 0 || slices.Contains(body.PointID, "") {
		return invalid("no pit ids specified")
	}
	if joined(body.PointID) == "_all" {
		if err := c.guard.requireAdmin(c.r, "delete all points in time"); err != nil {
			return err
		}
		return c.freeEveryPoint()
	}
	return c.free(body.PointID)
}

// freeEveryPoint closes all points in time of the cluster.
func (c *call) freeEveryPoint() error { return c.free(nil) }

func (c *call) free(ids []string) error {
	if err := c.ready(); err != nil {
		return err
	}
	freed, err := c.config.Contexts.FreePoints(c.detachedContext(), ids)
	if err != nil {
		return err
	}
	c.closeReaders(ids, false)
	return c.reply(map[string]any{"pits": freed})
}

// listPoints lists all points in time of the cluster.
func (c *call) listPoints() error {
	if err := c.ready(); err != nil {
		return err
	}
	points, err := c.config.Contexts.Points(c.r.Context())
	if err != nil {
		return err
	}
	list := []listedPoint{}
	for _, p := range points {
		list = append(list, listedPoint{p.ID, p.Created.UnixMilli(), p.KeepAlive.Milliseconds()})
	}
	return c.reply(map[string]any{"pits": list})
}

type listedPoint struct {
	ID        string `json:"pit_id"`
	Created   int64  `json:"creation_time"`
	KeepAlive int64  `json:"keep_alive"`
}
