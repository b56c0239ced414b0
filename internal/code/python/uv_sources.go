package python

import (
	"cmp"
	"regexp"
	"runtime"
	"strings"
)

// selectSources replaces each list in [tool.uv.sources] with the source for this node, and removes it if
// there is none. A list stays if the choice depends on more than the platform.
func (p *pyproject) selectSources() {
	for name, source := range p.Tool.UV.Sources {
		list, isList := source.([]map[string]any)
		if items, ok := source.([]any); ok {
			isList = true
			for _, item := range items {
				table, _ := item.(map[string]any)
				list = append(list, table)
			}
		}
		best := markerFalse
		for _, table := range list {
			if value := sourceApplies(table); value > best {
				if best = value; best == markerTrue {
					p.Tool.UV.Sources[name] = table
				}
			}
		}
		if isList && best == markerFalse {
			delete(p.Tool.UV.Sources, name)
		}
	}
}

// dropForeignSources removes each single source whose marker excludes this node.
func (p *pyproject) dropForeignSources() {
	for name, source := range p.Tool.UV.Sources {
		if table, ok := source.(map[string]any); ok && sourceApplies(table) == markerFalse {
			delete(p.Tool.UV.Sources, name)
		}
	}
}

func sourceApplies(source map[string]any) markerValue {
	if source["extra"] != nil || source["group"] != nil { // neither is installed
		return markerFalse
	}
	marker, _ := source["marker"].(string)
	return evaluateMarker(marker, runtime.GOOS, runtime.GOARCH)
}

// markerValue is the value of an environment marker (PEP 508). In this order, "and" is the minimum of
// two values, and "or" is the maximum.
type markerValue int

const (
	markerFalse markerValue = iota
	markerUnknown
	markerTrue
)

// maxMarkerTokens limits the parser's recursion.
const maxMarkerTokens = 1000

var markerToken = regexp.MustCompile(`'[^']*'|"[^"]*"|not\s+in\b|[\w.]+|[=!<>~]+|\S`)

// evaluateMarker evaluates a marker for a platform. Other variables, and invalid markers, are unknown.
func evaluateMarker(marker, goos, goarch string) markerValue {
	machine := map[string]string{"linux/amd64": "x86_64", "darwin/amd64": "x86_64", "linux/arm64": "aarch64"}[goos+"/"+goarch]
	m := markerParser{tokens: markerToken.FindAllString(marker, maxMarkerTokens), variables: map[string]string{
		"sys_platform": goos, "platform_system": strings.ToUpper(goos[:1]) + goos[1:], "platform_machine": cmp.Or(machine, goarch), "os_name": "posix"}}
	if len(m.tokens) == 0 {
		return markerTrue
	}
	if value := m.or(); len(m.tokens) == 0 {
		return value
	}
	return markerUnknown
}

type markerParser struct {
	tokens    []string
	variables map[string]string
}

func (m *markerParser) next() (token string) {
	if len(m.tokens) > 0 {
		token, m.tokens = m.tokens[0], m.tokens[1:]
	}
	return token
}

func (m *markerParser) accept(token string) bool {
	return len(m.tokens) > 0 && m.tokens[0] == token && m.next() == token
}

func (m *markerParser) or() markerValue {
	value := m.and()
	for m.accept("or") {
		value = max(value, m.and())
	}
	return value
}

func (m *markerParser) and() markerValue {
	value := m.comparison()
	for m.accept("and") {
		value = min(value, m.comparison())
	}
	return value
}

func (m *markerParser) comparison() markerValue {
	if m.accept("(") {
		if value := m.or(); m.accept(")") {
			return value
		}
		return markerUnknown
	}
	left, leftKnown := m.operand()
	operator := strings.Join(strings.Fields(m.next()), " ")
	right, rightKnown := m.operand()
	holds, known := map[string]bool{"==": left == right, "!=": left != right, "in": strings.Contains(right, left), "not in": !strings.Contains(right, left)}[operator]
	switch {
	case !known || !leftKnown || !rightKnown:
		return markerUnknown
	case holds:
		return markerTrue
	}
	return markerFalse
}

func (m *markerParser) operand() (value string, known bool) {
	token := m.next()
	if len(token) > 1 && strings.ContainsAny(token[:1], `'"`) {
		return token[1 : len(token)-1], true
	}
	value, known = m.variables[token]
	return value, known
}
