package blobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// The response to a HoldBlobsRequest has one of these bytes for each blob.
const (
	holdFailed byte = iota
	holdSynced
	holdNoSpace
)

// tally counts the responses of one blob's holders.
type tally struct {
	holders, synced int
	awaited         int // the responses that a repair still waits for
	failures        []string
	noSpace         bool
}

func (t *tally) won() bool { return t.synced > t.holders/2 }
func (t *tally) decided() bool {
	return t.won() && t.awaited == 0 || t.synced+len(t.failures) == t.holders
}

// replicate asks the holders to sync blobs, and returns when each blob has a majority or cannot get
// one. Slower holders continue in the background. Holders that fail are added to failed.
//
// A repair also waits for the slower holders that are up. The remaining old holders are often a
// majority already, so the repair would otherwise finish before any data was copied.
func (s *Service) replicate(ctx context.Context, t Topology, group messages.GroupID, writes []*write, failed map[string]bool) error {
	type response struct {
		holder  string
		results []byte
	}
	tallies, asked := make([]*tally, len(writes)), map[string][]int{}
	for i, w := range writes {
		tallies[i] = &tally{holders: len(w.record.Newest().Holders)}
		for _, id := range w.record.Newest().Holders {
			asked[id] = append(asked[id], i)
			if w.repairs && t.up(id) {
				tallies[i].awaited++
			}
		}
	}
	responses := make(chan response, len(asked))
	for id, indexes := range asked {
		q := &messages.HoldBlobsRequest{Group: uint32(group)}
		for _, i := range indexes {
			q.Blobs = append(q.Blobs, &messages.BlobRecord{Hash: writes[i].Hash[:], Size: writes[i].Size, Sealed: writes[i].source.GetSealed()})
		}
		s.background(func() { responses <- response{id, s.askToHold(s.ctx, id, q)} })
	}
	for slices.ContainsFunc(tallies, func(t *tally) bool { return !t.decided() }) {
		select {
		case r := <-responses:
			server, _ := t.server(r.holder)
			for j, i := range asked[r.holder] {
				if writes[i].repairs && t.up(r.holder) {
					tallies[i].awaited--
				}
				if count := tallies[i]; r.results[j] == holdSynced {
					count.synced++
				} else {
					count.failures, failed[r.holder] = append(count.failures, server.Name), true
					count.noSpace = count.noSpace || r.results[j] == holdNoSpace
				}
			}
		case <-ctx.Done():
			return temporary(ctx.Err())
		case <-s.ctx.Done():
			return temporary(s.ctx.Err())
		}
	}
	for i, count := range tallies {
		switch w := writes[i]; {
		case count.won():
		case count.noSpace:
			w.err = blob.ErrNoSpace
		default:
			w.err = messages.Errorf(messages.Unavailable, "store blob", subject(w.Reference), "too few copies of the blob were written, because these servers could not store it: %s", strings.Join(count.failures, ", "))
		}
	}
	return nil
}

func (s *Service) askToHold(ctx context.Context, id string, q *messages.HoldBlobsRequest) []byte {
	var size uint64
	for _, b := range q.Blobs {
		size += b.Size
	}
	ctx, cancel := context.WithTimeout(ctx, timeFor(size))
	defer cancel()
	if id == s.Self {
		return s.hold(ctx, messages.GroupID(q.Group), q.Blobs)
	}
	body, err := proto.Marshal(q)
	if err == nil {
		body, err = s.Request(ctx, id, body)
	}
	if err != nil || len(body) != len(q.Blobs) {
		s.Logger.Debug("a server did not store blobs", "peer", id, "error", err)
		return slices.Repeat([]byte{holdFailed}, len(q.Blobs))
	}
	return body
}

// HandleHold serves another server's HoldBlobsRequest.
func (s *Service) HandleHold(ctx context.Context, _ messages.NodeID, body []byte) ([]byte, error) {
	q := new(messages.HoldBlobsRequest)
	if err := proto.Unmarshal(body, q); err != nil {
		return nil, err
	}
	if q.Group == uint32(messages.Meta) || q.Group > messages.MaxPartitions {
		return nil, fmt.Errorf("internal error: request to store blobs in invalid partition %d", q.Group)
	}
	return s.hold(ctx, messages.GroupID(q.Group), q.Blobs), nil
}

// hold fetches the blobs that this node lacks, and syncs them all.
func (s *Service) hold(ctx context.Context, group messages.GroupID, records []*messages.BlobRecord) []byte {
	refs, results := make([]messages.Reference, len(records)), make([]byte, len(records))
	for i, b := range records {
		refs[i] = b.Reference()
	}
	defer s.Store.Pin(refs...)()
	peers := s.session(ctx)
	defer peers.Close()
	tooLarge := uint64(messages.MaxBlob + 1) // the smallest size that did not fit
	for i, b := range records {
		if b.Size >= tooLarge {
			results[i] = holdNoSpace
		} else if err := s.copyHere(peers, refs[i], b.Sealed); errors.Is(err, messages.Exhausted) {
			results[i], tooLarge = holdNoSpace, b.Size
		} else if err != nil {
			s.Logger.Debug("cannot copy a blob", "error", err)
		}
	}
	for i, err := range s.Store.Hold(group, refs) {
		if err == nil {
			results[i] = holdSynced
		}
	}
	return results
}
