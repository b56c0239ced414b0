package sink

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/messages"
)

// isolateAWS keeps the SDK away from the machine's credentials and from the metadata service.
func isolateAWS(t *testing.T) {
	clearenv(t, "AWS_")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
}

func serve(t *testing.T, handler http.Handler) (url string) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func newStore() *sinktest.S3 {
	return &sinktest.S3{Bucket: "results", Key: "KEY", Secret: sinktest.Password, Region: "us-east-1"}
}

func TestABucketHasEachCallOnce(t *testing.T) {
	isolateAWS(t)
	store := newStore()
	store.Region = "eu-central-1"
	writeTwice(t, open(t, strings.Replace(serve(t, store), "http://", "s3://KEY@", 1)+"/results/of flow?tls=false&region=eu-central-1"))
	objects := store.Objects()
	key := "of flow/a b_*é/" + messages.CallIDFrom(some()[0].Id).String() + ".json"
	if len(objects) != 3 || !strings.Contains(string(objects[key]), `"result":9223372036854775809,`) {
		t.Errorf("there are %d objects, and %s is %q", len(objects), key, objects[key])
	}
}

func TestS3Failures(t *testing.T) {
	isolateAWS(t)
	respond := func(status int, body string, header ...string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			if len(header) > 0 {
				w.Header().Set(header[0], header[1])
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
	}
	code := func(name string) string {
		return "<Error><Code>" + name + "</Code><Message>no " + sinktest.Password + "</Message></Error>"
	}
	disconnect := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	const always = 1000
	for name, test := range map[string]struct {
		fail         http.HandlerFunc // the response to call 20 of 40
		times        int32
		want, reason string
	}{
		"slow down":       {respond(503, code("SlowDown")), 2, "stored", ""},
		"rate limit":      {respond(429, ""), 1, "stored", ""},
		"one disconnect":  {disconnect, 1, "stored", ""},
		"outage":          {respond(503, code("SlowDown")), always, "retry from 20", "503 Service Unavailable SlowDown no ***"},
		"disconnects":     {disconnect, always, "retry from 20", ""},
		"denied":          {respond(403, code("AccessDenied")), always, "retry from 20", "403 Forbidden AccessDenied"},
		"redirect":        {respond(302, "", "Location", "/sign-in"), always, "retry from 20", "302 Found"},
		"redirected put":  {respond(307, "", "Location", "/sign-in"), always, "retry from 20", "307 Temporary Redirect"},
		"sign-in page":    {respond(200, "<h1>Sign in</h1>", "ETag", `"1"`), always, "retry from 20", "got a response body"},
		"wrong region":    {respond(301, code("PermanentRedirect"), "X-Amz-Bucket-Region", "eu-west-1"), always, "retry from 20", "add region=eu-west-1"},
		"too large":       {respond(400, code("EntityTooLarge")), always, "skip 20", "EntityTooLarge"},
		"proxy's limit":   {respond(413, "<html>nginx</html>"), always, "skip 20", "413"},
		"invalid request": {respond(400, code("InvalidRequest")), always, "retry from 20", "InvalidRequest"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store, calls := newStore(), numbered(40)
			var failures, puts atomic.Int32
			url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				switch r.Body = io.NopCloser(bytes.NewReader(body)); {
				case r.URL.Path == "/sign-in": // It succeeds and stores nothing.
				case bytes.Contains(body, []byte("call 20")) && failures.Add(1) <= test.times:
					test.fail(w, r)
				default:
					puts.Add(1)
					store.ServeHTTP(w, r)
				}
			}))
			err := open(t, strings.Replace(url, "http://", "s3://KEY@", 1)+"/results?tls=false").Write(t.Context(), calls)
			if outcome(err) != test.want || !strings.Contains(fmt.Sprint(err), test.reason) {
				t.Errorf("got %s (%v), want %s (%s)", outcome(err), err, test.want, test.reason)
			}
			if err != nil {
				calls = calls[:20]
			}
			objects := store.Objects()
			for i, c := range calls {
				if !bytes.Equal(objects["a/"+messages.CallIDFrom(c.Id).String()+".json"], line(c)) {
					t.Errorf("call %d counts as stored, but is not", i)
				}
			}
			if int(puts.Load()) != len(objects) {
				t.Errorf("%d requests stored %d objects", puts.Load(), len(objects))
			}
		})
	}
}

func TestS3Credentials(t *testing.T) {
	const exported = `{"Version": 1, "AccessKeyId": "KEY", "SecretAccessKey": "` + sinktest.Password + `", "SessionToken": "TOKEN", "Expiration": "2999-01-01T00:00:00+00:00"}`
	nodeKeys := func(t *testing.T) {
		t.Setenv("AWS_ACCESS_KEY_ID", "KEY")
		t.Setenv("AWS_SECRET_ACCESS_KEY", sinktest.Password)
		t.Setenv("AWS_SESSION_TOKEN", "TOKEN")
	}
	nodeRole := func(t *testing.T) {
		identity := filepath.Join(t.TempDir(), "identity")
		if err := os.WriteFile(identity, []byte("pod"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", identity)
		t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::000000000000:role/sink")
		t.Setenv("AWS_ENDPOINT_URL_STS", serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>KEY</AccessKeyId>
<SecretAccessKey>%s</SecretAccessKey><SessionToken>TOKEN</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, sinktest.Password)
		})))
	}
	const bucketForm, hostForm = "s3:///results/p?endpoint=http://HOST", "s3://HOST/results/p?tls=false"
	for name, test := range map[string]struct {
		node       func(*testing.T)
		to, secret string
		want       string // in the error; empty if the call must be stored
	}{
		"session token in the secret":  {func(*testing.T) {}, bucketForm, exported, ""},
		"the node's keys":              {nodeKeys, bucketForm, "", ""},
		"the node's role":              {nodeRole, bucketForm, "", ""},
		"no credentials":               {func(*testing.T) {}, bucketForm, "", "get AWS credentials"},
		"a secret replaces the node's": {nodeKeys, bucketForm, "wrong", "no access key"},
		"a host never gets the node's": {nodeKeys, hostForm, "", "403"},
		"errors hide the token":        {func(*testing.T) {}, bucketForm, strings.Replace(exported, "TOKEN", "the test", 1), "injected by ***"},
	} {
		t.Run(name, func(t *testing.T) {
			isolateAWS(t)
			test.node(t)
			store := newStore()
			store.Token = "TOKEN"
			s := &messages.Sink{To: strings.Replace(test.to, "HOST", strings.TrimPrefix(serve(t, store), "http://"), 1)}
			if test.secret != "" {
				s.Secret = "s"
			}
			target, err := Open(t.Context(), s, func(string) (string, error) { return test.secret, nil })
			if err == nil {
				defer target.Close()
				err = target.Write(t.Context(), numbered(1))
			}
			if (len(store.Objects()) == 1) != (test.want == "") || (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
				t.Errorf("stored %d objects: %v", len(store.Objects()), err)
			}
		})
	}
}
