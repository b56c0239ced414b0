//go:build kubernetes

package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// script is a container of the chart that runs as a local process. Its mounts are below root.
type script struct {
	release *release
	root    string
	exited  chan struct{}
	err     error
}

// startScript runs a container with the permissions of its pod's service account.
func (r *release) startScript(pod object, c container, env ...string) *script {
	r.Helper()
	s := &script{release: r, root: r.TempDir(), exited: make(chan struct{})}
	for _, mount := range c.VolumeMounts {
		r.must(os.MkdirAll(s.root+mount.MountPath, 0o700))
		for name, text := range r.volumeFiles(pod, mount.Name) {
			r.must(os.WriteFile(filepath.Join(s.root, mount.MountPath, name), []byte(text), 0o600))
		}
	}
	local := strings.NewReplacer("/etc/", s.root+"/etc/")
	cmd := exec.CommandContext(r.Context(), c.Command[0])
	for _, arg := range c.Command[1:] {
		cmd.Args = append(cmd.Args, local.Replace(arg))
	}
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "KUBERNETES_SERVICE_HOST=" + loopback, fmt.Sprint("KUBERNETES_SERVICE_PORT=", plane.port)}
	for _, v := range c.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+local.Replace(v.Value)+map[string]string{"metadata.uid": pod.Metadata.UID}[v.ValueFrom.FieldRef.FieldPath])
	}
	log, err := os.Create(filepath.Join(s.root, "log"))
	r.must(err)
	defer log.Close()
	cmd.Env, cmd.Stdout, cmd.Stderr = append(cmd.Env, env...), log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	r.must(cmd.Start())
	go func() { s.err = cmd.Wait(); close(s.exited) }()
	r.Cleanup(func() {
		if <-s.exited; r.Failed() {
			r.Logf("the log of %s:\n%s", pod.Metadata.Name, s.read("log"))
		}
	})
	return s
}

func (r *release) volumeFiles(pod object, name string) map[string]string {
	if name == "kubernetes" {
		certificate, err := os.ReadFile(plane.path("apiserver.crt"))
		r.must(err)
		token := r.request("POST", "serviceaccounts/"+pod.Spec.ServiceAccountName+"/token", `{"spec": {}}`).Status.Token
		return map[string]string{"ca.crt": string(certificate), "token": token}
	}
	for _, volume := range pod.Spec.Volumes {
		if volume.Name == name && volume.ConfigMap.Name != "" {
			return r.request("GET", "configmaps/"+volume.ConfigMap.Name, "").Data
		}
	}
	return nil
}

// read returns the text of one of the container's files, or "" if it does not exist.
func (s *script) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.root, name))
	return string(text)
}

func (s *script) awaitLine(line string) {
	s.release.Helper()
	s.release.until(func() error {
		if !strings.Contains(s.read("log"), line+"\n") {
			return fmt.Errorf("the script has not printed %q", line)
		}
		return nil
	})
}

func (s *script) awaitSuccess() {
	s.release.Helper()
	s.release.until(func() error {
		select {
		case <-s.exited:
			return nil
		default:
			return fmt.Errorf("the script has not exited")
		}
	})
	s.release.must(s.err)
}

// startRollout runs the Job that restarts the servers with an image tag.
func (r *release) startRollout(tag string) *script {
	r.Helper()
	var job object
	r.until(func() error {
		for _, job = range r.pods("rollout") {
			if job.Spec.Containers[0].Image == "flow:"+tag {
				return nil
			}
		}
		return fmt.Errorf("no rollout Job has the tag %s", tag)
	})
	return r.startScript(job, job.Spec.Containers[0])
}
