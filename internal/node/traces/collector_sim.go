//go:build wasip1

package traces

// newCollector is never called in the simulator, which has no collector. This file keeps the
// OpenTelemetry client and gRPC out of that build.
func newCollector(*Config) uploader { panic("the simulator cannot export traces") }
