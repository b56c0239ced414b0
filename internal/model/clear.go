package model

import (
	"encoding/binary"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// Earlier releases kept a processor's password, and the credentials in its repository's address, as they were typed.
// Closing a network hashes and seals them; then each node cuts the log that still has them.

// HashedPassword begins what is kept in the place of a processor's password.
const HashedPassword = "argon2id:"

// InClear says which credentials of a processor are kept as they were typed.
func InClear(p *messages.Processor) (password, address bool) {
	_, asked := Credentials(p.Gitrepo)
	_, serving := Credentials(p.GetServing().GetGitrepo())
	return p.Password != "" && !strings.HasPrefix(p.Password, HashedPassword), asked != "" || serving != ""
}

// ClearInLog says whether the network is closed, and had a log with credentials in clear before it was.
func ClearInLog(view kv.View) bool {
	_, earlier := view.Get([]byte(clearBefore))
	return earlier && network(view).GetNetwork().GetAccess() == Closed
}

// ClearInState says whether the model itself still has credentials in clear.
func ClearInState(view kv.View) bool {
	return slices.ContainsFunc(all(view, messages.Kind_KIND_PROCESSOR), func(o *messages.Object) bool {
		password, address := InClear(o.GetProcessor())
		return password || address
	})
}

// noteEarlierLog remembers that the log is not that of a network which was founded just now.
func (c *change) noteEarlierLog(from, to uint32) {
	if from < messages.LevelClosing && to >= messages.LevelClosing && (from > 0 || counted(c, kindCount(messages.Kind_KIND_PROCESSOR)) > 0) {
		c.Set([]byte(clearBefore), binary.BigEndian.AppendUint64(nil, c.index))
	}
}

// sealedLike gives the code that serves the sealed address that its processor has got for the same repository. Else the
// credentials in clear would stay for as long as no worker starts with the new address.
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

// credentialsOf stands in an address in the place of credentials in clear, before the id of the processor that has them.
// People cannot set such an address: nodes seal what they type there.
const credentialsOf = "of-processor:"

// addressToTell is a processor's address for its partition, whose log and state keep it for workflows that have begun.
func addressToTell(view kv.View, processor, address string) string {
	rest, credentials := Credentials(address)
	if credentials == "" || FeatureLevel(view) < messages.LevelClosing {
		return address
	}
	return WithCredentials(rest, credentialsOf+processor)
}

// NamesProcessor says whether an address is one that a partition was told without its credentials.
func NamesProcessor(address string) bool {
	_, credentials := withoutCredentials(address)
	return strings.HasPrefix(credentials, credentialsOf)
}

// AddressToRead gives such an address the credentials that its processor has for that host now, sealed or not.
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
