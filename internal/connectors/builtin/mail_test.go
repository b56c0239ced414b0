package builtin

import (
	"mime"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
)

// fakeSMTP accepts emails, except to gone@ and busy@. It sends the commands and text of each accepted
// one to a channel.
func fakeSMTP(t *testing.T) (port string, received chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	received = make(chan string, 16)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go converse(textproto.NewConn(conn), received)
		}
	}()
	_, port, _ = net.SplitHostPort(l.Addr().String())
	return port, received
}

func converse(c *textproto.Conn, received chan<- string) {
	defer func() { _ = c.Close() }()
	transcript := ""
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		transcript, reply = transcript+line+"\n", "250 ok"
		switch {
		case err != nil:
			return
		case line == "QUIT":
			reply = "221 bye"
		case strings.Contains(line, "<gone@"):
			reply = "550 no such user"
		case strings.Contains(line, "<busy@"):
			reply = "451 try later"
		case line == "DATA" && c.PrintfLine("354 go on") == nil:
			text, _ := c.ReadDotBytes()
			received <- transcript + string(text)
		}
	}
}

func TestMail(t *testing.T) {
	port, received := fakeSMTP(t)
	variables := map[string]string{"HOST": "127.0.0.1", "PORT": port, "FROM": "Shop <shop@example.com>", "TLS": "none"}
	c := connect(t, settings{Source: "mail", Variables: variables})
	c.want("send", `{"to": "Ada <ada@example.com>, bob@example.com", "bcc": ["eve@example.com"], "subject": "Café", "body": "<b>Paid</b>", "html": true}`, `@example.com>"}`)
	if t.Failed() {
		return
	}
	got := <-received
	for _, want := range []string{"MAIL FROM:<shop@example.com>", "RCPT TO:<ada@example.com>", "RCPT TO:<bob@example.com>", "RCPT TO:<eve@example.com>",
		"Message-ID: <" + c.last.String() + "@example.com>", "Caf=C3=A9", "Content-Type: text/html", "<b>Paid</b>"} {
		if strings.Count(got, want) != 1 {
			t.Errorf("the email should contain %q once:\n%s", want, got)
		}
	}
	if strings.Count(got, "eve@") != 1 {
		t.Errorf("the email shows a hidden recipient:\n%s", got)
	}
	c.want("send", `{"to": "a@example.com", "subject": "a\r\nFrom: boss@example.com", "body": ""}`, "InvalidArgument: the subject must be a single line")
	c.want("send", `{"to": "a@example.com\r\nFrom: boss@example.com", "subject": "", "body": ""}`, "not a valid email address")
	c.want("send", `{"to": [], "subject": "", "body": ""}`, "needs 1 to 100 recipients")
	c.want("send", `{"to": "busy@example.com", "subject": "", "body": ""}`, "retry 0 MailError")
	c.send(worker.Work{Function: "send"}, `{"to": "gone@example.com", "subject": "", "body": ""}`)
	if got := c.outcome(); !strings.HasPrefix(got, "MailError") {
		t.Errorf("a permanent rejection: got %s", got)
	}
	delete(variables, "TLS")
	connect(t, settings{Source: "mail", Variables: variables}).want("send", `{"to": "a@example.com", "subject": "", "body": ""}`, "STARTTLS")
	if len(received) > 0 {
		t.Errorf("the server received another email:\n%s", <-received)
	}
}

func TestSubjectStaysText(t *testing.T) {
	const subject = "Re: =?utf-8?q?paid?= in full"
	port, received := fakeSMTP(t)
	c := connect(t, settings{Source: "mail", Variables: map[string]string{"HOST": "127.0.0.1", "PORT": port, "FROM": "shop@example.com", "TLS": "none"}})
	if c.want("send", `{"to": "ada@example.com", "subject": "`+subject+`", "body": "."}`, `@example.com>"}`); t.Failed() {
		return
	}
	_, text, _ := strings.Cut(<-received, "DATA\n")
	message, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject")); got != subject {
		t.Errorf("the subject arrives as %q (%v)", got, err)
	}
}
