package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"

	"github.com/elasticcode/flow/raftstore"
)

// check walks the pages of a file as bbolt does when it opens one and rebuilds
// its list of free pages. Bbolt does so on a goroutine of its own that answers
// damage with a panic, which nobody can catch: the node would end without a word
// of what is wrong.
func check(path string) error {
	_, err := inspect(path, nil)
	return err
}

// inspect is check, and also returns what it found. It passes each key to visit, unless that is nil.
func inspect(path string, visit func(key []byte, isBucket bool) error) (*checker, error) {
	c := &checker{visit: visit}
	return c, c.run(path)
}

func (c *checker) run(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	c.file, c.size, c.seen = f, os.Getpagesize(), map[uint64]bool{}
	root, err := c.meta()
	if err == nil {
		err = c.walk(root, nil, nil, 0)
	}
	if err == nil {
		err = c.checkFreelist()
	}
	if err != nil {
		return fmt.Errorf("check %s: %w", path, err)
	}
	return nil
}

type checker struct {
	file  *os.File
	size  int    // of a page
	pages uint64 // in use, of the file
	seen  map[uint64]bool
	visit func(key []byte, isBucket bool) error
	metas int // the number of valid meta pages

	freelist uint64 // its page, or noFreelist

	wanted string                        // the bucket whose contents are passed to pair
	from   []byte                        // that bucket's pages before this key are skipped
	pair   func(key, value []byte) error // can be nil
	inside bool                          // the walk is in that bucket
}

// Bbolt's format, version 2.
const (
	pageHeader   = 16 // id(8) flags(2) count(2) overflow(4)
	element      = 16 // of a branch: pos(4) ksize(4) page(8); of a leaf: flags(4) pos(4) ksize(4) vsize(4)
	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10
	noFreelist   = 1<<64 - 1
	bucketFlag   = 0x01
	bucketHeader = 16 // root(8) sequence(8)
	metaLength   = 64 // with its checksum in the last 8
	maxDepth     = 64
)

func damaged(format string, args ...any) error {
	return fmt.Errorf(format+": %w", append(args, raftstore.ErrCorrupt)...)
}

// meta reads the newer of the two meta pages that are whole, and gives the page
// of the root bucket.
func (c *checker) meta() (root uint64, err error) {
	found, newest := false, uint64(0)
	for i := range 2 {
		b := make([]byte, metaLength)
		if _, err := c.file.ReadAt(b, int64(i*c.size+pageHeader)); err != nil {
			return 0, shorter(err, uint64(i))
		}
		sum := fnv.New64a()
		sum.Write(b[:metaLength-8])
		if sum.Sum64() != binary.NativeEndian.Uint64(b[metaLength-8:]) {
			continue
		}
		c.metas++
		c.size = int(binary.NativeEndian.Uint32(b[8:])) // as it was made
		if at := binary.NativeEndian.Uint64(b[48:]); !found || at > newest {
			found, newest, c.freelist = true, at, binary.NativeEndian.Uint64(b[32:])
			root, c.pages = binary.NativeEndian.Uint64(b[16:]), binary.NativeEndian.Uint64(b[40:])
		}
	}
	if !found {
		return 0, damaged("no valid meta page")
	}
	return root, nil
}

// walk checks the tree below a page. Its keys must ascend, from low up to but
// not including high. A nil bound is no bound.
func (c *checker) walk(id uint64, low, high []byte, depth int) error {
	b, err := c.page(id)
	if err != nil {
		return err
	}
	return c.elements(b, id, low, high, depth)
}

