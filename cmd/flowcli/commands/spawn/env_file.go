package spawn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/textfile"
)

var (
	envEntry = regexp.MustCompile(`^[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=` +
		`(?:[ \t]*'([^']*)'[ \t]*(?:#[^\r\n]*)?|[ \t]*"((?s:[^"\\]|\\.)*)"[ \t]*(?:#[^\r\n]*)?|[ \t]+#[^\r\n]*|` +
		`[ \t]*([^'"\s][^\r\n]*?)??[ \t]*(?:[ \t]#[^\r\n]*)?)(?:[\r\n]|$)`)
	envComment   = regexp.MustCompile(`^[ \t]*(?:#[^\r\n]*)?(?:[\r\n]|$)`)
	envReference = regexp.MustCompile(`\$\{\w+\}`)
	envEscapes   = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\"`, `"`, `\\`, `\`)
)

// parseEnvFile parses a .env file. Only ${NAME} is expanded, because keys and passwords often contain
// a dollar sign. Errors never quote a value.
func parseEnvFile(text string) (map[string]string, error) {
	text = strings.ReplaceAll(strings.TrimPrefix(text, "\uFEFF"), "\r\n", "\n")
	found := map[string]string{}
	for line := 1; text != ""; {
		entry := envComment.FindString(text)
		if entry == "" {
			m := envEntry.FindStringSubmatch(text)
			if m == nil {
				return nil, fmt.Errorf("line %d: expected VARIABLE=VALUE, with matching quotes", line)
			}
			if value := m[2] + m[3] + m[4]; !utf8.ValidString(value) {
				return nil, fmt.Errorf("line %d: the value is not valid UTF-8; save the file as UTF-8", line)
			}
			unknown := ""
			found[m[1]] = m[2] + envReference.ReplaceAllStringFunc(envEscapes.Replace(m[3])+m[4], func(reference string) string {
				value, ok := found[reference[2:len(reference)-1]]
				if !ok {
					unknown = reference
				}
				return value
			})
			if unknown != "" {
				return nil, fmt.Errorf("line %d: cannot expand %s, because no earlier line sets that variable; to prevent expansion, put the value in single quotes", line, unknown)
			}
			entry = m[0]
		}
		line, text = line+strings.Count(entry, "\n")+strings.Count(entry, "\r"), text[len(entry):]
	}
	return found, nil
}

// ReadEnvFile returns the variables in a file, or nil for an empty path.
func ReadEnvFile(path string) (map[string]string, error) {
	if path == "" {
		return nil, nil
	}
	const op = "read --env-file"
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, "", "%v", err)
	}
	found, err := parseEnvFile(textfile.Decode(text))
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, path, "%v", err)
	}
	if len(found) > messages.MaxAppSecrets {
		return nil, messages.Errorf(messages.Invalid, op, path, "too many variables: %d (limit %d)", len(found), messages.MaxAppSecrets)
	}
	for _, variable := range slices.Sorted(maps.Keys(found)) {
		if strings.HasPrefix(variable, "FLOW_") {
			return nil, messages.Errorf(messages.Invalid, op, path, "variable %s is reserved: names that start with FLOW_ are set by the node", variable)
		}
	}
	return found, nil
}

// storeEnvFile stores the variables of --env-file as secrets named PROCESSOR.VARIABLE. They replace
// those of an earlier file. --env and --secret take precedence.
func (s *spawning) storeEnvFile(ctx context.Context) error {
	if s.envFile == nil {
		return nil
	}
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if err != nil && !errors.Is(err, messages.NotFound) {
		return err
	}
	p, has := s.processor.GetProcessor(), there.GetObject().GetProcessor()
	variableOf := func(text string) string { return strings.SplitN(text, "=", 2)[0] }
	if !slices.Contains(s.paths, "processor.secrets") {
		p.Secrets = slices.DeleteFunc(slices.Clone(has.GetSecrets()), func(text string) bool {
			return text == variableOf(text)+"="+s.processor.Name+"."+variableOf(text)
		})
	}
	if !slices.Contains(s.paths, "processor.env") { // an empty value came from an earlier file
		p.Env = slices.DeleteFunc(slices.Clone(has.GetEnv()), func(text string) bool { return text == variableOf(text)+"=" })
	}
	taken := slices.Concat(p.Secrets, p.Env)
	for _, variable := range slices.Sorted(maps.Keys(s.envFile)) {
		switch name, value := s.processor.Name+"."+variable, s.envFile[variable]; {
		case slices.ContainsFunc(taken, func(text string) bool { return variableOf(text) == variable }):
			s.c.Notef("variable %s in the --env-file is ignored, because it is also set with --env or --secret", variable)
		case value == "": // a secret cannot be empty
			p.Env = append(p.Env, variable+"=")
		default:
			if err := s.putSecret(ctx, name, value); err != nil {
				return err
			}
			p.Secrets = append(p.Secrets, variable+"="+name)
		}
	}
	s.sendIf(!slices.Equal(p.Secrets, has.GetSecrets()), "processor.secrets")
	s.sendIf(!slices.Equal(p.Env, has.GetEnv()), "processor.env")
	return nil
}

func (s *spawning) putSecret(ctx context.Context, name, value string) error {
	secret := &messages.Object{Name: name, Kind: messages.Kind_KIND_SECRET, Owner: s.c.User, Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: value}}}
	_, err := s.net.Get(ctx, secret.Kind, name)
	if errors.Is(err, messages.NotFound) {
		_, err = s.net.Create(ctx, secret)
	} else if err == nil {
		_, err = s.net.Update(ctx, &messages.UpdateRequest{Kind: secret.Kind, Name: name, Object: secret, Fields: []string{kinds.SecretValuePath}})
	}
	return err
}
