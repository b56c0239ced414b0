// Package diskcache manages the directory with a node's mirrors, checkouts, environments and tools.
// It has their keys, locks, durable writes and retention, and a memo for results that stay in memory.
// Code that creates an entry belongs in the package that understands its content.
package diskcache
