package main

import (
	"bytes"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/http"
	"os"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/knock"
	"github.com/elasticcode/flow/sim/twin"
)

// networkSecret is the secret of the servers in a run that has one.
var networkSecret = bytes.Repeat([]byte{7}, 32)

// writeSecret puts the secret into the data directory. It runs at every start, so only the directory
// must be durable.
func writeSecret() error {
	root, err := os.Open("/")
	if err != nil {
		return err
	}
	defer root.Close()
	return errors.Join(os.MkdirAll("/data", 0o700), root.Sync(), os.WriteFile("/data/"+trust.SecretFile, []byte(hex.EncodeToString(networkSecret)), 0o600))
}

// runSuccessor responds to knocks as the server of a recovered network does. A real recovery would write
// stores that do not exist in the simulator.
func runSuccessor() error {
	secret, err := trust.FromBytes(networkSecret)
	if err != nil {
		return err
	}
	listener, err := twin.Network{}.Listen(config.Address(twin.Own().String(), basePort))
	if err != nil {
		return err
	}
	door := &knock.Door{Network: func() string { return "recovered" }, Prove: secret.ReplacementProof, Log: slog.New(slog.DiscardHandler)}
	return http.Serve(listener, door.Wrap(http.NotFoundHandler()))
}
