package node

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestUnusableBlobStoreIsRejected(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	}))
	defer store.Close()
	w, host := readyWorld(t, 1), store.Listener.Addr().String()
	for address, want := range map[string]string{
		"s3://" + host + "/bucket?tls=false": "cannot write a test object in the S3 bucket: AccessDenied",
		"s3://key:pass@" + host + "/bucket":  "must not contain a password",
		"/var/blobs":                         "s3://BUCKET",
	} {
		_, err := w.client.Update(t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_NETWORK, Name: "flow", Fields: []string{"network.blob_store"},
			Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{BlobStore: address}}}})
		if !errors.Is(err, messages.Invalid) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", address, err, want)
		}
	}
}
