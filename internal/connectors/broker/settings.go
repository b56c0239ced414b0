package broker

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"strconv"
)

// Settings is the configuration of a connection.
type Settings struct {
	Type       string            // such as kafka
	Variables  map[string]string // including secrets
	Restricted bool              // a user who is not an admin configured it
}

// Equal reports whether two settings are the same.
func (s Settings) Equal(other Settings) bool {
	return s.Type == other.Type && s.Restricted == other.Restricted && maps.Equal(s.Variables, other.Variables)
}

// Require returns an error that names the first missing variable.
func (s Settings) Require(names ...string) error {
	for _, name := range names {
		if s.Variables[name] == "" {
			return fmt.Errorf("the variable %[1]s is not set; set it with --secret %[1]s=SECRET_NAME or --env %[1]s=VALUE", name)
		}
	}
	return nil
}

// Flag returns a variable that is true or false. The default is false.
func (s Settings) Flag(name string) (bool, error) {
	if s.Variables[name] == "" {
		return false, nil
	}
	on, err := strconv.ParseBool(s.Variables[name])
	if err != nil {
		return false, fmt.Errorf("the variable %s must be true or false", name)
	}
	return on, nil
}

// TLS returns the configuration that the variables TLS, CA, CERT and KEY describe. It returns nil if
// none of them is set and TLS is not required.
func (s Settings) TLS(required bool) (*tls.Config, error) {
	v := s.Variables
	on, err := s.Flag("TLS")
	if err != nil || !on && !required && v["CA"]+v["CERT"]+v["KEY"] == "" {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if v["CA"] != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(v["CA"])) {
			return nil, errors.New("the variable CA must contain certificates as PEM text")
		}
	}
	if v["CERT"]+v["KEY"] != "" {
		pair, err := tls.X509KeyPair([]byte(v["CERT"]), []byte(v["KEY"]))
		if err != nil {
			return nil, errors.New("the variables CERT and KEY must contain a certificate and its private key as PEM text")
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
