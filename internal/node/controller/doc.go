// Package controller has the background loops of a server. Each is a type that lists its own
// dependencies. Package node sets them and calls Run, either on every server or only while the
// server leads the meta group.
package controller
