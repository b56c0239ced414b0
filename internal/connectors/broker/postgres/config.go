package postgres

import (
	"crypto/tls"
	"errors"
	"net/url"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// restrictedParameters are those that the DSN of a restricted connection can have. Some others, such as
// passfile and sslkey, make the driver read a file on the node.
var restrictedParameters = []string{"host", "port", "dbname", "user", "password", "application_name", "channel_binding", "connect_timeout", "options",
	"require_auth", "search_path", "sslmode", "sslnegotiation", "sslsni", "statement_timeout", "target_session_attrs", "timezone"}

// Config returns the driver's configuration for a sql connection.
func Config(s broker.Settings) (*pgconn.Config, error) {
	if err := s.Require("DSN"); err != nil {
		return nil, err
	}
	var options pgconn.ParseConfigOptions
	reason := "the variable DSN must be a PostgreSQL address, such as postgres://USER:PASSWORD@HOST/DATABASE"
	if s.Restricted {
		options.ConnStringAllowedKeys = restrictedParameters
		reason += "; only an admin can use parameters other than " + strings.Join(restrictedParameters, ", ")
	}
	config, err := pgconn.ParseConfigWithOptions(strings.TrimSpace(s.Variables["DSN"]), options)
	if err != nil {
		return nil, errors.New(reason) // the driver's error could contain the password
	}
	config.DialFunc = s.Dialer().DialContext
	config.RuntimeParams["client_encoding"] = "UTF8"
	return config, nil
}

var escape = regexp.MustCompile(`\\(.)`)

// dropNodeCredentials removes the password and the client certificate that the driver has found in
// the node's environment or home directory. A source runs inside the node, which cannot unset them.
func dropNodeCredentials(config *pgconn.Config, s broker.Settings) {
	dsn := s.Variables["DSN"]
	decoded, _ := url.PathUnescape(dsn) // empty if the DSN is not a URL
	if !strings.Contains(dsn+"\x00"+decoded+"\x00"+escape.ReplaceAllString(dsn, "$1"), config.Password) {
		config.Password = ""
	}
	if !s.Restricted && strings.Contains(dsn, "sslcert") {
		return
	}
	all := []*tls.Config{config.TLSConfig}
	for _, fallback := range config.Fallbacks {
		all = append(all, fallback.TLSConfig)
	}
	for _, c := range all {
		if c != nil {
			c.Certificates, c.GetClientCertificate = nil, nil
		}
	}
}
