package replica

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
)

// boltPages checks the pages of a Bolt file before Bolt opens it. Bolt does not
// check its data: a damaged page can make it panic, crash or loop, at once or
// much later, and so can its own consistency check.
//
// A page starts with its ID (uint64), flags and an element count (uint16 each), and the number of
// overflow pages that follow it (uint32). Pages 0 and 1 are meta pages, which transactions write
// alternately. The newer one has the IDs of the root page and of the freelist. Every other page is part
// of a B+tree or of the freelist, or is free.
type boltPages struct {
	file     *os.File // The file can be large, so it is read a page at a time.
	pageSize uint64
	seen     []bool // seen[id] is set once the page was found in use or on the freelist.
}

const (
	// Bolt's on-disk structures have these sizes in bytes.
	pageHeader   = 16
	pageElement  = 16
	bucketHeader = 16 // A bucket header has the ID of the bucket's root page and a sequence number.

	// The flags in a page's header give its type.
	branchPage = 0x01
	leafPage   = 0x02
	metaPage   = 0x04
	freePages  = 0x10

	// bucketElement flags an element of a leaf whose value is a nested bucket.
	bucketElement = 0x01
)

var (
	number16 = binary.NativeEndian.Uint16
	number32 = binary.NativeEndian.Uint32
	number64 = binary.NativeEndian.Uint64
)

// checkPages returns an error if a Bolt file is damaged. The file must have at
// least two pages.
func checkPages(file *os.File, pageSize int) error {
	p := &boltPages{file: file, pageSize: uint64(pageSize)}
	var newest []byte
	for i := range uint64(2) {
		page, err := p.read(i, p.pageSize)
		if err != nil {
			return err
		}
		meta := page[pageHeader:]
		sum := fnv.New64a()
		_, _ = sum.Write(meta[:56]) // Writing to a hash never fails.
		if number64(page) != i || number16(page[8:]) != metaPage || sum.Sum64() != number64(meta[56:]) {
			return fmt.Errorf("page %d is damaged", i)
		}
		if newest == nil || number64(meta[48:]) > number64(newest[48:]) {
			newest = meta
		}
	}

	tree, free, end := number64(newest[16:]), number64(newest[32:]), number64(newest[40:])
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if size := end * p.pageSize; uint64(info.Size()) < size {
		return fmt.Errorf("it is truncated: %d of %d bytes are left", info.Size(), size)
	}

	// Every page but the two meta pages must be in the tree or in the free list.
	p.seen = make([]bool, end)
	p.seen[0], p.seen[1] = true, true
	if err := p.checkBucket(tree); err != nil {
		return err
	}
	if err := p.checkFreeList(free); err != nil {
		return err
	}
	if lost := slices.Index(p.seen, false); lost >= 0 {
		return fmt.Errorf("page %d is neither used nor free", lost)
	}
	return nil
}

// creationWasCutShort reports whether a crash interrupted Bolt while it wrote the four initial pages of
// a new file. A file that had data and was truncated later is told apart by the transaction ID in page
// 0, which is 0 only until the first commit.
func creationWasCutShort(path string, size int64) bool {
	if size >= 4*int64(os.Getpagesize()) {
		return false
	}
	const transactionID = pageHeader + 48
	data, err := os.ReadFile(path)
	if size == 0 {
		return true
	}
	hasMetaPage := err == nil && len(data) >= transactionID+8 && number16(data[8:]) == metaPage
	return hasMetaPage && number64(data[transactionID:]) == 0
}

// read returns length bytes of the Bolt file, beginning at the start of page id.
func (p *boltPages) read(id, length uint64) ([]byte, error) {
	data := make([]byte, length)
	_, err := p.file.ReadAt(data, int64(id*p.pageSize))
	return data, err
}

// mark records that a page is accounted for, as either used or free. It returns an error if the page
// does not exist or was marked before.
func (p *boltPages) mark(id uint64) error {
	if id >= uint64(len(p.seen)) || p.seen[id] {
		return fmt.Errorf("page %d does not exist or is used twice", id)
	}
	p.seen[id] = true
	return nil
}

