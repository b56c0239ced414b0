package logformat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/elasticcode/flow/messages"
)

// checkLevels checks a log with one record for each level, whose message is "sample" and its number. The
// error has the details "card declined". Plain lines follow each record.
func checkLevels(t *testing.T, name, text string, levels []string) {
	t.Helper()
	var found []string
	for i, m := range Mark(text, nil) {
		found = append(found, m.Level)
		record, message := text[m.Offset:][:m.Length], fmt.Sprint("sample ", i)
		if !strings.Contains(record, message) || m.Message != nil && *m.Message != message || strings.Contains(record, "plain output\n") {
			t.Errorf("%s: record %d is %q, with the message %q", name, i, record, m.GetMessage())
		}
		if m.Level == "ERROR" && m.Message != nil && !strings.Contains(m.Fields, "card declined") {
			t.Errorf("%s: the error's fields are %s", name, m.Fields)
		}
		if rest := strings.TrimSpace(withoutColors(text[m.Offset+m.Length:])); !strings.HasPrefix(rest, "plain output") {
			t.Errorf("%s: record %d ends before %.80q", name, i, rest)
		}
		if strings.Contains(name, "json") && m.Time < 1e15 {
			t.Errorf("%s: record %d has the time %d", name, i, m.Time)
		}
	}
	if !slices.Equal(found, levels) {
		t.Errorf("%s: the levels are %v", name, found)
	}
}

// The files are the output of the libraries that they are named after.
func TestLevelsOfLibraries(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txt")
	if len(names) == 0 {
		t.Fatal("no samples")
	}
	for _, name := range names {
		text, _ := os.ReadFile(name)
		checkLevels(t, name, string(text), messages.LogLevels)
	}
}

func TestLevelsOfSlog(t *testing.T) {
	var out bytes.Buffer
	defer log.SetOutput(log.Writer())
	defer slog.SetLogLoggerLevel(slog.SetLogLoggerLevel(slog.LevelDebug))
	log.SetOutput(&out)
	options := &slog.HandlerOptions{Level: slog.LevelDebug, AddSource: true}
	for name, logger := range map[string]*slog.Logger{"json": slog.New(slog.NewJSONHandler(&out, options)), "text": slog.New(slog.NewTextHandler(&out, options)), "default": slog.Default()} {
		out.Reset()
		for i, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo + 2, slog.LevelWarn, slog.LevelError} {
			logger.Log(t.Context(), level, fmt.Sprint("sample ", i), "error", "card declined", "level", "fatal", "user name", "a=b")
			out.WriteString("plain output\n")
		}
		checkLevels(t, name, out.String(), messages.LogLevels[:4])
	}
}

func TestOtherOutputIsNotARecord(t *testing.T) {
	for _, line := range []string{
		"no ERROR was found", "the result was [error] again", "[item] 7", `{"level":50}`, `{"level":3,"message":"boss"}`, `{"message":"hello"}`,
		`{"level":"error","msg":"cut`, `{"level":"error","msg":"a"} and more`, `{"text":"a","record":{}}`, "try it with level=error msg=x", "level=error", "{", "",
	} {
		if marks := Mark(line+"\n", nil); len(marks) > 0 {
			t.Errorf("%s has the mark %v", line, marks[0])
		}
	}
}

func TestOnlyConsoleLogTakesTheLevelOfItsText(t *testing.T) {
	const line = `{"level":"error","msg":"hi","z":9007199254740993,"a":1.0}` + "\n"
	for _, c := range []struct{ level, logger, want string }{{"INFO", "", "ERROR"}, {"INFO", "app", "INFO"}, {"WARNING", "", "WARNING"}} {
		marks := Mark(line+line+line, []*messages.LogMark{{Offset: uint32(len(line)), Length: uint32(len(line)), Time: 7, Level: c.level, Logger: c.logger}})
		if m := marks[1]; len(marks) != 3 || m.Level != c.want || m.Time != 7 || m.GetMessage() != "hi" || m.Fields != `{"z":9007199254740993,"a":1.0}` {
			t.Errorf("%v: the marks are %v", c, marks)
		}
	}
}

func TestEveryPartOfALogHasValidMarks(t *testing.T) {
	const output = `level=warn msg="\xff" a='b c' d=" e=` + "\n[error] x\n  y\n" + `{"level":50,"msg":"\ud800","a":{}}` + "\n"
	for from := range len(output) {
		for to := from; to <= len(output); to++ {
			end := uint32(0)
			for _, m := range Mark(output[from:to], nil) {
				if m.Offset < end || int(m.Offset+m.Length) > to-from || !utf8.ValidString(m.GetMessage()+m.Fields) || m.Fields != "" && !json.Valid([]byte(m.Fields)) {
					t.Fatalf("%q has the mark %v", output[from:to], m)
				}
				end = m.Offset + m.Length
			}
		}
	}
}

func TestPlainOutputEndsARecord(t *testing.T) {
	const record = "[error] x\n  detail\n"
	if marks := Mark(record+"plain output\n  indented\n", nil); len(marks) != 1 || int(marks[0].Length) != len(record) {
		t.Errorf("got %v, want one mark of %d bytes", marks, len(record))
	}
}
