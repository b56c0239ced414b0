package discovery

// OfOneNetwork gives the API addresses of nodes that are in one network, and those of nodes in others. Without a name it is
// the first that a node has; while none has one, it is all nodes. What is tried again must not go to another network: name
// then the one that came.
func OfOneNetwork(live []Entry, network string) (of string, addresses, others []string) {
	for _, e := range live {
		if network == "" {
			network = e.Network
		}
	}
	for _, e := range live {
		switch {
		case e.Network == network:
			addresses = append(addresses, e.API)
		case e.Network != "":
			others = append(others, e.API)
		}
	}
	return network, addresses, others
}
