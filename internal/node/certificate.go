package node

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

// openCertificate loads the operator's certificate, if there is one.
func (n *Node) openCertificate() (err error) {
	c := n.config
	if c.TLSCert == "" && c.TLSKey != "" {
		return messages.Errorf(messages.Invalid, "start node", "--tls-key", "a TLS private key was specified without a certificate").WithHint("add --tls-cert")
	}
	if c.TLSCert == "" {
		return nil
	}
	if n.certificate, err = trust.OpenCertificate(c.TLSCert, cmp.Or(c.TLSKey, c.TLSCert), n.log); err != nil {
		return messages.Errorf(messages.Invalid, "start node", "--tls-cert "+c.TLSCert, "%v", err).WithHint("the certificate and its key (--tls-key) must be PEM files")
	}
	return nil
}

// loginAt returns the argument for "flowcli login" on another machine: the address and, after #,
// the fingerprint of the network's certificate authority. It returns "" if the node is unreachable
// from other machines or has no authentication.
func (n *Node) loginAt() string {
	if n.identity == nil || config.IsLoopback(n.config.Bind) {
		return ""
	}
	if n.certificate != nil {
		if name := n.certificate.Name(append(slices.Clone(n.config.Hosts), n.config.Advertise)...); name != "" {
			return "https://" + config.Address(name, n.place.Seat.Entry().Port)
		}
	}
	return "https://" + n.info.GetApiAddress() + "#" + n.identity.Authority().Hash()
}
