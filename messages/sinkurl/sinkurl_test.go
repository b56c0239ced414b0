package sinkurl_test

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages/sinkurl"
)

func TestAddresses(t *testing.T) {
	for text, want := range map[string]string{ // the parsed address, or the error
		"/var/results":                                 "file:///var/results",
		"file:///var/results/":                         "file:///var/results",
		"postgresql://flow@db:5433/people":             "postgresql://flow@db:5433/people",
		"redis://cache/2?prefix=a:":                    "redis://cache/2?prefix=a:",
		"s3://KEY@store:9000/bucket/a?tls=false":       "s3://KEY@store:9000/bucket/a?tls=false",
		"results":                                      "absolute path",
		"file://host/results":                          "absolute path",
		"/":                                            "absolute path",
		"mysql://flow@db/people":                       `unknown sink type "mysql"`,
		"postgres://flow:geheim@db/people":             "must not contain a password",
		"postgres://flow@db/people?password=geheim":    "must not contain a password",
		"postgres://flow:geheim@db/pe%ople":            "not a valid URL",
		"redis://cache/people":                         "database number",
		"redis://cache?user=geheim":                    `unsupported option "user"`,
		"postgres://flow@db/people?password=geheim;x":  "must not contain a password",
		"postgres://flow@db/people?%70assword=geheim":  "must not contain a password",
		"postgres://flow:geheim@%2Ftmp/people":         "must not contain a password",
		"postgres://flow@db/people?sslmode":            "not a valid URL",
		"postgres://%2Ftmp:5433/people":                "postgres:///people?host=%2Ftmp&port=5433",
		"s3://bucket":                                  "s3:///bucket",
		"s3://logs.example.com/a/b?region=eu-west-1":   "s3:///logs.example.com/a/b?region=eu-west-1",
		"s3://store:9000/bucket":                       "s3://store:9000/bucket",
		"s3://store/bucket?tls=false":                  "s3://store/bucket?tls=false",
		"s3://10.0.0.7/bucket":                         "s3://10.0.0.7/bucket",
		"s3://KEY@store":                               "does not include a bucket name",
		"s3://KEY@/bucket":                             "the S3 address needs a host",
		"s3://bucket?endpoint=store:9000":              "endpoint must be a URL",
		"s3://bucket?endpoint=https://me:geheim@store": "must not contain a password",
		"s3://KEY@store/bucket?endpoint=https://other": "both a host and an endpoint",
	} {
		a, err := sinkurl.Parse(text)
		if err == nil && a.String() != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v; want %s", text, a, err, want)
		}
		if err != nil && strings.Contains(err.Error(), "geheim") {
			t.Errorf("%v tells the password", err)
		}
	}
}

func TestPostgresParametersFollowLibpq(t *testing.T) {
	for text, want := range map[string]map[string]string{
		"postgres://":                                      {},
		"postgres://db":                                    {"host": "db"},
		"postgres://a%40b@[::1]:7/x#1":                     {"user": "a@b", "host": "::1", "port": "7", "dbname": "x#1"},
		"postgres://a:1,[::1],c:3/x":                       {"host": "a,::1,c", "port": "1,,3", "dbname": "x"},
		"postgres://me@%2Frun%2Fpg/x":                      {"user": "me", "host": "/run/pg", "dbname": "x"},
		"postgres://db/x?host=/run/pg":                     {"host": "/run/pg", "dbname": "x"},
		"postgres://%2Fa/x?host=db":                        {"host": "db", "dbname": "x"},
		"postgres:///x?ssl=true":                           {"sslmode": "require", "dbname": "x"},
		"postgres:///?options=-c%20a%3Db+c&table=my+calls": {"options": "-c a=b+c", "table": "my calls"},
	} {
		typed, err := sinkurl.Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		stored, err := sinkurl.ParseStored(typed.String())
		if err != nil {
			t.Fatalf("%s is stored as %s: %v", text, typed, err)
		}
		if got, err := stored.PostgresParameters(); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}

// An earlier release stored s3://HOST/BUCKET. Reading the host as a bucket would send results to
// the owner of that bucket at AWS.
func TestStoredS3HostStaysAHost(t *testing.T) {
	a, err := sinkurl.ParseStored("s3://store/bucket/prefix")
	want := sinkurl.Bucket{Endpoint: "https://store", Name: "bucket", Prefix: "prefix"}
	if err != nil || a.Bucket() != want || a.UsesNodeIdentity(false) {
		t.Errorf("got %+v, %v; want %+v", a.Bucket(), err, want)
	}
}

func TestUsesNodeIdentity(t *testing.T) {
	for text, want := range map[string][2]bool{ // without a secret, with a secret
		"/var/results":                               {false, false},
		"redis://cache":                              {false, false},
		"s3://KEY@store/bucket":                      {false, false},
		"s3://bucket/prefix":                         {true, false},
		"s3://bucket?endpoint=https://store":         {true, false},
		"postgres://me@db/x?sslmode=require&table=t": {true, false},
		"postgres://db/x":                            {true, true},
		"postgres://me@db":                           {true, true},
		"postgres://me@/x":                           {true, true},
		"postgres://me@db,/x":                        {true, true},
		"postgres://me@db,%2Ftmp/x":                  {true, true},
		"postgres://me@db/x?host=/tmp":               {true, true},
		"postgres://me@db/x?user=":                   {true, true},
		"postgres://me@db/x?service=s":               {true, true},
		"postgres://me@db/x?sslkey=/k":               {true, true},
	} {
		a, err := sinkurl.Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got := [2]bool{a.UsesNodeIdentity(false), a.UsesNodeIdentity(true)}; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}

// Permissions are checked on the typed address, but the node connects to the stored one.
func TestTypedAndStoredAddressesAgree(t *testing.T) {
	starts := []string{"postgres://me@db/x", "POSTGRES://me@db/x", "postgres://me@db", "postgres:/", "s3://b", "S3://b", "s3://KEY@h/b", "s3:/"}
	pieces := []string{"/", "?", "#", "&", ",", ":", "@", "%2F", "%0A", "\n", " ", "x", "5", "[::1]", "?host=/tmp", "&user=", "tls=false", "?endpoint=http://h"}
	random, valid := rand.New(rand.NewPCG(1, 2)), 0
	for range 5000 {
		text := starts[random.IntN(len(starts))]
		for range random.IntN(5) {
			text += pieces[random.IntN(len(pieces))]
		}
		typed, err := sinkurl.Parse(text)
		if err != nil {
			continue
		}
		valid++
		stored, err := sinkurl.ParseStored(typed.String())
		if err != nil || stored.UsesNodeIdentity(true) != typed.UsesNodeIdentity(true) || stored.UsesNodeIdentity(false) != typed.UsesNodeIdentity(false) {
			t.Fatalf("%q is stored as %q, which means something else: %v", text, typed, err)
		}
	}
	if valid < 1000 {
		t.Errorf("only %d addresses were valid", valid)
	}
}
