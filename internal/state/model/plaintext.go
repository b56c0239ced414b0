package model

import (
	"encoding/binary"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Earlier releases stored processor passwords and repository credentials in plaintext. Enabling
// authentication hashes and encrypts them, and each node then truncates the log that still contains
// them.

// HashedPassword is the prefix of a processor's hashed password.
const HashedPassword = "argon2id:"

// InClear reports which credentials of a processor are stored in plaintext.
func InClear(p *messages.Processor) (password, address bool) {
	_, asked := Credentials(p.Gitrepo)
	_, serving := Credentials(p.GetServing().GetGitrepo())
	return p.Password != "" && !strings.HasPrefix(p.Password, HashedPassword), asked != "" || serving != ""
}

// ClearInLog reports whether the network has authentication and its log had plaintext credentials
// before that.
func ClearInLog(view kv.View) bool {
	_, earlier := view.Get([]byte(clearBefore))
	return earlier && network(view).GetNetwork().GetAccess() == Closed
}

// ClearInState reports whether the model's state still has plaintext credentials.
func ClearInState(view kv.View) bool {
	return slices.ContainsFunc(all(view, messages.Kind_KIND_PROCESSOR), func(o *messages.Object) bool {
		password, address := InClear(o.GetProcessor())
		return password || address
	})
}

// noteEarlierLog records that the log predates this release's bootstrap, so it may have plaintext
// credentials.
func (c *change) noteEarlierLog(from, to uint32) {
	if from < messages.LevelClosing && to >= messages.LevelClosing && (from > 0 || counted(c, kindCount(messages.Kind_KIND_PROCESSOR)) > 0) {
		c.Set([]byte(clearBefore), binary.BigEndian.AppendUint64(nil, c.index))
	}
}

// sealedLike copies a processor's encrypted address to its serving code if the repository is the
// same. Otherwise the plaintext would remain until a worker starts with the new address.
func (c *change) sealedLike(serving *messages.Code, p *messages.Processor) *messages.Code {
	was, credentials := Credentials(serving.Gitrepo)
	now, _, sealed := SealedCredentials(p.Gitrepo)
	if credentials == "" || !sealed || was != now || FeatureLevel(c) < messages.LevelClosing {
		return serving
	}
	serving = proto.CloneOf(serving)
	serving.Gitrepo = p.Gitrepo
	return serving
}

// credentialsOf replaces plaintext credentials in an address and is followed by the ID of the
// processor that has them. Users cannot set such an address, because nodes encrypt the credentials
// that they enter.
const credentialsOf = "of-processor:"

// partitionAddress returns the address to send to a processor's partition, which retains it for
// running workflows.
func partitionAddress(view kv.View, processor, address string) string {
	rest, credentials := Credentials(address)
	if credentials == "" || FeatureLevel(view) < messages.LevelClosing {
		return address
	}
	return WithCredentials(rest, credentialsOf+processor)
}

// NamesProcessor reports whether an address refers to a processor instead of containing
// credentials.
func NamesProcessor(address string) bool {
	_, credentials := withoutCredentials(address)
	return strings.HasPrefix(credentials, credentialsOf)
}

// AddressToRead resolves such an address with the processor's current credentials for the host,
// encrypted or not.
func AddressToRead(view kv.View, address string) string {
	rest, named := withoutCredentials(address)
	p := load(view, messages.Kind_KIND_PROCESSOR, strings.TrimPrefix(named, credentialsOf)).GetProcessor()
	for _, own := range []string{p.GetServing().GetGitrepo(), p.GetGitrepo()} {
		if at, credentials := withoutCredentials(own); credentials != "" && AddressPurpose(at) == AddressPurpose(rest) {
			return WithCredentials(rest, credentials)
		}
	}
	return rest
}

// NamedProcessor returns the ID of the processor that an address refers to for its credentials, or "".
func NamedProcessor(address string) string {
	if _, credentials := withoutCredentials(address); strings.HasPrefix(credentials, credentialsOf) {
		return strings.TrimPrefix(credentials, credentialsOf)
	}
	return ""
}
