package builtin

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestHTTPResponsesAreReadInTheirCharset(t *testing.T) {
	for _, c := range []struct{ contentType, body, want string }{
		{"application/json", "\xef\xbb\xbf[1]", `[1]`},
		{"application/json; charset=ISO-8859-1", "[\"\xfc\"]", `["ü"]`},
		{"application/json; charset=ISO-8859-1", `["ü"]`, `["ü"]`},
		{"application/json", "\xfe\xff\x00[\x001\x00]", `[1]`},
		{"text/plain; charset=utf-16le", "a\x00", `"a"`},
		{"text/plain; charset=windows-1252", "\x80", `"€"`},
		{"text/plain; charset=Shift_JIS", "\x82\xa0", `"あ"`},
		{"text/plain; charset=utf-8", "\xff", `"/w==","encoding":"base64"`},
		{"text/plain; charset=unknown", "\xff", `"/w==","encoding":"base64"`},
		{"image/png; charset=ISO-8859-1", "\xff", `"/w==","encoding":"base64"`},
	} {
		url := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", c.contentType)
			fmt.Fprint(w, c.body)
		})
		connect(t, settings{Source: "http", Variables: map[string]string{"URL": url}}).want("request", `{}`, `"body":`+c.want+"}")
	}
}

func TestRetryAfterIsSecondsOrADate(t *testing.T) {
	for value, want := range map[string]time.Duration{
		"7": 7 * time.Second, "99999999999": time.Hour, "-1": 0, "soon": 0, "": 0,
		"Sun, 06 Nov 1994 08:00:30 GMT": 30 * time.Second,
		"Sun, 06 Nov 1994 07:00:00 GMT": 0,
		"Mon, 07 Nov 1994 08:00:00 GMT": time.Hour,
	} {
		if got := retryAfter(http.Header{"Retry-After": {value}, "Date": {"Sun, 06 Nov 1994 08:00:00 GMT"}}); got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
}
