package twin

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// In a run with blobs, clients and functions send their strings as blobs, and replace the handles
// that they receive with those strings. The checks of results therefore also cover the blobs' data.

// BlobsVariable is the environment variable that is set in a run with blobs.
const BlobsVariable = "SIM_BLOBS"

// UsesBlobs reports whether this guest is in a run with blobs.
func UsesBlobs() bool { return os.Getenv(BlobsVariable) != "" }

// Prefixes of the notes with which guests report faulty blobs.
const (
	NoteBadBlob     = "bad-blob "
	NoteMissingBlob = "missing-blob " // a function's input has no file
)

const (
	frameBlob      = 16
	frameArtifacts = 17

	maxPadding = 3000 // several disk sectors
)

// ErrBadBlob means that a handle is invalid, or does not match its data.
var ErrBadBlob = errors.New("the handle or its data is invalid")

// BlobData returns the data of the blob that represents a JSON value.
func BlobData(value []byte) []byte {
	sum := crc32.ChecksumIEEE(value)
	return fmt.Appendf(nil, "%s\n%s", value, bytes.Repeat([]byte{0xFF, byte(sum)}, int(sum%maxPadding/2)))
}

var handlePattern = regexp.MustCompile(`\{"\$flow\.blob":[^{}]*\}`)

// ResolveBlobs replaces each handle in a JSON text with the value that its blob represents.
func ResolveBlobs(text []byte, open func(messages.Handle) (io.ReadCloser, error)) (_ []byte, err error) {
	if bytes.ContainsRune(text, '\uFFFD') { // this also matches invalid UTF-8
		return nil, fmt.Errorf("%w: a stored handle has left the node: %q", ErrBadBlob, text)
	}
	resolved := handlePattern.ReplaceAllFunc(text, func(handle []byte) (value []byte) {
		if err == nil {
			value, err = readBlob(handle, open)
		}
		return value
	})
	return resolved, err
}

func readBlob(handle []byte, open func(messages.Handle) (io.ReadCloser, error)) ([]byte, error) {
	var h messages.Handle
	if json.Unmarshal(handle, &h) != nil {
		return nil, fmt.Errorf("%w: %s", ErrBadBlob, handle)
	}
	file, err := open(h)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(file)
	if err != nil && uint64(len(data)) < h.Size {
		return nil, err
	}
	if _, hash, _ := messages.ParseBlobURL(h.URL); messages.ReferenceTo(data) != (messages.Reference{Hash: hash, Size: h.Size}) {
		return nil, fmt.Errorf("%w: %s has the data %.60q", ErrBadBlob, handle, data)
	}
	value, _, _ := bytes.Cut(data, []byte("\n"))
	return value, nil
}

// runWithBlobs runs a function on the data of its input blobs, and returns its result as a blob. An
// attempt that fails has artifacts, as do some others.
func (c *child) runWithBlobs(function Function, known bool, q request) (messages.Outcome, []byte, *messages.Failure) {
	artifacts := map[string]messages.Handle{}
	for _, place := range q.arguments.Places() {
		value, last, failure := c.readInput(q, *place)
		if failure != nil {
			return messages.Outcome_EXCEPTION, nil, failure
		}
		if *place = value; last.URL != "" {
			artifacts["input"] = last
		}
	}
	outcome, result, failure := function.run(known, q)
	if failure != nil || rand.IntN(8) == 0 {
		artifacts["log"] = c.sendBlob(q, 1, fmt.Appendf(nil, `"attempt %d of %s"`, q.attempt, q.call))
		text, _ := json.Marshal(artifacts) // handles always have a JSON form
		c.send(frame(frameArtifacts, append(binary.BigEndian.AppendUint64(nil, q.seq), text...)))
	}
	if failure == nil {
		result, _ = json.Marshal(c.sendBlob(q, 0, result))
	}
	return outcome, result, failure
}

// readInput replaces the handles in a text with their values. It also returns the last handle.
func (c *child) readInput(q request, text []byte) (value []byte, last messages.Handle, _ *messages.Failure) {
	value, err := ResolveBlobs(text, func(h messages.Handle) (io.ReadCloser, error) {
		last = h
		_, hash, _ := messages.ParseBlobURL(h.URL)
		return c.openInput(hash)
	})
	if errors.Is(err, ErrBadBlob) {
		c.note(fmt.Sprintf("%scall %s: %v", NoteBadBlob, q.call, err))
	} else if errors.Is(err, fs.ErrNotExist) && !isClosed(c.killed) {
		c.note(NoteMissingBlob + last.URL)
	}
	if err != nil {
		return nil, last, &messages.Failure{Type: "OSError", Message: "cannot read an input"}
	}
	return value, last, nil
}

// checkCopies compares a call's state and checkpoint with the copies in their blobs. A durable call
// cannot read blobs.
func (c *child) checkCopies(q request, s *messages.Start) *messages.Failure {
	for _, text := range [][]byte{s.State, s.Checkpoint} {
		value, handle := standin.SplitCopy(text)
		if handle == nil || s.Turn != nil {
			continue
		}
		if copied, _, failure := c.readInput(q, handle); failure != nil {
			return failure
		} else if !bytes.Equal(copied, value) {
			c.note(fmt.Sprintf("%scall %s: the blob of %s has %s", NoteBadBlob, q.call, value, copied))
		}
	}
	return nil
}

// sendCopies adds blobs to the state and the checkpoints of an attempt.
func (c *child) sendCopies(q request, kind messages.FunctionKind, a standin.Attempt) {
	number := uint32(0)
	a.AddCopies(kind, func(value []byte) []byte {
		number++
		handle, _ := json.Marshal(c.sendBlob(q, number, value)) // a handle always has a JSON form
		return handle
	})
}

// sendBlob sends the blob for a value in one frame. If that fails, so does the call's last frame.
func (c *child) sendBlob(q request, number uint32, value []byte) messages.Handle {
	head, data := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, q.seq), number), BlobData(value)
	c.send(frame(frameBlob, append(append(head, 1), data...)))
	return messages.Handle{URL: messages.NewBlobURL + strconv.Itoa(int(number)), Type: "text/plain", Size: uint64(len(data))}
}
