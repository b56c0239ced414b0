package kv

// Prefetcher is a Tx that can read several keys concurrently.
type Prefetcher interface {
	// Prefetch names a key that is likely to be read soon, and keeps the slice. It does not change the
	// result of any read.
	Prefetch(key []byte)
}
