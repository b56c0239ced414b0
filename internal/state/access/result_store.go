package access

import "strings"

// IsResultStore reports whether the class in a request for actors names the socket of a Celery result
// store. Such a store keeps each key in the state of an actor, which clients read and write directly.
func IsResultStore(class string) bool { return strings.HasSuffix(class, ".result-store") }
