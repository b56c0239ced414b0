// Package apps has the benchmarks that run realistic application code, such as actors, durable
// functions and an order service.
package apps
