package features

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// command runs flowcli, and returns its cost and its output.
func (t *trial) command(input string, args ...string) (cost, string, error) {
	var notes strings.Builder
	command := exec.CommandContext(t.ctx, filepath.Join(t.Bin, "flowcli"), args...)
	command.Dir, command.Env, command.Stdin, command.Stderr = t.dir, t.environment(), strings.NewReader(input), &notes
	start := time.Now()
	out, err := command.Output()
	if err != nil {
		return cost{}, "", fmt.Errorf("flowcli %s: %w: %.500s", strings.Join(args, " "), err, &notes)
	}
	return cost{client: command.ProcessState.UserTime() + command.ProcessState.SystemTime(), elapsed: time.Since(start)}, string(out) + notes.String(), nil
}

// flowcli runs a command, and adds its cost to the trial.
func (t *trial) flowcli(input string, args ...string) (string, error) {
	c, out, err := t.command(input, args...)
	t.commands.client += max(0, c.client-t.cliStart.client)
	t.commands.elapsed += min(c.elapsed, t.cliStart.elapsed)
	return out, err
}

// lines returns a line of JSON for each order.
func (t *trial) lines(value func(order) any) string {
	var text strings.Builder
	for _, o := range t.orders {
		text.WriteString(encode(value(o)) + "\n")
	}
	return text.String()
}

// send calls a function with each order, and returns a line for each.
func (t *trial) send(function string, flags ...string) (string, error) {
	return t.flowcli(t.lines(func(o order) any { return o }), append([]string{"run", "go." + function, "--json-lines"}, flags...)...)
}

func countLines(text string, err error) (int, error) { return strings.Count(text, "\n"), err }

// firstNumber returns the first word of a text that is a number.
func firstNumber(text string, err error) (n int, _ error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", "")) {
		if strings.Trim(word, "0123456789") == "" {
			_, scanErr := fmt.Sscan(word, &n)
			return n, errors.Join(err, scanErr)
		}
	}
	return 0, errors.Join(err, fmt.Errorf("the output has no number: %.200s", text))
}

func cliRun(function string) job {
	return func(t *trial) (int, error) { return t.ids(t.send(function)) }
}

func cliList(function string) job {
	return func(t *trial) (int, error) {
		return t.ids(t.flowcli(encode([]any{t.orders}), "task", "run", "-s", "go."+function))
	}
}

func cliItems(t *trial) (int, error) { return cliList("export")(t) }

func cliSubmit(t *trial) (int, error) {
	return countLines(t.send("price", "--no-wait", "--delay", "1h", "--tag", t.tag()))
}

func cliPut(t *trial) (int, error) {
	return t.ids(t.flowcli(t.lines(func(o order) any { return []any{o.ID, o} }), "task", "run", "-s", "go.Account.put", "--json-lines"))
}

func cliAdd(t *trial) (int, error) {
	input := ""
	for chunk := range slices.Chunk(t.orders, entriesPerCall) {
		input += encode([]any{t.customer, chunk}) + "\n"
	}
	out, err := t.flowcli(input, "task", "run", "-s", "go.Ledger.add", "--json-lines")
	return entriesPerCall * strings.Count(out, fmt.Sprintln(entriesPerCall)), err
}

func cliScan(t *trial) (int, error) {
	return countLines(t.flowcli("", "actor", "show", "go.Ledger", t.customer, "--map", "entries", "-o", "jsonl"))
}

func cliFind(t *trial) (int, error) {
	return countLines(t.flowcli("", "ls", "actors", "go.Account", "--where", t.tag(), "-o", "jsonl"))
}

func cliAnswer(t *trial) (int, error) {
	n, err := countLines(t.send("review", "--no-wait", "--tag", t.tag()))
	if err == nil {
		_, err = t.flowcli("", "workflow", "answer", "-s", "go.review", "--tag", t.tag(), "approved", "yes")
	}
	return n, err
}

func cliMap(t *trial) (int, error) {
	if err := t.write("map.yaml", mapWorkflow); err != nil {
		return 0, err
	}
	return t.ids(t.flowcli(encode(t.orders), "workflow", "run", "map.yaml", "--data", "-"))
}

func cliLogs(t *trial) (int, error) {
	out, err := t.flowcli("", "logs", "--tag", t.tag())
	return strings.Count(out, logged) / linesPerLog, err
}

func cliListIDs(t *trial) (int, error) {
	return countLines(t.flowcli("", "ls", "calls", "--tag", t.tag(), "-o", "name"))
}

func cliListArguments(t *trial) (int, error) {
	return t.ids(t.flowcli("", "ls", "calls", "--tag", t.tag(), "-o", "jsonl"))
}

func cliCancel(t *trial) (int, error) {
	return firstNumber(t.flowcli("", "call", "cancel", "--tag", t.tag(), "--unfinished", "--yes"))
}

func cliRedrive(t *trial) (int, error) {
	return firstNumber(t.flowcli("", "dead", "redrive", "-s", "go.fragile"))
}

func cliBackfill(t *trial) (int, error) {
	if _, err := t.flowcli("", "schedule", "set", "go.tick", t.customer, "--cron", daily); err != nil {
		return 0, err
	}
	since, until := t.period()
	return firstNumber(t.flowcli("", "schedule", "backfill", "go.tick", t.customer, "--since", since.Format(time.DateOnly), "--until", until.Format(time.DateOnly)))
}

func cliFile(function string) job {
	return func(t *trial) (int, error) {
		if _, err := t.flowcli("", "run", "go."+function, "--file", "file", "--save", "saved"); err != nil {
			return 0, err
		}
		saved, _ := filepath.Glob(t.path("saved/*")) // the pattern is valid
		data, err := os.Stat(strings.Join(saved, ""))
		if err != nil {
			return 0, err
		}
		return int(data.Size() >> 20), nil
	}
}

func cliAnnounce(t *trial) (int, error) {
	for _, o := range t.orders[:repeats] {
		if _, err := t.flowcli(encode(o), "publish", fmt.Sprint("subscribers.", len(t.orders))); err != nil {
			return 0, err
		}
	}
	return len(t.orders), nil
}

func cliImport(t *trial) (int, error) { return firstNumber(t.flowcli("", "import", "actors.jsonl")) }

func cliExport(t *trial) (int, error) {
	return firstNumber(t.flowcli("", "export", "--class", "go.Account", "--where", t.tag(), "--to", "exported"))
}

func cliErase(t *trial) (int, error) {
	return firstNumber(t.flowcli("", "erase", "--tag", t.tag(), "--reason", "benchmark", "--yes"))
}

func cliDeploy(t *trial) (int, error) {
	out, err := t.spawn(t.customer)
	return strings.Count("\n"+out, "\n"+t.customer+".f"), err
}

func cliUpload(t *trial) (int, error) {
	commit, err := os.ReadFile(t.path("commit"))
	if err != nil {
		return 0, err
	}
	out, err := t.flowcli("", "spawn", "-g", "file://"+t.path("repository"), "-m", "functions", "--name", t.customer, "--prefix", t.customer, "--commit", strings.TrimSpace(string(commit)))
	_, note, _ := strings.Cut(out, "uploading commit ")
	_, note, _ = strings.Cut(note, "(")
	n, err := firstNumber(note, err)
	return n - 1, err // without the module
}
