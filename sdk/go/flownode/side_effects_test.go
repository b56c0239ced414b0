package flownode_test

import (
	"database/sql"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"os"
	"reflect"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// routes returns the patterns in a ServeMux, which has no method that lists them.
func routes(v reflect.Value) (patterns []string) {
	switch v.Kind() {
	case reflect.Pointer:
		return routes(v.Elem())
	case reflect.Struct:
		if v.Type().Name() == "pattern" {
			return []string{v.FieldByName("str").String()}
		}
		for _, field := range v.Fields() {
			patterns = append(patterns, routes(field)...)
		}
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			patterns = append(patterns, routes(element)...)
		}
	}
	return patterns
}

func list(items []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(items))), " ")
}

// docs/guides/go-library.md describes these effects.
func TestSideEffectsOfTheImport(t *testing.T) {
	equal(t, fmt.Sprint(log.Writer() == os.Stderr, log.Flags(), log.Prefix() == ""), fmt.Sprint(true, log.LstdFlags, true))
	equal(t, fmt.Sprintf("%T", slog.Default().Handler()), "*slog.defaultHandler")
	equal(t, list(sql.Drivers()), "")
	flag.VisitAll(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			t.Errorf("the import defines the flag %s", f.Name)
		}
	})

	withoutTag := []string{"/debug/events", "/debug/requests"} // unless the build has the tag grpcnotrace
	patterns := slices.DeleteFunc(routes(reflect.ValueOf(http.DefaultServeMux)), func(p string) bool { return slices.Contains(withoutTag, p) })
	equal(t, list(patterns), "GET /debug/vars")

	var files []string
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		folder, _, _ := strings.Cut(f.Path(), "/")
		files = append(files, folder)
		return true
	})
	equal(t, list(files), "actor.proto cel connectext google grpc io messages opentelemetry")
}

func processSettings() string {
	collector := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}, {Name: "/gc/cycles/forced:gc-cycles"}}
	metrics.Read(collector)
	var files syscall.Rlimit
	must(0, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	return fmt.Sprintf("%v %v %v %v %v %v %p %p %v %v", collector, files, os.Environ(), must(os.Getwd()), runtime.GOMAXPROCS(0), runtime.MemProfileRate,
		slog.Default(), log.Writer(), log.Flags(), list(routes(reflect.ValueOf(http.DefaultServeMux))))
}

func TestRunningNodeLeavesTheProcessAlone(t *testing.T) {
	before := processSettings()
	n := start(t, serverConfig(t), handlers()...)
	equal(t, must(Count.Run(t.Context(), n.Client, none{})), 1)
	equal(t, processSettings(), before)
	equal(t, n.stop(), nil)
	equal(t, processSettings(), before)
}

func TestNodeHandlesNoSignals(t *testing.T) {
	t.Parallel()
	p := launchNode(t, programConfig{Config: serverConfig(t), IgnoresSignals: true}).started()
	contains(t, p.signal(syscall.SIGTERM), "signal: terminated")
}
