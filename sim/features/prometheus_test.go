//go:build e2e

package features

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/sim/chaos"
)

// The test follows "Scraping" in docs/operations/running.md, and then scrapes as the example tells
// Prometheus to.
func TestThePrometheusExampleScrapesADefaultNetwork(t *testing.T) {
	read := func(path ...string) []byte {
		text, err := os.ReadFile(filepath.Join(path...))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	var example struct {
		RuleFiles []string `yaml:"rule_files"`
		Jobs      []struct {
			Scheme string
			TLS    struct {
				CAFile string `yaml:"ca_file"`
			} `yaml:"tls_config"`
			Authorization struct {
				CredentialsFile string `yaml:"credentials_file"`
			}
		} `yaml:"scrape_configs"`
	}
	const dir = "../../deploy/prometheus"
	if err := yaml.Unmarshal(read(dir, "prometheus.yml"), &example); err != nil {
		t.Fatal(err)
	}

	l := newLab(t, 1)
	l.CLI("add", "sink", "results", "--to", t.TempDir())
	l.CLI("add", "processor", "-n", "echo", "--builtin-echo")
	kafka, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.Close)
	l.CLI("add", "source", "orders", "--broker", "kafka://"+kafka.ListenAddrs()[0], "--from", "orders", "--to", "shop.ship")
	store, recipient := startBucket(t)
	chaos.CLI(t, l.Network, l.Network.Nodes[0].Address(), s3test.SecretKey, "add", "secret", "bucket")
	l.CLI("update", "network", "--backup-to", store.Address("flow"), "--backup-secret", "bucket", "--backup-recipient", recipient)
	l.CLI("add", "user", "-n", "prometheus", "--service")
	l.CLI("add", "privilege", "-u", "prometheus", "-n", "READ_NODE")
	node, job := l.Network.Nodes[0], example.Jobs[0]
	files := map[string]string{"flow-token": l.CLI("token", "add", "-u", "prometheus"), "flow-ca.pem": string(read(node.Data, "authority.pem"))}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(files[job.TLS.CAFile]))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	defer client.CloseIdleConnections()
	scrape := func(token string) (status int, metrics string) {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, job.Scheme+"://"+node.Address()+"/metrics", nil)
		request.Header.Set("X-Forwarded-For", "127.0.0.1") // Without it, the node trusts the test as its own user.
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, string(body)
	}
	if status, _ := scrape(""); status != http.StatusUnauthorized {
		t.Errorf("a scrape without a token got status %d", status)
	}
	var metrics string
	l.Until("the partition to report the processor", soon, func() bool {
		var status int
		if status, metrics = scrape(files[job.Authorization.CredentialsFile]); status != http.StatusOK {
			t.Fatalf("the example's scrape got status %d: %s", status, metrics)
		}
		return strings.Contains(metrics, `processor="echo",state=`) && strings.Contains(metrics, "\nflow_source_lag{") &&
			strings.Contains(metrics, "\nflow_backup_lag_seconds ") && strings.Contains(metrics, "\nflow_processor_slots{")
	})
	for _, name := range regexp.MustCompile(`flow_\w+`).FindAllString(string(read(dir, example.RuleFiles[0])), -1) {
		if !strings.Contains(metrics, "\n"+name+" ") && !strings.Contains(metrics, "\n"+name+"{") {
			t.Errorf("an alert uses %s, which the node does not export", name)
		}
	}
}
