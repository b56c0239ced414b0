package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

func receipt(letter string) string { return strings.Repeat(letter, ReceiptSize) }

func TestClaimPresentsOnlyTheReceiptsThatItHolds(t *testing.T) {
	refs := []messages.Reference{{Size: 1}, {Size: 2}, {Size: 3}}
	claim := &Claim{Call: togetherID(1)}
	claim.Add(refs, []byte(receipt("a")+receipt("b")+"partial"))
	wantError(t, "short stream", claim.ReadReceipts(strings.NewReader("c"), refs[2:]), io.ErrUnexpectedEOF)
	equal(t, "receipts", string(claim.Receipts(refs)), receipt("a")+receipt("b"))
	wantError(t, "whole stream", claim.ReadReceipts(strings.NewReader(receipt("c")), refs[2:]), nil)
	claim.Forget(refs[:1])

	body, err := claim.Encode(refs)
	wantError(t, "encode", err, nil)
	sent, err := ReadClaim(strings.NewReader(string(body)+"the next frame"), uint64(len(body)))
	wantError(t, "decode", err, nil)
	equal(t, "call", messages.CallIDFrom(sent.Call), claim.Call)
	equal(t, "sent receipts", string(sent.Receipts), receipt("b")+receipt("c"))
}

func TestOversizedClaimIsNotRead(t *testing.T) {
	stream := iotest.ErrReader(errInjected)
	wantError(t, "at the limit", errorOf(ReadClaim(stream, maxClaimBytes)), errInjected)
	if _, err := ReadClaim(stream, maxClaimBytes+1); err == nil || errors.Is(err, errInjected) {
		t.Errorf("above the limit: got %v", err)
	}
}

func TestReferencesAreFoundEverywhereExceptInTheLog(t *testing.T) {
	handle := func(size uint64) []byte { return messages.Blob{Hash: [32]byte{byte(size)}, Size: size}.Stored() }
	var sizes []uint64
	for _, ref := range ReferencesIn(&messages.Complete{Session: "s", Result: handle(1), Output: handle(1), Routed: []*messages.NamedValue{{Value: handle(2)}, {Value: handle(3)}}, Log: handle(4)}) {
		sizes = append(sizes, ref.Size)
	}
	slices.Sort(sizes)
	equal(t, "sizes", fmt.Sprint(sizes), "[1 2 3]")
	equal(t, "references in a map of numbers", len(ReferencesIn(&messages.NodeInfo{Resources: map[string]uint32{"gpu": 1}})), 0)
}

// oneReceipt allows only the claims that have the receipt "a". It issues each value's hash as its receipt.
type oneReceipt struct{}

func (oneReceipt) Check(_ context.Context, claim *messages.CallClaim, _ messages.GroupID, refs []messages.Reference) error {
	if len(refs) != 1 || string(claim.GetReceipts()) != receipt("a") {
		return messages.Errorf(messages.Denied, "upload", "", "no receipt")
	}
	return nil
}

func (oneReceipt) Receipts(_ *messages.CallClaim, refs []messages.Reference) []byte {
	return refs[0].Hash[:ReceiptSize]
}

func TestUploadNeedsTheReceiptsOfItsBlobsAndGetsItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, blob, claim := newWorld(t, 1, 0), messages.Blob{Size: 3}, &Claim{Call: togetherID(1)}
		ref := messages.ReferenceTo(blob.Stored())
		send := func() (net.Conn, error) {
			worker, server := net.Pipe()
			t.Cleanup(func() { worker.Close() })
			go NewUploads(w.nodes["n0"].router).Serve(t.Context(), "token", oneReceipt{}, server)
			return worker, upload(worker, claim, 1, messages.Large{Reference: ref, Text: blob.Stored()})
		}
		start := time.Now()
		c, err := send()
		wantError(t, "without a receipt", err, messages.Denied)
		wantError(t, "read after the rejection", errorOf(c.Read(make([]byte, 1))), io.EOF)
		equal(t, "time until the server closes", time.Since(start), 0)
		equal(t, "chunks", len(w.bodies()), 0)

		claim.Add([]messages.Reference{blob.Reference()}, []byte(receipt("a")))
		c, err = send()
		wantError(t, "with a receipt", err, nil)
		equal(t, "new receipt", string(claim.Receipts([]messages.Reference{ref})), string(ref.Hash[:ReceiptSize]))
		wantError(t, "read on an idle connection", errorOf(c.Read(make([]byte, 1))), io.EOF)
		equal(t, "idle timeout", time.Since(start), uploadWait)
	})
}
