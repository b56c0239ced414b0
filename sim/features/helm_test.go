//go:build e2e

package features

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/sim/chaos"
)

const chartDir = "../../deploy/helm/flow"

// kubeObject has the fields of the chart's objects that the test uses.
type kubeObject struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Replicas  int
		Template  struct{ Spec podSpec }
		Triggers  []struct{ Metadata map[string]string }
		Endpoints []struct {
			Scheme        string
			Authorization struct{ Credentials struct{ Name, Key string } }
			TLS           struct {
				CA         struct{ Secret struct{ Name, Key string } }
				ServerName string `yaml:"serverName"`
				Insecure   bool   `yaml:"insecureSkipVerify"`
			} `yaml:"tlsConfig"`
		}
		Secrets []struct{ Parameter, Name, Key string } `yaml:"secretTargetRef"`
	}
}

type podSpec struct {
	Grace      int `yaml:"terminationGracePeriodSeconds"`
	Containers []struct {
		Command []string
		Env     []struct {
			Name, Value string
			From        struct {
				Field struct {
					Path string `yaml:"fieldPath"`
				} `yaml:"fieldRef"`
				Secret struct{ Name, Key string } `yaml:"secretKeyRef"`
			} `yaml:"valueFrom"`
		}
		Mounts []struct {
			Name string
			Path string `yaml:"mountPath"`
		} `yaml:"volumeMounts"`
		SecurityContext struct {
			ReadOnlyRoot bool `yaml:"readOnlyRootFilesystem"`
		} `yaml:"securityContext"`
	}
	Volumes []struct {
		Name   string
		Secret struct {
			Name string `yaml:"secretName"`
		}
	}
}

// helmRelease runs the pods of a rendered chart as processes on the loopback address.
type helmRelease struct {
	t       *testing.T
	dir     string
	objects []kubeObject
	ports   map[string]int // base ports, by pod name
	names   []string       // pairs of an address in the cluster and its replacement
}

// tryHelm runs Helm without access to any cluster. Its error includes Helm's message.
func tryHelm(t *testing.T, args ...string) ([]byte, error) {
	t.Helper()
	helm, err := exec.LookPath("helm")
	if err != nil {
		helm, err = exec.LookPath(chaos.Installed(t, "programs/bin/helm"))
	}
	if err != nil {
		t.Skip("SKIPPED: there is no helm (make check installs it)")
	}
	var stderr bytes.Buffer
	cmd := exec.Command(helm, args...)
	cmd.Env, cmd.Stderr = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + os.DevNull}, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("helm %s: %w\n%s%s", args[0], err, out, &stderr)
	}
	return out, nil
}

func runHelm(t *testing.T, args ...string) []byte {
	t.Helper()
	out, err := tryHelm(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// add adds the objects that Helm has printed.
func (r *helmRelease) add(rendered []byte) {
	for d := yaml.NewDecoder(bytes.NewReader(rendered)); ; {
		var o kubeObject
		err := d.Decode(&o)
		if errors.Is(err, io.EOF) {
			return
		}
		r.must(err)
		r.objects = append(r.objects, o)
	}
}

// install adds the Secrets of a first installation, and returns a file with the servers' CA
// certificate. The chart generates Secrets only in a cluster, so this renders a copy without its checks.
func (r *helmRelease) install(values string) (authorityFile string) {
	chart := filepath.Join(r.dir, "chart")
	r.must(os.CopyFS(chart, os.DirFS(chartDir)))
	r.must(os.Rename(chart+"/templates/checks.yaml", chart+"/templates/_checks.tpl")) // Helm then reads only its definitions.
	r.add(runHelm(r.t, "template", "flow", chart, "--set", values, "--show-only", "templates/secrets.yaml"))
	secretFile := filepath.Join(r.dir, trust.SecretFile)
	r.must(os.WriteFile(secretFile, []byte(r.secret("flow-network")["network-secret"]), 0o600))
	secret, err := trust.ReadFile(secretFile)
	r.must(err)
	authority, err := secret.Authority(time.Now)
	r.must(err)
	authorityFile = filepath.Join(r.dir, trust.AuthorityFile)
	r.must(os.WriteFile(authorityFile, authority.PEM(), 0o600))
	return authorityFile
}

// trusting returns a transport that verifies a server with only the certificate in a Secret.
func (r *helmRelease) trusting(secret, key, serverName string) *http.Transport {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r.secret(secret)[key]))
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: serverName}}
}

