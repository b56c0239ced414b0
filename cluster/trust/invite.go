package trust

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	invitePrefix     = "flow1"
	fingerprintBytes = 16
	proofBytes       = 16
	maxResponse      = 64 << 10
	joinTimeout      = 20 * time.Second
)

// Invite lets a node on another machine join. It holds the members' addresses, the fingerprint of
// their authority, and a proof that an authorized user issued it. The proof is derived from the
// secret and the expiry time, so no node has to store invitations.
type Invite struct {
	Addresses []string // the members' API addresses, as host:port
	Ends      time.Time
	authority []byte
	proof     []byte
}

// Invites issues invitations and admits the nodes that present one.
type Invites struct {
	identity  *Identity
	addresses func() []string // API addresses that other machines can reach
}

// Invites returns the issuer of invitations that point to the given addresses.
func (i *Identity) Invites(addresses func() []string) Invites { return Invites{i, addresses} }

func (a *Authority) proofOf(ends int64) []byte {
	mac := hmac.New(sha256.New, a.secret.derive("invite", 32))
	_ = binary.Write(mac, binary.BigEndian, ends)
	return mac.Sum(nil)[:proofBytes]
}

// Invite returns an invitation that expires at the given time, rounded down to a second.
func (i Invites) Invite(ends time.Time) string {
	authority := i.identity.Authority()
	b := binary.BigEndian.AppendUint32(nil, uint32(ends.Unix()))
	b = append(b, fingerprint(authority.certificate)...)
	b = append(b, authority.proofOf(ends.Unix())...)
	b = append(b, strings.Join(i.addresses(), ",")...)
	return invitePrefix + base64.RawURLEncoding.EncodeToString(b)
}

// Admit verifies an invitation and returns the network secret. ends is the invitation's expiry in
// Unix seconds.
func (i Invites) Admit(now time.Time, ends int64, proof []byte) ([]byte, error) {
	authority := i.identity.Authority()
	switch {
	case !hmac.Equal(proof, authority.proofOf(ends)):
		return nil, messages.Errorf(messages.Denied, "join", "", "the invitation is not valid for this network").WithHint("get a new invitation with `flowcli node invite`")
	case now.Unix() >= ends:
		return nil, messages.Errorf(messages.Denied, "join", "", "the invitation expired at %s", time.Unix(ends, 0).UTC().Format(time.DateTime)).WithHint("get a new invitation with `flowcli node invite`")
	}
	return authority.secret.Bytes(), nil
}

// For reports whether the invitation was issued with the given secret.
func (i Invite) For(s *Secret) bool {
	a, err := s.Authority(time.Now)
	return err == nil && bytes.Equal(fingerprint(a.certificate), i.authority)
}

// IsInvite reports whether text has the prefix of an invitation.
func IsInvite(text string) bool { return strings.HasPrefix(text, invitePrefix) }

// ReadInvite parses an invitation.
func ReadInvite(text string) (Invite, error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, invitePrefix))
	if err != nil || len(b) <= 4+fingerprintBytes+proofBytes {
		return Invite{}, messages.Errorf(messages.Invalid, "read invitation", "", "the invitation is incomplete or malformed").WithHint("copy the whole output of `flowcli node invite`")
	}
	i := Invite{Ends: time.Unix(int64(binary.BigEndian.Uint32(b)), 0)}
	b = b[4:]
	i.authority, i.proof = b[:fingerprintBytes], b[fingerprintBytes:fingerprintBytes+proofBytes]
	i.Addresses = strings.Split(string(b[fingerprintBytes+proofBytes:]), ",")
	return i, nil
}

// Join requests the network secret from each member in turn. It sends the proof only to a node
// whose certificate the network's authority signed.
func (i Invite) Join(ctx context.Context) (*Secret, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	client := i.client()
	defer client.CloseIdleConnections()
	var failed []error
	for _, address := range i.Addresses {
		secret, err := i.requestSecret(ctx, client, address)
		if err == nil {
			return secret, nil
		}
		failed = append(failed, fmt.Errorf("%s: %w", address, err))
	}
	return nil, fmt.Errorf("cannot join with the invitation: %w", errors.Join(failed...))
}

// client returns an HTTP client that connects only to nodes of the invitation's network.
func (i Invite) client() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, ServerName: networkName, InsecureSkipVerify: true, VerifyConnection: i.verifyPeer}}}
}

// verifyPeer returns an error unless the invitation's authority signed the peer's certificate.
func (i Invite) verifyPeer(c tls.ConnectionState) error {
	if len(c.PeerCertificates) < 2 || !bytes.Equal(fingerprint(c.PeerCertificates[1]), i.authority) {
		return errors.New("the server does not belong to the network that issued the invitation")
	}
	pool := x509.NewCertPool()
	pool.AddCert(c.PeerCertificates[1])
	_, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: pool})
	return err
}

func (i Invite) requestSecret(ctx context.Context, client *http.Client, address string) (*Secret, error) {
	body, err := json.Marshal(map[string]any{"ends": i.Ends.Unix(), "proof": i.proof})
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+"/flow.v1.Access/Join", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, err
	}
	var answer struct {
		Secret  []byte
		Message string
	}
	if err := json.Unmarshal(text, &answer); err != nil || response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", response.Status, answer.Message)
	}
	return FromBytes(answer.Secret)
}

// Gossip returns the members' gossip addresses, which are two ports above their APIs.
func (i Invite) Gossip() (addresses []string) {
	for _, a := range i.Addresses {
		host, text, err := net.SplitHostPort(a)
		if err != nil {
			continue
		}
		var port int
		if _, err := fmt.Sscan(text, &port); err == nil {
			addresses = append(addresses, net.JoinHostPort(host, fmt.Sprint(port+2)))
		}
	}
	return addresses
}
