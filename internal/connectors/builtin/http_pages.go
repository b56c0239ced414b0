package builtin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/connectors/expr"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

const (
	maxPages  = 10_000  // the largest value of max_pages
	maxCursor = 8 << 10 // bytes of a cursor or a link

	// A retry of the call starts at the first page, and could reach the server's rate limit again. So
	// the call itself waits for a later page.
	maxPageWaits = 5
	maxPageWait  = time.Minute
)

// pagination is the arguments of request that fetch several pages.
type pagination struct {
	Paginate, Items, Cursor string
	CursorParam             string `json:"cursor_param"`
	CursorIn                string `json:"cursor_in"`
	MaxPages                int    `json:"max_pages"`
}

func (p pagination) validate() error {
	switch {
	case p.Paginate == "none" && p.Items+p.Cursor+p.CursorParam != "":
		return invalidf("items, cursor and cursor_param need the argument paginate")
	case p.Paginate != "none" && p.Paginate != "link" && p.Paginate != "cursor":
		return invalidf("paginate must be none, link or cursor, not %.40q", p.Paginate)
	case p.Paginate == "cursor" && p.Cursor == "":
		return invalidf("pagination by cursor needs the argument cursor, an expression such as page.body.?next_cursor")
	case p.CursorIn != "query" && p.CursorIn != "body":
		return invalidf("cursor_in must be query or body, not %.40q", p.CursorIn)
	case p.Paginate == "cursor" && p.CursorIn == "body" && p.CursorParam == "":
		return invalidf("a cursor in the body needs the argument cursor_param, the name of its field")
	case p.MaxPages < 1 || p.MaxPages > maxPages:
		return invalidf("max_pages must be between 1 and %d, not %d", maxPages, p.MaxPages)
	}
	return nil
}

// pager fetches the pages of one call.
type pager struct {
	*service
	call    *call
	args    httpArguments
	program tree.Program // evaluates items and cursor

	number int                        // of the current page, from 1
	items  []byte                     // of all pages so far, as JSON with commas between them
	seen   map[[sha256.Size]byte]bool // each page's cursor and items
}

// fetchPages returns the last response, with the items of all pages as its body.
func (h *service) fetchPages(ctx context.Context, c *call, args httpArguments, request *httpRequest) (any, error) {
	p := &pager{service: h, call: c, args: args, seen: map[[sha256.Size]byte]bool{}}
	if err := p.compile(); err != nil {
		return nil, err
	}
	for p.number = 1; ; p.number++ {
		page, next, err := p.page(ctx, request)
		switch {
		case err != nil:
			return nil, withPrefix(fmt.Sprintf("page %d", p.number), masked(err, h.hide))
		case next == nil:
			return httpResponse{Status: page.Status, Headers: page.Headers, Body: json.RawMessage("[" + string(p.items) + "]"), Pages: p.number}, nil
		case p.number == args.MaxPages:
			return nil, tooLargef("the response has too many pages (limit %d); raise max_pages, or request larger pages or fewer items", args.MaxPages)
		}
		request = next
	}
}

// compile checks the expressions before the first request is sent.
func (p *pager) compile() error {
	p.program = tree.Program{Key: tree.KeyWith, Expressions: []tree.Expression{{Field: "items", Text: cmp.Or(p.args.Items, "page.body")}}, ExactDivision: true}
	if p.args.Paginate == "cursor" {
		p.program.Expressions = append(p.program.Expressions, tree.Expression{Field: "cursor", Text: p.args.Cursor})
	}
	if invalid := p.expressions.Compile(&p.program); invalid != nil {
		return invalidf("%s", invalid.Message())
	}
	return nil
}

// page fetches one page and stores its items. It returns the request for the next page, or nil.
func (p *pager) page(ctx context.Context, request *httpRequest) (httpResponse, *httpRequest, error) {
	page, sent, err := p.fetch(ctx, request)
	if err != nil || page.Status >= http.StatusBadRequest || page.Status == http.StatusNoContent {
		return page, nil, err
	}
	items, cursor, err := p.evaluate(ctx, page)
	if err == nil {
		err = p.add(items)
	}
	if p.args.Paginate == "link" {
		cursor, _ = json.Marshal(nextLink(page.header)) // a string always has a JSON form
	}
	if err != nil || string(cursor) == "null" || string(cursor) == `""` || string(cursor) == "false" {
		return page, nil, err
	}
	// A scroll cursor stays the same, so only a page that also has the same items is a loop.
	digest := sha256.Sum256(fmt.Appendf(nil, "%s %s", cursor, items))
	if p.seen[digest] {
		return page, nil, &failure{kind: "InvalidResponse", message: "the cursor or link repeats that of an earlier page with the same items, so the pages would never end"}
	}
	p.seen[digest] = true
	next, err := p.next(sent, cursor)
	return page, next, err
}

