package credentials

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"
)

// hashDigits is the length of an authority's hash: the first 16 bytes of its key's SHA-256.
const hashDigits = 32

// FetchAuthority returns, as PEM, the certificate with the given hash from the chain that a node
// presents. It sends no data, so the node need not be trusted yet. Later connections verify the
// node against this certificate.
func FetchAuthority(ctx context.Context, address, hash string) (string, error) {
	if len(hash) != hashDigits {
		return "", fmt.Errorf("the address's certificate hash (the part after #) has %d characters (expected %d)", len(hash), hashDigits)
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(ctx, "tcp", Host(address))
	if err != nil {
		return "", err
	}
	defer conn.Close()
	for _, c := range conn.(*tls.Conn).ConnectionState().PeerCertificates {
		if sum := sha256.Sum256(c.RawSubjectPublicKeyInfo); strings.EqualFold(hex.EncodeToString(sum[:])[:hashDigits], hash) {
			return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})), nil
		}
	}
	return "", errors.New("the node's certificate does not match the hash after # in the address: the node belongs to another network, or the network secret has been rotated")
}
