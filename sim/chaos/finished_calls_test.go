//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// finishedCalls gives the results of n calls by their ids.
func finishedCalls(t *testing.T, w *Network, n int) map[string]string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	c, err := client.New(client.Options{Addresses: w.Addresses(), Patience: soon})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	results := map[string]string{}
	for i := range n {
		noise := make([]byte, 480+i) // the longer ones go to value files
		rand.NewChaCha8([32]byte{byte(i)}).Read(noise)
		data := fmt.Sprintf(`"%d %x"`, i, noise)
		call, err := c.Call(ctx, &messages.RunRequest{Socket: doThis, Data: &data})
		if err != nil {
			t.Fatal(err)
		}
		results[call.GetId()] = call.GetResult()
	}
	return results
}
