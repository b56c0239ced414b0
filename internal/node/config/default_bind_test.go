package config

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/trust"
)

func TestInvitedNodeBindsRoutableAddress(t *testing.T) {
	authority, err := trust.NewSecret().Authority(time.Now)
	if err != nil {
		t.Fatal(err)
	}
	invite := func(addresses string) []string {
		return []string{authority.Identity("a").Invites(func() []string { return strings.Fields(addresses) }).Invite(time.Now())}
	}
	routes := map[string]string{"127.0.0.1:7460": "127.0.0.1", "10.0.0.1:7460": "10.0.0.2"}
	for name, c := range map[string]struct {
		config Config
		want   string
	}{
		"not invited":          {Config{Join: []string{"10.0.0.1:7460"}}, "127.0.0.1"},
		"by this machine":      {Config{Join: invite("127.0.0.1:7460")}, "127.0.0.1"},
		"by another":           {Config{Join: invite("10.0.0.1:7460")}, "10.0.0.2"},
		"no way to the first":  {Config{Join: invite("10.9.0.1:7460 10.0.0.1:7460")}, "10.0.0.2"},
		"the first is local":   {Config{Join: invite("127.0.0.1:7460 10.0.0.1:7460")}, "10.0.0.2"},
		"plain HTTP stays off": {Config{Join: invite("10.0.0.1:7460"), Insecure: true}, "127.0.0.1"},
	} {
		if got := c.config.defaultBind(func(address string) string { return routes[address] }); got != c.want {
			t.Errorf("%s: it listens on %s", name, got)
		}
	}
	if got := routedFrom("127.0.0.1:7460"); got != "127.0.0.1" {
		t.Errorf("the way to loopback is from %q", got)
	}
}
