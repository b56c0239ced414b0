package container

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// podman and docker both accept these options, and a path can contain a comma.
func TestCommandOfAPlainContainer(t *testing.T) {
	spec := Spec{Engine: "/usr/bin/docker", Image: "python@sha256:aa", User: "7:7", Name: "w", Node: "n1", Processor: "p1",
		Program: "/inside", Dir: "/own", Writable: []string{"/own"}, ReadOnly: []string{"/code, new"}, Variables: []string{"A=b"}}
	want := strings.Fields("/usr/bin/docker run --rm --name w --label flow.node=n1 --label flow.processor=p1 --network host --security-opt label=disable" +
		" --log-driver none --workdir /own --entrypoint /inside --user 7:7 --env A=b --mount type=bind,source=/own,target=/own --mount")
	want = append(want, `type=bind,"source=/code, new","target=/code, new",readonly`, "python@sha256:aa", "argument")
	if got := spec.Command("argument"); !slices.Equal(got, want) {
		t.Errorf("got\n%q\nwant\n%q", got, want)
	}
}

func TestEachSettingHasItsFlags(t *testing.T) {
	for want, spec := range map[string]Spec{
		" --user 60578:60578 --cap-drop ALL --security-opt no-new-privileges ": {Container: *messages.Container{}.For(60578)},

		" --memory 1073741824 --memory-swap 1073741824 ": {Memory: 1 << 30},
		" --pids-limit 100 ":                             {Processes: 100},
		" --shm-size 4096 ":                              {SharedMemory: 4096},
		" --network none ":                               {Offline: true},
		" --env-file /dev/stdin ":                        {VariablesFromStdin: true},
		" --entrypoint python3 image":                    {User: ImageUser, Program: "python3", Image: "image"},
	} {
		if got := strings.Join(spec.Command(), " "); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestReasonIsTheEnginesErrorWithoutItsHelp(t *testing.T) {
	for output, want := range map[string]string{
		"": "",
		"docker: no such device\n\nRun 'docker run --help' for more information\n": "docker: no such device",
		"docker: no such device.\nSee 'docker run --help'.\n":                      "docker: no such device.",
		"ERRO[0000] newuidmap: not permitted\nError: cannot set up namespace\n":    "ERRO[0000] newuidmap: not permitted; cannot set up namespace",
		"1\n2\n3\n4\n": "2; 3; 4",
		"é" + strings.Repeat("x", maxReasonBytes-1): strings.Repeat("x", maxReasonBytes-1),
	} {
		if got := Reason(output); got != want {
			t.Errorf("Reason(%q) = %q, want %q", output, got, want)
		}
	}
}