// fetch returns a page, and the request that got it after any redirects.
func (p *pager) fetch(ctx context.Context, request *httpRequest) (httpResponse, *httpRequest, error) {
	for waits := 0; ; waits++ {
		sent := &httpRequest{request.method, request.url, request.header.Clone(), request.body}
		// With the first page's key, a server could repeat the first response.
		if key := sent.header.Get(idempotencyKey); key != "" && p.number > 1 && !p.isReserved(idempotencyKey) {
			sent.header.Set(idempotencyKey, fmt.Sprintf("%s-%d", key, p.number))
		}
		page, err := p.exchange(ctx, sent, p.args)
		wait := retryAfter(page.header)
		if err == nil || !isRateLimit(page.Status, page.header) || p.number == 1 || waits == maxPageWaits || wait > maxPageWait {
			return page, sent, err
		}
		if err := p.call.generator.sleep(cmp.Or(wait, time.Second<<waits)); err != nil {
			return page, sent, err
		}
	}
}

func (p *pager) evaluate(ctx context.Context, page httpResponse) (items, cursor json.RawMessage, err error) {
	variable, err := encode(map[string]any{"status": page.Status, "headers": page.Headers, "body": page.Body, "number": p.number})
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, evaluationTimeout)
	defer cancel()
	// Only the end of the process stops one slow operation. The evaluator's time limit has that effect too.
	defer time.AfterFunc(messages.EvaluatorTimeLimit, func() { panic("the expression in items or cursor takes too long") }).Stop()
	text, failed := p.expressions.Evaluate(ctx, &p.program, map[string]json.RawMessage{expr.VarPage: variable}, "")
	if failed != nil {
		message := failed.Message()
		if failed.Field == "cursor" {
			message += "; if the last page lacks a field, read it with .? as in page.body.?next"
		}
		return nil, nil, &failure{kind: messages.FailureExpression, message: message}
	}
	var values struct{ Items, Cursor json.RawMessage }
	err = json.Unmarshal(text, &values)
	return values.Items, values.Cursor, err
}

func (p *pager) add(items json.RawMessage) error {
	switch {
	case string(items) == "null" || string(items) == "[]":
		return nil
	case items[0] != '[':
		return invalidf("the items are not a list; set the argument items to an expression that selects the list, such as page.body.data")
	case len(p.items)+len(items) > maxContent:
		return tooLargef("the items of all pages are too large (limit %d bytes); select fewer fields with the argument items", maxContent)
	case len(p.items) > 0:
		p.items = append(p.items, ',')
	}
	p.items = append(p.items, items[1:len(items)-1]...)
	return nil
}

// next returns the request for the page that a cursor or a link refers to.
func (p *pager) next(sent *httpRequest, cursor json.RawMessage) (*httpRequest, error) {
	text, isString := plainText(cursor)
	if len(cursor) > maxCursor {
		return nil, tooLargef("the cursor or link is too long (limit %d bytes)", maxCursor)
	}
	first, err := p.newRequest(p.call.id, p.args)
	switch {
	case err != nil:
		return nil, err
	case p.args.Paginate == "link" || p.args.CursorParam == "" && isString:
		if sent.method != first.method { // a redirect led to the result of a write
			first.method, first.body = sent.method, sent.body
		}
		first.url, err = p.base.link(sent.url, text)
		return first, err
	case p.args.CursorParam == "":
		return nil, invalidf("the cursor is not a URL; set cursor_param to the name of the parameter that takes it")
	case p.args.CursorIn == "body":
		args := p.args
		if args.Body, err = withField(args.Body, strings.Split(args.CursorParam, "."), cursor); err != nil {
			return nil, err
		}
		return p.newRequest(p.call.id, args)
	case p.base.Query().Has(p.args.CursorParam):
		return nil, forbiddenf("the connection's URL sets the parameter %.100q, so it cannot take the cursor", p.args.CursorParam)
	}
	query := first.url.Query()
	query.Set(p.args.CursorParam, text)
	first.url.RawQuery = query.Encode()
	return first, nil
}

// withField returns a JSON object with a value at a path. It creates missing objects.
func withField(object json.RawMessage, path []string, value json.RawMessage) (_ json.RawMessage, err error) {
	if len(path) == 0 {
		return value, nil
	}
	fields := map[string]json.RawMessage{}
	if object != nil && string(object) != "null" && json.Unmarshal(object, &fields) != nil {
		return nil, invalidf("cannot put the cursor into the body: the value that should contain %.100q is not an object", path[0])
	}
	if fields[path[0]], err = withField(fields[path[0]], path[1:], value); err != nil {
		return nil, err
	}
	return encode(fields)
}