// elements checks the contents of a page. The page of an inline bucket has the ID 0.
func (c *checker) elements(b []byte, id uint64, low, high []byte, depth int) error {
	flags, count := binary.NativeEndian.Uint16(b[8:]), int(binary.NativeEndian.Uint16(b[10:]))
	if flags != leafPage && (flags != branchPage || id == 0) {
		return damaged("page %d has unexpected type %#x", id, flags)
	}
	if pageHeader+count*element > len(b) || depth > maxDepth || flags == branchPage && count == 0 {
		return damaged("page %d has %d elements at depth %d", id, count, depth)
	}
	if !countFits(b, flags, count) {
		return damaged("page %d has the wrong number of elements: %d", id, count)
	}
	keys, err := sortedKeys(b, flags, count, low, high)
	if err != nil {
		return fmt.Errorf("page %d: %w", id, err)
	}
	keys = append(keys, high)
	for i := range count {
		at := pageHeader + i*element
		if flags == branchPage {
			if c.inside && i < count-1 && bytes.Compare(keys[i+1], c.from) <= 0 {
				continue
			}
			err = c.walk(binary.NativeEndian.Uint64(b[at+8:]), keys[i], keys[i+1], depth+1)
		} else if err = c.leaf(b, keys[i], at, depth); err == nil && c.visit != nil {
			err = c.visit(keys[i], binary.NativeEndian.Uint32(b[at:])&bucketFlag != 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// countFits reports whether a page's first key directly follows count elements. Pages have no checksum,
// and bbolt would silently ignore the last keys of a page whose count is too low.
func countFits(page []byte, flags uint16, count int) bool {
	if len(page) < pageHeader+element {
		return count == 0
	}
	position := page[pageHeader:]
	if flags == leafPage {
		position = position[4:]
	}
	return int(binary.NativeEndian.Uint32(position)) == count*element
}

// sortedKeys returns the keys of a page, or an error if they are out of order or out of bounds.
func sortedKeys(page []byte, flags uint16, count int, low, high []byte) ([][]byte, error) {
	keys := make([][]byte, count, count+1)
	for i := range keys {
		at := pageHeader + i*element
		fields := page[at:]
		if flags == leafPage {
			fields = fields[4:]
		}
		start := uint64(at) + uint64(binary.NativeEndian.Uint32(fields))
		end := start + uint64(binary.NativeEndian.Uint32(fields[4:]))
		if end == start || end > uint64(len(page)) {
			return nil, damaged("key %d is empty or extends past the end of the page", i)
		}
		key := page[start:end]
		if bytes.Compare(key, low) < 0 || high != nil && bytes.Compare(key, high) >= 0 || i > 0 && bytes.Compare(key, keys[i-1]) <= 0 {
			return nil, damaged("key %d is out of order", i)
		}
		keys[i] = key
	}
	return keys, nil
}

// leaf checks one element of a leaf page, and goes into it if it is a bucket.
func (c *checker) leaf(b, key []byte, at, depth int) error {
	field := func(i int) uint64 { return uint64(binary.NativeEndian.Uint32(b[at+4*i:])) }
	value := uint64(at) + field(1) + field(2)
	if value+field(3) > uint64(len(b)) {
		return damaged("element extends past the end of its page")
	}
	if field(0)&bucketFlag == 0 {
		if c.inside {
			return c.pair(key, b[value:value+field(3)])
		}
		if depth == 0 {
			return damaged("%q is not a bucket", key)
		}
		return nil
	}
	if c.inside {
		return damaged("unexpected bucket %q", key)
	}
	c.inside = c.pair != nil && string(key) == c.wanted
	defer func() { c.inside = false }()
	if field(3) < bucketHeader {
		return damaged("invalid bucket size: %d bytes", field(3))
	}
	if root := binary.NativeEndian.Uint64(b[value:]); root != 0 { // else it lies in the value itself
		return c.walk(root, nil, nil, depth+1)
	}
	if field(3) < bucketHeader+pageHeader {
		return damaged("invalid size of an inline bucket: %d bytes", field(3))
	}
	return c.elements(b[value+bucketHeader:value+field(3)], 0, nil, nil, depth+1)
}

// checkFreelist checks the list of free pages, if the file stores one. It must follow the walk.
func (c *checker) checkFreelist() error {
	if c.freelist == noFreelist {
		return nil
	}
	b, err := c.page(c.freelist)
	if err != nil {
		return err
	}
	count, ids := uint64(binary.NativeEndian.Uint16(b[10:])), b[pageHeader:]
	if count == 0xffff { // a larger count precedes the IDs
		count, ids = binary.NativeEndian.Uint64(ids), ids[8:]
	}
	if binary.NativeEndian.Uint16(b[8:]) != freelistPage || count > uint64(len(ids)/8) {
		return damaged("page %d is not a list of free pages", c.freelist)
	}
	for i := range count {
		id := binary.NativeEndian.Uint64(ids[8*i:])
		if id < 2 || id >= c.pages || c.seen[id] {
			return damaged("page %d is wrongly listed as free", id)
		}
		c.seen[id] = true
	}
	return nil
}

// page reads a page with what it flows over to.
func (c *checker) page(id uint64) ([]byte, error) {
	b := make([]byte, c.size)
	if id < 2 || id >= c.pages {
		return nil, damaged("page %d is out of range (%d pages)", id, c.pages)
	}
	if _, err := c.file.ReadAt(b, int64(id)*int64(c.size)); err != nil {
		return nil, shorter(err, id)
	}
	over := uint64(binary.NativeEndian.Uint32(b[12:]))
	if got := binary.NativeEndian.Uint64(b); got != id || id+over >= c.pages {
		return nil, damaged("page %d has an invalid header (ID %d, %d overflow pages)", id, got, over)
	}
	for i := id; i <= id+over; i++ {
		if c.seen[i] {
			return nil, damaged("page %d is referenced twice", i)
		}
		c.seen[i] = true
	}
	if over > 0 {
		b = append(b, make([]byte, over*uint64(c.size))...)
		if _, err := c.file.ReadAt(b, int64(id)*int64(c.size)); err != nil {
			return nil, shorter(err, id)
		}
	}
	return b, nil
}

func shorter(err error, id uint64) error {
	if errors.Is(err, io.EOF) {
		return damaged("file is truncated at page %d", id)
	}
	return err
}
