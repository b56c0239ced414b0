package messages

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// The roles of a node.
const (
	RoleAll    = "all"    // holds data and runs calls; stored as ""
	RoleServer = "server" // holds data and runs no calls
	RoleWorker = "worker" // runs calls and holds no data
)

// Limits of worker nodes and their tokens.
const (
	MaxWorkerNodes = 1000
	MaxJoinTokens  = 256
	MinJoinToken   = 32   // bytes of a token's text
	MaxJoinToken   = 1024 // bytes of a token's text
)

// WorkerNodeID returns the ID of the worker node that has a public key and joins with the token
// that has a fingerprint. Nobody can choose such an ID, so a worker node cannot take the ID of
// another node, or keep its sessions when it changes its token.
func WorkerNodeID(publicKey, tokenFingerprint []byte) NodeID {
	key := sha256.Sum256(publicKey)
	sum := sha256.Sum256(slices.Concat([]byte("elasticflow worker node "), key[:], tokenFingerprint))
	sum[6] = 0x80 | sum[6]&0x0f
	sum[8] = 0x80 | sum[8]&0x3f
	h := hex.EncodeToString(sum[:16])
	return NodeID(h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:])
}

// IsWorker reports whether the ID belongs to a worker node. Those IDs are UUIDs of version 8, and
// servers have UUIDs of version 4.
func (id NodeID) IsWorker() bool { return len(id) == 36 && id[13] == '-' && id[14] == '8' }

// JoinTokenFingerprint returns the public identifier of a join token.
func JoinTokenFingerprint(token string) []byte {
	sum := sha256.Sum256([]byte("elasticflow join token fingerprint " + token))
	return sum[:]
}

// IsWorkerNode reports whether the object is a node with the role worker.
func (o *Object) IsWorkerNode() bool { return o.GetNode().GetRole() == RoleWorker }

// TunnelAddress is the peer address of a worker node that joined by URL. Such a node accepts no
// connections, so servers reach it over the connections that it opens.
const TunnelAddress = "tunnel"
