package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// A pagedList describes how to fill and read the list of one method.
type pagedList struct {
	// fill adds rows that contain $value, and returns their keys in the list's order.
	fill func(n *network, count int) []string
	// forward and backward are requests with $rows and $cursor. Each selects exactly the rows of fill.
	forward, backward []string
	unordered         bool

	rows, key string // the paths of the rows in a response, and of the key in a row
	total     bool   // whether each page has the number of all rows
	first     string // the first cursor
	// next returns the cursor of the next page, or "" after the last. The default is next_page_token.
	next func(n *network, page *response) string

	largeSize, largeCount int  // the bytes of $value in large rows, and the number of such rows
	splits                bool // whether large rows exceed the size limit of one page
	hasValue              bool // whether the rows of the first request contain $value
}

// smallCount is a multiple of some page sizes, so that the last page is both full and partial.
const smallCount = 6

func TestEveryListPages(t *testing.T) {
	lists := pagedLists()
	for _, key := range slices.Sorted(maps.Keys(lists)) {
		list, method, name := lists[key], strings.Fields(key)[0], strings.ReplaceAll(key, "/", ".")
		onNetwork(t, name+" small", func(n *network) { list.check(n, method, 8, smallCount, false) })
		onNetwork(t, name+" large", func(n *network) {
			list.check(n, method, list.largeSize, cmp.Or(list.largeCount, smallCount), list.splits)
		})
	}
}

func (l pagedList) check(n *network, method string, size, count int, splits bool) {
	value := strings.Repeat("x", size)
	n.constants["value"] = value
	added := l.fill(n, count)
	for i, request := range slices.Concat(l.forward, l.backward) {
		want := slices.Clone(added)
		if i >= len(l.forward) {
			slices.Reverse(want)
		}
		line := method + " " + request
		whole, keys, pages := l.read(n, line, 100, len(want))
		if l.unordered {
			slices.Sort(keys)
			slices.Sort(want)
		}
		if len(want) < count || !slices.Equal(keys, want) {
			n.T.Fatalf("%s: got the rows %.40q, want %.40q", request, keys, want)
		}
		if i == 0 && splits && pages < 2 {
			n.T.Errorf("%s: the large rows fit in one page", request)
		}
		if i == 0 && l.hasValue && strings.Count(strings.Join(whole, " "), value) < count {
			n.T.Errorf("%s: some rows lack their value", request)
		}
		if !strings.Contains(request, "$rows") {
			continue
		}
		for _, rows := range []int{1, 2, len(want) - 1, len(want)} {
			if joined, keys, _ := l.read(n, line, rows, len(want)); !slices.Equal(joined, whole) {
				n.T.Errorf("%s: pages of %d differ from the whole list: got the rows %.40q, want %.40q", request, rows, keys, want)
			}
		}
	}
}

// read joins all pages of a list. It returns their rows and keys, and the number of pages with rows.
func (l pagedList) read(n *network, line string, size, count int) (rows, keys []string, pages int) {
	n.constants["rows"], n.constants["cursor"] = fmt.Sprint(size), l.first
	for number := range 4 * count { // A filter can cause empty pages.
		n.constants["page"] = fmt.Sprint(number + 1)
		page := n.do("%s", line)
		got := n.get(page, l.rows)
		if len(got) > size {
			n.T.Errorf("%s: a page has %d rows (limit %d)", line, len(got), size)
		}
		if l.total && n.text(page, "total") != fmt.Sprint(count) {
			n.T.Errorf("%s: page %d has the total %s, want %d", line, number+1, n.text(page, "total"), count)
		}
		rows, keys = append(rows, got...), append(keys, n.get(page, strings.TrimSuffix(l.rows+"."+l.key, "."))...)
		pages += min(len(got), 1)
		if l.next != nil {
			n.constants["cursor"] = l.next(n, page)
		} else {
			n.constants["cursor"] = n.text(page, "next_page_token")
		}
		if n.constants["cursor"] == "" {
			return rows, keys, pages
		}
	}
	n.T.Fatalf("%s: pages of %d never end", line, size)
	return nil, nil, 0
}

func TestEveryListHasACaseOrAReason(t *testing.T) {
	lists := pagedLists()
	for _, name := range slices.Sorted(maps.Keys(methods())) {
		_, covered := lists[name]
		switch partial, excused := returnsPartOfAList(methods()[name]), listsWithoutPages[name] != ""; {
		case partial && covered == excused:
			t.Errorf("%s must be in either pagedLists or listsWithoutPages", name)
		case !partial && (covered || excused):
			t.Errorf("%s is listed, but returnsPartOfAList does not find it", name)
		}
	}
}

// returnsPartOfAList reports whether a method's request or response has a field that suggests pages.
func returnsPartOfAList(m protoreflect.MethodDescriptor) bool {
	for i := range m.Output().Fields().Len() {
		if f := m.Output().Fields().Get(i); strings.HasPrefix(f.TextName(), "next_") || f.TextName() == "more" && !f.IsList() {
			return true
		}
	}
	return slices.ContainsFunc(requestFields(m.Input(), ""), func(path string) bool {
		name := path[strings.LastIndex(path, ".")+1:]
		return strings.HasPrefix(name, "page") || slices.Contains([]string{"rows", "limit", "offset", "cursor", "known"}, name)
	})
}
