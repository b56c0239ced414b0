package logformat

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestStructuredRecordsKeepEveryValue(t *testing.T) {
	const loguru = `{"message":"m","name":"app","level":{"no":30},"time":{"timestamp":1e9},"extra":{"a":1},"exception":null}`
	for line, want := range map[string]string{ // level, time, message and other fields
		`{"level":10,"msg":"m"}`:                                          `DEBUG|0|m|`,
		`{"level":99,"ts":1e9}`:                                           `CRITICAL|1000000000000000||`,
		`{"level":9,"ts":1e12,"msg":"m"}`:                                 `|1000000000000000|m|{"level":9}`,
		`{"level":100,"ts":"1970-01-01T00:00:01Z","msg":"m"}`:             `|1000000|m|{"level":100}`,
		`{"level":30,"ts":1e10,"time":5,"msg":"m"}`:                       `INFO|0|m|{"ts":1e10,"time":5}`,
		`{"level":30,"ts":1e13,"time":"noon","msg":"m"}`:                  `INFO|0|m|{"ts":1e13,"time":"noon"}`,
		`{"level":"error-prone","severity":"WARN-1","msg":7,"event":"m"}`: `WARNING|0|m|{"level":"error-prone","msg":7}`,
		`{"ts":1e9}`:                                                                     "",
		`{"text":"t","record":` + loguru + `}`:                                           `WARNING|1000000000000000|m|{"a":1}`,
		`{"text":"t","record":` + loguru + `,"a":1}`:                                     "",
		`{"other":"t","record":` + loguru + `}`:                                          "",
		`{"text":"t","other":` + loguru + `}`:                                            "",
		`{"text":"t","record":{"message":"m"}}`:                                          "",
		`{"text":"t","record":{"time":{"timestamp":1e9}}}`:                               "",
		`{"text":"t","record":{"message":"m","time":{"timestamp":1e9},"name":1}}`:        "",
		`{"text":"t","record":{"message":"m","time":{"timestamp":1e9},"extra":["a",1]}}`: `DEBUG|1000000000000000|m|`,
		`level=info msg='a b' n=1 ok x="\x41" y=b' z='`:                                  `INFO|0|a b|{"n":1,"ok":true,"x":"A","y":"b'","z":"'"}`,
		`level=info msg='ab`:                                                             `INFO|0|'ab|`,
		`level=info msg=m two words`:                                                     "",
		`level=info msg=m =`:                                                             "",
		`severity=info msg=m`:                                                            "",
	} {
		got := ""
		for _, m := range Mark(line+"\n  indented\n", nil) {
			if got += fmt.Sprintf("%s|%d|%s|%s", m.Level, m.Time, m.GetMessage(), m.Fields); int(m.Length) != len(line)+1 {
				t.Errorf("%s: the record has %d bytes", line, m.Length)
			}
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestOnlyMarksThatFitTheTextAreKept(t *testing.T) {
	const record, plain = "level=info msg=m a=1\n", "plain\n"
	first := &messages.LogMark{Length: uint32(len(record)), Fields: "{}"}
	last := &messages.LogMark{Offset: first.Length, Length: uint32(len(plain))}
	got := Mark(record+plain, []*messages.LogMark{first, {Offset: first.Length - 1, Length: 2}, {Offset: last.Offset, Length: last.Length + 1}, last})
	if len(got) != 2 || got[0] != first || got[1] != last || first.Fields != "{}" || last.Message != nil {
		t.Errorf("got %v", got)
	}
}
