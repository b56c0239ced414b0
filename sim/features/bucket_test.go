//go:build e2e

package features

import (
	"testing"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/sim/chaos"
)

// startBucket starts an S3 server on loopback, and returns it with a public key for encrypting backups.
func startBucket(t *testing.T) (server *s3test.Server, recipient string) {
	key, err := age.GenerateHybridIdentity()
	chaos.Succeeds(t, err)
	server = s3test.Start()
	t.Cleanup(server.Close)
	return server, key.Recipient().String()
}
