// Package storage has the benchmarks of stored data: full mailboxes, restarts, power loss, purges,
// backups and blobs.
package storage
