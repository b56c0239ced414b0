// Package integration tests the API's services through a server from package apitest.
//
// These tests are not beside their services, because of how Go compiles tests. If a package has both
// internal tests and tests that import apitest, Go compiles the whole API again for that package.
package integration
