package builtin

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	netmail "net/mail"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"github.com/wneessen/go-mail"

	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
)

// maxRecipients limits the recipients of one email. Every SMTP server must accept this many.
const maxRecipients = 100

const maxAttachments = 100

// mailer is a connection to an SMTP server, with a fixed sender.
type mailer struct {
	from    *netmail.Address
	host    string
	options []mail.Option
	login   bool
	blobs   string // as in settings
}

func openMail(s settings) (map[string]function, error) {
	if err := s.require("HOST", "FROM"); err != nil {
		return nil, err
	}
	from, err := netmail.ParseAddress(s.Variables["FROM"])
	if err != nil {
		return nil, errors.New("cannot send mail: the environment variable FROM must be an email address, such as Shop <shop@example.com>")
	}
	dial, policy, port := s.dialer().DialContext, mail.TLSMandatory, "587"
	options := []mail.Option{mail.WithTimeout(dialTimeout)}
	auth := mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover)
	switch cmp.Or(s.Variables["TLS"], "starttls") {
	case "starttls":
	case "implicit":
		dial, port = (&tls.Dialer{NetDialer: s.dialer()}).DialContext, "465"
		options = append(options, mail.WithSSL())
		// With a custom dialer, the library assumes plaintext, and would never choose PLAIN or LOGIN.
		auth = mail.WithOpportunisticSMTPAuth(mail.SMTPAuthSCRAMSHA256, mail.SMTPAuthSCRAMSHA1, mail.SMTPAuthNTLM, mail.SMTPAuthCramMD5, mail.SMTPAuthPlain, mail.SMTPAuthLogin)
	case "none":
		policy, port = mail.NoTLS, "25"
	default:
		return nil, errors.New("cannot send mail: the environment variable TLS must be starttls, implicit or none")
	}
	number, err := strconv.ParseUint(cmp.Or(s.Variables["PORT"], port), 10, 16)
	if err != nil {
		return nil, errors.New("cannot send mail: the environment variable PORT must be a port number")
	}
	options = append(options, mail.WithDialContextFunc(dial), mail.WithTLSPolicy(policy), mail.WithPort(int(number)))
	if name := s.Variables["USERNAME"]; name != "" {
		options = append(options, auth, mail.WithUsername(name), mail.WithPassword(s.Variables["PASSWORD"]))
	}
	if _, err := mail.NewClient(s.Variables["HOST"], options...); err != nil {
		return nil, err
	}
	m := &mailer{from: from, host: s.Variables["HOST"], options: options, login: s.Variables["USERNAME"] != "", blobs: s.Blobs}
	return map[string]function{"send": m.send, catalog.Check: s.checkWith(m.probe)}, nil
}

func (m *mailer) probe(ctx context.Context) (string, error) {
	client, err := mail.NewClient(m.host, append(slices.Clone(m.options), mail.WithTimeout(checkTimeout))...)
	if err != nil {
		return "", err
	}
	if err := client.DialWithContext(ctx); err != nil {
		return "", mailFailure(err)
	}
	_ = client.Close() // the login is what matters
	if m.login {
		return "logged in to the mail server", nil
	}
	return "connected to the mail server", nil
}

// addresses is one email address, several separated by commas, or a list of them.
type addresses []string

func (a *addresses) UnmarshalJSON(text []byte) error {
	if one, isString := plainText(text); isString {
		*a = addresses{one}
		return nil
	}
	return json.Unmarshal(text, (*[]string)(a))
}

// parse returns the single addresses. name is that of the argument.
func (a addresses) parse(name string) (all []string, err error) {
	for _, text := range a {
		if strings.TrimSpace(text) == "" {
			continue
		}
		list, err := netmail.ParseAddressList(text)
		if err != nil {
			return nil, invalidf("%s: %.200q is not a valid email address", name, text)
		}
		for _, one := range list {
			all = append(all, one.String())
		}
	}
	return all, nil
}

type mailArguments struct {
	To, Cc, Bcc   addresses
	Subject, Body string
	HTML          bool
	ReplyTo       string `json:"reply_to"`
	Attachments   json.RawMessage
}