func render(t *testing.T, values string) *helmRelease {
	r := &helmRelease{t: t, dir: t.TempDir(), ports: map[string]int{}}
	args := []string{chartDir, "--set", values}
	if !strings.Contains(values, "joinURL=") {
		args = append(args, "--set", "secrets.create=false", "--set-file", "authority="+r.install(values))
	}
	runHelm(t, append([]string{"lint", "--strict"}, args...)...)
	r.add(runHelm(t, append([]string{"template", "flow"}, args...)...))
	for name, program := range map[string]string{"flow-node": "node", "flowcli": "flowcli"} {
		r.must(os.Symlink(filepath.Join(chaos.Bin(t), program), filepath.Join(r.dir, name)))
	}
	return r
}

func (r *helmRelease) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *helmRelease) all(kind string) []kubeObject {
	return slices.DeleteFunc(slices.Clone(r.objects), func(o kubeObject) bool { return o.Kind != kind })
}

func (r *helmRelease) secret(name string) map[string]string {
	values := map[string]string{}
	for _, o := range r.all("Secret") {
		for key, encoded := range o.Data {
			if value, err := base64.StdEncoding.DecodeString(encoded); err == nil && o.Metadata.Name == name {
				values[key] = string(value)
			}
		}
	}
	return values
}

func (r *helmRelease) port(pod string) int {
	if r.ports[pod] == 0 {
		port, err := testports.Reserve(loopback)
		r.must(err)
		r.ports[pod] = port
	}
	return r.ports[pod]
}

// command returns a pod's process, with its secrets in files and its addresses replaced.
func (r *helmRelease) command(ctx context.Context, pod string, spec podSpec) *exec.Cmd {
	root, container := filepath.Join(r.dir, pod), spec.Containers[0]
	r.must(os.MkdirAll(root, 0o700))
	for _, mount := range container.Mounts {
		r.must(os.MkdirAll(root+mount.Path, 0o700))
		for _, volume := range spec.Volumes {
			for key, value := range r.secret(volume.Secret.Name) {
				if volume.Name == mount.Name {
					r.must(os.WriteFile(filepath.Join(root, mount.Path, key), []byte(value), 0o640))
				}
			}
		}
	}
	local := strings.NewReplacer(append(r.names, "/etc/flow", root+"/etc/flow")...)
	args, env := []string{filepath.Join(r.dir, "flow-node")}, []string{"FLOW_DATA=" + root + "/var/lib/flow", fmt.Sprint("FLOW_PORT=", r.port(pod))}
	if container.Command != nil {
		args = nil
		for _, arg := range container.Command {
			args = append(args, local.Replace(arg))
		}
	}
	if args[0] == "flow-node" {
		args[0] = filepath.Join(r.dir, args[0])
	}
	if pod == "setup" { // it is not a node
		env = nil
	}
	for _, v := range container.Env {
		env = append(env, v.Name+"="+local.Replace(v.Value)+map[string]string{"metadata.name": pod, "status.podIP": loopback}[v.From.Field.Path]+r.secret(v.From.Secret.Name)[v.From.Secret.Key])
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(env, "HOME="+root, "XDG_RUNTIME_DIR="+root, "PATH="+r.dir+":"+os.Getenv("PATH"))
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	return cmd
}

func (r *helmRelease) start(pod string, spec podSpec) {
	var log bytes.Buffer
	ctx, stop := context.WithCancel(context.Background())
	cmd := r.command(ctx, pod, spec)
	cmd.Stdout, cmd.Stderr = &log, &log
	r.must(cmd.Start())
	r.t.Cleanup(func() {
		stop()
		_ = cmd.Wait() // it reports the cancellation
		if r.t.Failed() || strings.Contains(log.String(), "FLOW_") {
			r.t.Errorf("the log of %s, which must not warn of any variable:\n%s", pod, &log)
		}
	})
}

// run runs a shell script in the setup Job's pod.
func (r *helmRelease) run(script string) (string, error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), soon)
	defer cancel()
	cmd := r.command(ctx, "setup", r.all("Job")[0].Spec.Template.Spec)
	if script != "" {
		cmd.Args[2] = script
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r *helmRelease) until(what string, done func() (string, bool)) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*soon)
	defer cancel()
	var last string
	if err := chaos.Poll(ctx, what, func() (ok bool) { last, ok = done(); return ok }); err != nil {
		r.t.Fatalf("%v: %s", err, last)
	}
}

