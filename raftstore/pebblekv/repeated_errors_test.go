package pebblekv

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestRepeatedErrorsAreLoggedAtALimitedRate(t *testing.T) {
	var log bytes.Buffer
	var events *pebble.EventListener
	s, err := openWith("state", vfs.NewMem(), slog.New(slog.NewTextHandler(&log, nil)), nil, func(o *pebble.Options) { events = o.EventListener })
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	synctest.Test(t, func(*testing.T) {
		for range 101 {
			events.BackgroundError(errClosed)
			events.DataCorruption(pebble.DataCorruptionInfo{Details: errClosed})
			time.Sleep(logEvery / 100)
		}
	})
	if text := log.String(); strings.Count(text, "\n") != 4 || strings.Count(text, "omitted=99") != 2 {
		t.Error(text)
	}
}
