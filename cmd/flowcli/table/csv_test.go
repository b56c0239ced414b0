package table

import (
	"encoding/csv"
	"strings"
	"testing"
)

func TestCSVMarksFormulasAsText(t *testing.T) {
	for cell, formula := range map[string]bool{
		`=HYPERLINK("http://example.org","x")`: true, "+1+1": true, "-1+1": true, "@SUM(A1)": true, "\t=1": true, "\r=1": true, " =1": true,
		"＝1": true, "+4930123": true, "-1\n=1": true, "--force": true,
		"-5": false, "-1.5e-07": false, "12": false, "a=b": false, "": false, "2026-01-02 03:04:05.000000Z": false,
	} {
		var out strings.Builder
		if err := WriteCSV(&out, [][]string{{cell, "end"}}); err != nil {
			t.Fatal(err)
		}
		want := cell
		if formula {
			want = "'" + cell
		}
		if got, err := csv.NewReader(strings.NewReader(out.String())).Read(); err != nil || got[0] != want {
			t.Errorf("%q: got %q, %v; want %q", cell, got, err, want)
		}
	}
}
