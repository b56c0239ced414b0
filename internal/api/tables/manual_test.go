package tables_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// A busy network has far more successful calls than a statement may read.
func TestTheManualsQueriesReadNoSuccessfulCalls(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	s, examples := serve(t), regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(examples) == 0 {
		t.Fatal("the page has no examples")
	}
	readsCalls, isNarrow := regexp.MustCompile(`from call\b`), regexp.MustCompile(`state = '(failed|queued)'|\btag = |order by received desc limit`)
	for _, example := range examples {
		statement := example[1]
		if readsCalls.MatchString(statement) && !isNarrow.MatchString(statement) {
			t.Errorf("this example reads all calls of a period:\n%s", statement)
		}
		if strings.Contains(statement, "class = ") { // the network has no actors
			continue
		}
		if _, err := s.rows(statement); err != nil {
			t.Errorf("%s: %v", statement, err)
		}
	}
}

func TestASearchByErrorSkipsSuccessfulCalls(t *testing.T) {
	s := serve(t)
	for request, want := range map[*messages.FindCallsRequest]int64{{Type: "ValueError"}: 1, {Text: "ValueError"}: 5} {
		found, err := s.Tasks.FindCalls(s.Within(), connect.NewRequest(request))
		if err != nil || len(found.Msg.Calls) != 1 || found.Msg.Total != want {
			t.Errorf("%v: got %v, %v, want one of %d calls", request, found, err, want)
		}
	}
}
