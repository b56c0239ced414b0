//go:build e2e

package features

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

type realOutbox struct {
	c      *contract
	server *sinktest.Server
	dsn    string
	exec   func(sql string)
}

func openOutbox(c *contract) {
	o := &realOutbox{c: c}
	o.server, o.dsn = c.database("broker")
	o.exec = session(c.t, o.dsn)
	c.broker, c.load, c.otherLoad = o, chaos.Sized(600, 10_000), o.writers
	c.cli("add", "source", "in", "--from", "broker/in", "--to", "inbox.*")
}

func (o *realOutbox) kill() { o.server.Kill() }

func (o *realOutbox) start() {
	o.server.Start()
	o.exec = session(o.c.t, o.dsn)
}

func (o *realOutbox) create(table string) {
	o.exec(strings.Replace(outboxTable(o.c.t), "flow_outbox", `"`+table+`"`, 1))
}

func (o *realOutbox) remove(table string) { o.exec(`drop table "` + table + `"`) }

func (o *realOutbox) send(table string, all ...testMessage) {
	rows := make([]string, len(all))
	for i, m := range all {
		rows[i] = fmt.Sprintf(`('inbox.Log.add', '[%q, %s]')`, m.key, m.body)
	}
	o.exec(`insert into "` + table + `" (socket, args) values ` + strings.Join(rows, ", "))
}

func (o *realOutbox) sendBad() int {
	o.send("in", testMessage{key: "actor0", body: "1, 2"})
	return 1
}

func (o *realOutbox) particulars() {
	c := o.c
	// The lock delays the source's delete until another row has the same sequence number.
	c.whilePaused("in", func() {
		o.exec(`truncate "in" restart identity`)
		c.send(1)
		o.exec(`begin; lock "in" in share mode`)
	})
	c.wantLogs(c.want)
	o.exec(`truncate "in" restart identity`)
	c.send(1)
	o.exec("commit")
	c.verify()

	o.exec(`create function keep() returns trigger language plpgsql as 'begin return null; end';
		create trigger keep before delete on "in" for each row execute function keep()`)
	c.send(3)
	c.await("in", messages.SourceFailing, "cannot delete 3 rows")
	o.exec(`drop trigger keep on "in"`)

	o.create("flow_outbox")
	c.cli("add", "source", "outbox", "--from", "broker/flow_outbox", "--to", "inbox.*")
	if err := c.python("testdata/outbox_rejections.py", o.dsn).Run(); err != nil {
		c.t.Error(err)
	}
}

func (c *contract) python(args ...string) *exec.Cmd {
	command := exec.CommandContext(c.t.Context(), chaos.Installed(c.t, "python/bin/python"), args...)
	command.Env, command.Stderr = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+c.address()), os.Stderr
	return command
}

// writers commits and rolls back rows with each library that the Python package supports.
func (o *realOutbox) writers() (check func()) {
	c := o.c
	var want map[string][]string
	written := background(c.t, func() {
		if out, err := c.python("testdata/outbox_writers.py", o.dsn, fmt.Sprint(chaos.Sized(100, 1000))).Output(); err != nil || json.Unmarshal(out, &want) != nil {
			c.t.Errorf("the writers failed: %v\n%s", err, out)
		}
	})
	c.until("the writers to start", func() bool { return len(c.log("psycopg")) > 0 })
	return func() {
		if written(); len(want) != 8 {
			c.t.Fatalf("%d writers have reported", len(want))
		}
		c.until("the table to be empty", func() bool { r := c.report("outbox"); return r != nil && r.Lag != nil && *r.Lag == 0 })
		c.wantLogs(want)
	}
}
