// Package repair finds damage in a server's files, and replaces a damaged server with a new one in the
// same data directory.
//
// A Scrubber reads the files, and records what it finds in a Monitor. A Repairer checks that the other
// servers can do without this one's data, and writes a Plan. The server then restarts, applies the plan,
// and joins under a new ID. A Finisher deletes the old files once the server has caught up. Each step
// is recorded in the data directory, so that it continues after a crash.
package repair