// poll reads a trigger's value as KEDA's metrics-api scaler does.
func (r *helmRelease) poll(trigger map[string]string, server string) (value float64, err error) {
	address, err := url.Parse(trigger["url"])
	r.must(err)
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, "https://"+server+address.RequestURI(), nil)
	r.must(err)
	refs := r.all("TriggerAuthentication")[0].Spec.Secrets
	if len(refs) != 2 || refs[1].Parameter != "ca" || trigger["unsafeSsl"] != "false" {
		r.t.Fatalf("KEDA does not verify the servers: %v, %v", refs, trigger)
	}
	ref := refs[0]
	request.Host = address.Host
	request.Header.Set("Authorization", "Bearer "+r.secret(ref.Name)[ref.Key])
	transport := r.trusting(refs[1].Name, refs[1].Key, address.Hostname())
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	var values map[string]*float64
	if json.Unmarshal(body, &values) != nil || values[trigger["valueLocation"]] == nil {
		return 0, fmt.Errorf("%s: %s", response.Status, body)
	}
	return *values[trigger["valueLocation"]], nil
}

// scrape requests a pod's metrics as Prometheus does for one endpoint of the ServiceMonitor.
func (r *helmRelease) scrape(index int, pod string) {
	r.t.Helper()
	endpoint := r.all("ServiceMonitor")[0].Spec.Endpoints[index]
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, fmt.Sprintf("%s://%s:%d/metrics", cmp.Or(endpoint.Scheme, "http"), loopback, r.port(pod)), nil)
	r.must(err)
	if ref := endpoint.Authorization.Credentials; ref.Name != "" {
		request.Header.Set("Authorization", "Bearer "+r.secret(ref.Name)[ref.Key])
	}
	if endpoint.TLS.Insecure {
		r.t.Error("Prometheus does not verify the servers")
	}
	transport := r.trusting(endpoint.TLS.CA.Secret.Name, endpoint.TLS.CA.Secret.Key, endpoint.TLS.ServerName)
	defer transport.CloseIdleConnections()
	r.until("the metrics of "+pod, func() (string, bool) {
		response, err := transport.RoundTrip(request)
		if err != nil {
			return err.Error(), false
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body), strings.Contains(string(body), "\nflow_ready 1\n")
	})
}

func TestHelmChartNeedsSecretsAndAWayToVerifyTheServers(t *testing.T) {
	t.Parallel()
	const own = "secrets.create=false,"
	for values, want := range map[string]string{
		"servers.replicas=3":                                                    "set secrets.create=false",
		own + "pools.default.maxReplicas=2":                                     "--set-file authority=",
		own + "serviceMonitor.enabled=true":                                     "--set-file authority=",
		own + "authority=authority.pem":                                         "/authority",
		own + "servers.zones={a,b,c}":                                           "set servers.layout",
		own + "servers.zones={a,b,c},servers.layout=perZone":                    "name: flow-server-b",
		own + "servers.replicas=3":                                              "kind: StatefulSet",
		own + "pools.default.maxReplicas=2,keda.unsafeSsl=false":                `unsafeSsl: "false"`,
		own + "serviceMonitor.enabled=true,serviceMonitor.tlsConfig.caFile=/ca": `tlsConfig: {"caFile":"/ca"}`,
	} {
		out, err := tryHelm(t, "template", "flow", chartDir, "--set", values)
		if got := fmt.Sprint(string(out), err); !strings.Contains(got, want) {
			t.Errorf("with %s, want %s, got %.500s", values, want, got)
		}
	}
}

