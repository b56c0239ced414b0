package twin

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	frameReadMap = 20
	frameMapPage = 20 // to the worker
)

// readMap reads a page for a running call, after a pause in which other methods can commit. It returns
// io.EOF if the worker was stopped.
func (c *child) readMap(seq uint64, tag string, r *messages.MapRange) (*messages.MapPage, error) {
	query := fmt.Appendf(binary.BigEndian.AppendUint64(nil, seq), `{"tag":%q,"map":%q,"reverse":%t,"limit":%d`, tag, r.Map, r.Reverse, r.Limit)
	if r.After != "" {
		query = fmt.Appendf(query, `,"after":%s`, r.After)
	}
	if !c.pass(rand.N(10*time.Millisecond)) || !c.send(frame(frameReadMap, append(query, '}'))) {
		return nil, io.EOF
	}
	for {
		q, err := readRequest(c.reader)
		if err != nil {
			return nil, io.EOF
		}
		if q.page != nil {
			return decodePage(q.page)
		}
		c.early = append(c.early, q)
	}
}

func decodePage(text []byte) (*messages.MapPage, error) {
	var f struct {
		Entries [][2]json.RawMessage
		More    bool
		Error   string
	}
	if err := json.Unmarshal(text, &f); err != nil {
		panic(fmt.Sprintf("read a page of a map: %v", err))
	}
	if f.Error != "" {
		return nil, errors.New(f.Error)
	}
	page := &messages.MapPage{More: f.More}
	for _, e := range f.Entries {
		page.Entries = append(page.Entries, &messages.MapEntry{Key: string(e[0]), Value: string(e[1])})
	}
	return page, nil
}

// writeMembers returns the members maps and notifications of a changes frame.
func writeMembers(c *messages.Changes) (maps map[string][]json.RawMessage, notifications json.RawMessage) {
	maps = map[string][]json.RawMessage{}
	for _, m := range c.Maps {
		for _, e := range m.Entries {
			maps[m.Map] = append(maps[m.Map], json.RawMessage("["+strings.TrimSuffix(e.Key+","+e.Value, ",")+"]"))
		}
	}
	return maps, json.RawMessage("[" + strings.Join(c.Notifications, ",") + "]")
}
