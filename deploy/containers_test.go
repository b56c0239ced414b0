package deploy

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// impliesNoNewPrivileges matches the settings that stop setuid programs in a service of an ordinary user
// (systemd.exec(5) of version 252, NoNewPrivileges=).
var impliesNoNewPrivileges = regexp.MustCompile(`^(NoNewPrivileges|DynamicUser|LockPersonality|MemoryDenyWriteExecute|PrivateDevices|` +
	`Protect(Clock|Hostname|Kernel\w+)|Restrict(AddressFamilies|Namespaces|Realtime|SUIDSGID)|SystemCall(Architectures|Filter|Log))$`)

func TestTheDropInForContainersAllowsNewuidmap(t *testing.T) {
	settings := map[string]string{}
	for _, file := range []string{"flow.service", "flow-containers.conf"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			settings[name] = value
		}
	}
	for name, value := range settings {
		if impliesNoNewPrivileges.MatchString(name) && value != "" && value != "no" {
			t.Errorf("the drop-in leaves %s=%s", name, value)
		}
	}
	if got := settings["CapabilityBoundingSet"]; got != "~" {
		t.Errorf("newuidmap is limited to the capabilities %q", got)
	}
}
