package object

import (
	"context"
	"errors"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// brokerURL is the value of --broker, as the settings of a connection.
type brokerURL struct {
	kind     string   // the connection's type
	env      []string // VARIABLE=VALUE
	password string
}

// parseBrokerURL splits the user and the password from a URL. Its errors never quote the URL. It does
// not use url.Parse, which rejects a list of hosts.
func parseBrokerURL(text string) (b brokerURL, err error) {
	invalid := func(reason string) error {
		return messages.Errorf(messages.Invalid, "read", "--broker", "%s", reason).
			WithHint("use kafka://HOST:PORT,HOST:PORT or amqp://USER:PASSWORD@HOST/VHOST; for other settings, create the connection with flowcli spawn")
	}
	scheme, rest, _ := strings.Cut(text, "://")
	switch scheme {
	case "kafka":
		b.kind = "kafka"
	case "amqp", "amqps", "pyamqp":
		b.kind, scheme = "rabbitmq", strings.TrimPrefix(scheme, "py")
	default:
		return b, invalid("the URL must start with kafka://, amqp://, amqps:// or pyamqp://")
	}
	if at := strings.LastIndexByte(rest, '@'); at >= 0 {
		user, password, _ := strings.Cut(rest[:at], ":")
		user, userErr := url.PathUnescape(user)
		if b.password, err = url.PathUnescape(password); err != nil || userErr != nil {
			return b, invalid("the user or the password contains a % that is not followed by two hexadecimal digits")
		}
		b.env, rest = append(b.env, "USERNAME="+user), rest[at+1:]
	}
	if rest == "" || strings.Contains(rest, "?") {
		return b, invalid("the URL must have a host, and no parameters")
	}
	b.env = append(b.env, "URL="+scheme+"://"+rest)
	return b, nil
}

// createWithBroker creates a source together with its connection, and a secret for the password. After
// an error, it deletes what it has created.
func createWithBroker(ctx context.Context, c *cli.CLI, spawn *cobra.Command, source *messages.Object, address string) (err error) {
	b, err := parseBrokerURL(address)
	if err != nil {
		return err
	}
	net, err := c.Connect()
	if err != nil {
		return err
	}
	name := source.Name + "-broker"
	source.GetSource().From = name + "/" + source.GetSource().From
	if _, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name); err == nil {
		return messages.Errorf(messages.Conflict, "add source", source.Name, "connection %s already exists", name).
			WithHint("to use it, omit --broker and pass --from %s", source.GetSource().From)
	} else if !errors.Is(err, messages.NotFound) {
		return err
	}
	var created []messages.Kind
	defer func() {
		for i := len(created) - 1; i >= 0 && err != nil; i-- {
			if _, failed := net.Delete(ctx, created[i], name, true); failed != nil && !errors.Is(failed, messages.NotFound) {
				c.Notef("%s %s was not deleted again: %v", created[i].Word(), name, failed)
			}
		}
	}()
	flags := []string{"--gitrepo", messages.BuiltinPrefix + b.kind, "--name", name, "--no-wait"}
	for _, pair := range b.env {
		flags = append(flags, "--env", pair)
	}
	if b.password != "" {
		secret := &messages.Object{Name: name, Kind: messages.Kind_KIND_SECRET, Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: b.password}}}
		if _, err := createObject(ctx, c, secret); err != nil {
			return err
		}
		created, flags = append(created, secret.Kind), append(flags, "--secrets", "PASSWORD="+name)
	}
	if _, err := net.Get(ctx, messages.Kind_KIND_QUEUE, name); errors.Is(err, messages.NotFound) {
		created = append(created, messages.Kind_KIND_QUEUE)
	}
	created = append(created, messages.Kind_KIND_PROCESSOR)
	if err := spawnQuietly(ctx, c, spawn, flags); err != nil {
		return err
	}
	made, err := createObject(ctx, c, source)
	if err != nil {
		return err
	}
	created = nil
	return objects.PrintChange(c, "Created", made)
}

// spawnQuietly runs spawn without its output.
func spawnQuietly(ctx context.Context, c *cli.CLI, spawn *cobra.Command, flags []string) error {
	out := c.Out
	c.Out = io.Discard
	defer func() { c.Out = out }()
	spawn.SetContext(ctx)
	if err := spawn.ParseFlags(flags); err != nil {
		return err
	}
	return spawn.RunE(spawn, nil)
}
