package twin

const (
	// Probe starts the names and keys of everything that measures availability during an outage.
	Probe = "outage_probe"
	// WitnessVariable has the name and the address of the server that accepts and runs the probes.
	WitnessVariable = "SIM_WITNESS"
)