// page reads a page together with its overflow pages, and marks them all as used.
func (p *boltPages) page(id uint64) ([]byte, error) {
	if err := p.mark(id); err != nil {
		return nil, err
	}
	page, err := p.read(id, pageHeader)
	if err != nil {
		return nil, err
	}
	more := uint64(number32(page[12:]))
	for i := range more {
		if err := p.mark(id + 1 + i); err != nil {
			return nil, err
		}
	}
	if number64(page) != id {
		return nil, fmt.Errorf("page %d is damaged", id)
	}
	return p.read(id, (1+more)*p.pageSize)
}

// checkFreeList checks the list of free pages.
func (p *boltPages) checkFreeList(id uint64) error {
	page, err := p.page(id)
	if err != nil {
		return err
	}
	ids := page[pageHeader:]
	count := uint64(number16(page[10:]))
	if count == 0xffff { // The count did not fit in the header's 16 bits, and precedes the page IDs.
		count, ids = number64(ids), ids[8:]
	}
	if number16(page[8:]) != freePages || count > uint64(len(ids)/8) {
		return fmt.Errorf("page %d is not a valid list of free pages", id)
	}
	for i := range count {
		if err := p.mark(number64(ids[8*i:])); err != nil {
			return err
		}
	}
	return nil
}

// checkBucket checks the B+tree of a Bolt bucket, given the ID of its root page. Inline buckets, which
// have no page of their own, are handled in checkTree.
func (p *boltPages) checkBucket(root uint64) error {
	page, err := p.page(root)
	if err != nil {
		return err
	}
	return p.checkTree(page, &keyOrder{})
}

// keyOrder remembers the last key visited in a B+tree, to check that the keys ascend.
type keyOrder struct {
	key  []byte
	leaf bool
}

// follows reports whether key may come after the last visited key, and remembers it. Keys must ascend
// strictly, except that a key of a branch page appears again as the first key of its child page.
func (o *keyOrder) follows(key []byte, leaf bool) bool {
	order := bytes.Compare(key, o.key)
	ok := order > 0 || order == 0 && !o.leaf && len(key) > 0
	o.key, o.leaf = key, leaf
	return ok
}

// checkTree checks a page of a tree and its child pages.
func (p *boltPages) checkTree(page []byte, order *keyOrder) error {
	damaged := fmt.Errorf("page %d is damaged", number64(page))
	kind, count := number16(page[8:]), int(number16(page[10:]))
	leaf := kind == leafPage
	isTreePage := leaf || (kind == branchPage && count != 0)
	if !isTreePage || pageHeader+count*pageElement > len(page) {
		return damaged
	}

	for i := range count {
		// An element of a leaf has flags, the position of the key, and the sizes
		// of key and value. An element of a branch has the position and size of
		// the key, and the id of the child page.
		element := page[pageHeader+i*pageElement:]
		fields, valueSize := element, uint64(0)
		if leaf {
			fields, valueSize = element[4:], uint64(number32(element[12:]))
		}
		from := uint64(number32(fields))
		to := from + uint64(number32(fields[4:]))
		if to+valueSize > uint64(len(element)) || !order.follows(element[from:to], leaf) {
			return damaged
		}

		value := element[to : to+valueSize]
		var err error
		switch {
		case !leaf:
			var child []byte
			if child, err = p.page(number64(element[8:])); err == nil {
				err = p.checkTree(child, order)
			}
		case number32(element)&bucketElement == 0:
		case len(value) < bucketHeader:
			err = damaged
		case number64(value) != 0:
			err = p.checkBucket(number64(value))
		case len(value) < bucketHeader+pageHeader:
			err = damaged
		default: // Root page 0 means an inline bucket, whose only page is stored inside the value.
			err = p.checkTree(value[bucketHeader:], &keyOrder{})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
