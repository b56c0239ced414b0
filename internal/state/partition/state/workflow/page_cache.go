package workflow

import "github.com/elasticcode/flow/messages"

// maxCachedPages limits the encoded size of the pages in a PageCache, in bytes.
const maxCachedPages = 1 << 20

// PageCache holds decoded pages of trees. A page's key is its encoding, so an entry is never stale,
// and all runs of a workflow share it. The parts must not be modified. A nil cache stores nothing.
type PageCache struct {
	pages map[string][]*messages.Part
	size  int
}

func (c *PageCache) decode(encoded []byte) []*messages.Part {
	if c != nil {
		if parts, ok := c.pages[string(encoded)]; ok {
			return parts
		}
	}
	page := new(messages.Parts)
	decode(encoded, page)
	if c != nil && len(encoded) <= maxCachedPages {
		if c.size += len(encoded); c.pages == nil || c.size > maxCachedPages {
			c.pages, c.size = map[string][]*messages.Part{}, len(encoded)
		}
		c.pages[string(encoded)] = page.Parts
	}
	return page.Parts
}