func (m *mailer) send(ctx context.Context, c *call) (_ any, err error) {
	var args mailArguments
	if err := c.bind(catalog.Mail, &args); err != nil {
		return nil, err
	}
	message, err := m.compose(args)
	if err != nil {
		return nil, err
	}
	// Every attempt uses the same ID, so that mail programs can recognize a duplicate.
	message.SetMessageIDWithValue(c.id + m.from.Address[strings.LastIndexByte(m.from.Address, '@'):])
	ctx, done := withTimeout(ctx, ioTimeout)
	defer done(&err)
	client, err := mail.NewClient(m.host, m.options...) // a failed login can change a client's settings
	if err != nil {
		return nil, err
	}
	// An error after the delivery must not cause a second email.
	if err := client.DialAndSendWithContext(ctx, message); err != nil && !message.IsDelivered() {
		return nil, mailFailure(err)
	}
	return map[string]string{"message_id": message.GetMessageID()}, nil
}

// mailFailure classifies an error. A 5xx reply is permanent at every stage, including the login.
func mailFailure(err error) error {
	if refused, ok := errors.AsType[*mail.SendError](err); ok {
		return &failure{kind: "MailError", message: err.Error(), retry: refused.ErrorCode() < 500}
	}
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return &failure{kind: "MailError", message: err.Error(), retry: reply.Code < 500}
	}
	if errors.Is(err, mail.ErrNoSupportedAuthDiscovered) {
		return &failure{kind: "MailError", message: "cannot log in: the mail server offers no supported authentication mechanism; PLAIN and LOGIN require TLS"}
	}
	return err
}

func (m *mailer) compose(args mailArguments) (*mail.Msg, error) {
	to, errTo := args.To.parse("to")
	cc, errCc := args.Cc.parse("cc")
	bcc, errBcc := args.Bcc.parse("bcc")
	switch n := len(to) + len(cc) + len(bcc); {
	case cmp.Or(errTo, errCc, errBcc) != nil:
		return nil, cmp.Or(errTo, errCc, errBcc)
	case n == 0 || n > maxRecipients:
		return nil, invalidf("an email needs 1 to %d recipients, but has %d", maxRecipients, n)
	case strings.ContainsAny(args.Subject, "\r\n"):
		return nil, invalidf("the subject must be a single line")
	}
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	err := errors.Join(message.From(m.from.String()), message.To(to...), message.Cc(cc...), message.Bcc(bcc...))
	if args.ReplyTo != "" {
		err = errors.Join(err, message.ReplyTo(args.ReplyTo))
	}
	if err != nil {
		return nil, invalidf("%v", err)
	}
	kind := mail.TypeTextPlain
	if args.HTML {
		kind = mail.TypeTextHTML
	}
	message.Subject(literalHeader(args.Subject))
	message.SetBodyString(kind, args.Body)
	return message, m.attach(message, fieldValues(args.Attachments))
}

func (m *mailer) attach(message *mail.Msg, files []json.RawMessage) error {
	if len(files) > maxAttachments {
		return invalidf("the email has too many attachments: %d (limit %d)", len(files), maxAttachments)
	}
	reader := &contentReader{blobs: m.blobs}
	for _, value := range files {
		file, err := reader.attachment(value)
		if err != nil {
			return withPrefix("attachments", err)
		}
		message.AttachReadSeeker(file.name, bytes.NewReader(file.content), mail.WithFileContentType(mail.ContentType(file.contentType)))
	}
	return nil
}

// literalHeader encodes text that a mail program would otherwise decode as an encoded word (RFC 2047).
func literalHeader(text string) string {
	if !strings.Contains(text, "=?") {
		return text
	}
	const maxRunes = 11 // a word can have 75 bytes
	var words []string
	for part := range slices.Chunk([]rune(text), maxRunes) {
		words = append(words, "=?UTF-8?b?"+base64.StdEncoding.EncodeToString([]byte(string(part)))+"?=")
	}
	return strings.Join(words, " ")
}
