package config

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestANodeReplacesOnlyAnAddressThatItChoseAndLost(t *testing.T) {
	all, routed := Config{Bind: "0.0.0.0"}, Config{Role: messages.RoleWorker, Insecure: true, Join: []string{"10.0.0.9:7462"}}
	for _, c := range []struct {
		name          string
		config        Config
		before, after []string
		want          string
	}{
		{"a new lease", all, []string{"10.0.0.1"}, []string{"10.0.0.2"}, "10.0.0.2"},
		{"a first address", all, nil, []string{"10.0.0.2"}, "10.0.0.2"},
		{"a new route to the servers", routed, []string{"10.0.0.1"}, []string{"10.0.0.2"}, "10.0.0.2"},
		{"a further address", all, []string{"10.0.0.1"}, []string{"10.0.0.2", "10.0.0.1"}, ""},
		{"no address", all, []string{"10.0.0.1"}, nil, ""},
		{"--advertise", Config{Bind: "0.0.0.0", Advertise: "10.0.0.1"}, []string{"10.0.0.1"}, []string{"10.0.0.2"}, ""},
		{"--bind", Config{Bind: "10.0.0.1"}, []string{"10.0.0.1"}, []string{"10.0.0.2"}, ""},
		{"loopback", Config{}, nil, []string{"10.0.0.2"}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			machine := c.before
			c.config.chooseAddresses(func() (own []net.Addr, _ error) {
				for _, ip := range append([]string{"127.0.0.1"}, machine...) {
					own = append(own, &net.IPNet{IP: net.ParseIP(ip).To4(), Mask: net.CIDRMask(24, 32)})
				}
				return own, nil
			}, func(string) string { return machine[0] })
			machine = c.after
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if got := c.config.AwaitNewAddress(ctx); got != c.want {
				t.Errorf("%s: got %q, want %q", c.name, got, c.want)
			}
		})
	}
}