func TestHelmChartStartsANetworkThatScalesFromZero(t *testing.T) {
	runHelm(t, "lint", "--strict", chartDir)
	store, recipient := startBucket(t)
	r := render(t, "backup.to="+strings.ReplaceAll(store.Address("flow"), "=", `\=`)+",backup.existingSecret=s3,backup.keep=30d,backup.recipients={"+recipient+"},"+
		"servers.zones={a,b,c},servers.layout=single,serviceMonitor.enabled=true,pools.train.restricted=true,pools.train.maxReplicas=5,pools.train.resources.fpga=2,pools.train.stopGraceSeconds=100")
	credentials := kubeObject{Kind: "Secret", Data: map[string]string{"credentials": base64.StdEncoding.EncodeToString([]byte(s3test.SecretKey))}}
	credentials.Metadata.Name = "s3"
	r.objects = append(r.objects, credentials)
	servers := map[string]string{"flow-server-0": "zone-a", "flow-server-1": "zone-b", "flow-server-2": "zone-c"}
	api := fmt.Sprint(loopback, ":", r.port("flow-server-0"))
	r.names = []string{"flow-api:7460", api}
	for pod := range servers {
		r.names = append(r.names, pod+".flow-servers:7462", fmt.Sprint(loopback, ":", r.port(pod)+2))
	}
	for pod, zone := range servers {
		// The init container writes this file. It is tested in sim/kubernetes.
		file := filepath.Join(r.dir, pod, "etc/flow-zone/zone")
		r.must(errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(zone+"\n"), 0o600)))
		r.start(pod, r.all("StatefulSet")[0].Spec.Template.Spec)
	}
	for range 2 { // an upgrade runs the Job again
		r.until("the setup Job to succeed", func() (string, bool) { out, err := r.run(""); return out, err == nil })
	}
	demandIs := func(want string) {
		t.Helper()
		r.until("the triggers to read "+want, func() (got string, _ bool) {
			for _, trigger := range r.all("ScaledObject")[0].Spec.Triggers {
				value, err := r.poll(trigger.Metadata, api)
				if err != nil {
					return err.Error(), false
				}
				got += fmt.Sprintf("%s %v/%s;", trigger.Metadata["valueLocation"], value, trigger.Metadata["targetValue"])
			}
			return got, got == want
		})
	}
	asAdmin := func(script string) string {
		t.Helper()
		out, err := r.run(fmt.Sprintf(`cd; flow-node token --data etc/flow/network --user joe | flowcli login "$FLOW_API" --with-token --authority authority.pem; %s`, script))
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return out
	}
	demandIs("cpu 0/2;fpga 0/2;memory 0/4294967296;")
	for pod, zone := range servers {
		r.until(pod+" to have its zone", func() (string, bool) {
			out := asAdmin("flowcli -o json node show " + pod)
			return out, strings.Contains(out, zone)
		})
	}
	r.scrape(0, "flow-server-1")
	r.until("the first base backup", func() (string, bool) { return asAdmin("flowcli status"), len(store.Keys("/base/")) > 0 })

	repository, err := chaos.MakeRepository(t.Context(), "../../examples/processors", filepath.Join(t.TempDir(), "repository"))
	r.must(err)
	asAdmin("flowcli spawn -g " + repository + " -m pyfi.processors.sample --scheduler train --resource fpga=1 -w auto --no-wait")
	demandIs("cpu 1/2;fpga 1/2;memory 0/4294967296;")
	pool := r.all("Deployment")[1].Spec.Template.Spec
	secrets := ""
	for _, v := range pool.Volumes {
		secrets += v.Secret.Name
	}
	if pool.Grace != 115 || secrets != "flow-join-train" {
		t.Errorf("want a grace period of 115 s and no secret except the join token, got %+v", pool)
	}
	r.start("flow-pool-train-1", pool)
	if out := asAdmin(`flowcli run pyfi.processors.sample.do_something '"Helm"'`); !strings.Contains(out, "Helm") {
		t.Errorf("the call printed %s", out)
	}
	r.scrape(1, "flow-pool-train-1")
	r.until("the scale-in script to find the pod idle", func() (string, bool) {
		script := fmt.Sprintf("import scale_in; print(scale_in.is_busy(%q, %d))", loopback, r.port("flow-pool-train-1"))
		cmd := exec.CommandContext(t.Context(), "python3", "-Bc", script)
		cmd.Dir = chartDir + "/files"
		out, _ := cmd.CombinedOutput() // the output includes any error
		return string(out), string(out) == "False\n"
	})
	if out := asAdmin("flowcli -o json scheduler show train"); !strings.Contains(strings.Join(strings.Fields(out), ""), `"restricted":true`) {
		t.Errorf("the scheduler is %s", out)
	}

	// A release in another cluster has only pools, which use a token of the network.
	far := render(t, "joinURL=http://"+api+",pools.train.maxReplicas=2")
	if others := slices.Concat(far.all("StatefulSet"), far.all("Job"), far.all("Secret"), far.all("Service")); len(others) > 0 {
		t.Errorf("the release has %+v", others)
	}
	if got := far.all("ScaledObject")[0].Spec.Triggers[0].Metadata["url"]; got != "http://"+api+"/flow.v1/demand/train?resource=cpu" {
		t.Errorf("KEDA requests %s", got)
	}
	far.objects = append(far.objects, r.all("Secret")...)
	far.start("far-pool-train-1", far.all("Deployment")[1].Spec.Template.Spec)
	r.until("the distant pod to join by URL", func() (string, bool) {
		out := asAdmin("flowcli -o json node show far-pool-train-1 || true")
		return out, strings.Contains(out, `"tunnel"`) && strings.Contains(out, `"up"`)
	})
}
