package compose

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// form is the syntax of a key's value. Values are compared in normalized form, so 90s equals 1m30s.
type form int

const (
	asText form = iota
	asCapitals
	asNumber
	asSize
	asMillis // a duration, stored in milliseconds
	asSeconds
	asCPUs // a number of CPUs, stored in thousandths; 1 is stored as unset
	asBoolean
	asList
	asPairs // a list of KEY=VALUE, whose values can contain commas; its text is a JSON array
	asSink  // address of a sink
	asJSON
	asOverrides   // code overrides, by function
	asMixins      // source code of functions that the module does not define
	asResources   // amounts, by resource
	asConcurrency // a number, auto or auto:MAX
	asDecimal
)

// normalize returns the normalized form of a value.
func (f form) normalize(written string) (string, error) {
	switch f {
	case asCapitals:
		return strings.ToUpper(written), nil
	case asResources:
		return normalizeResources(written)
	case asSink:
		address, err := sinkurl.Parse(written)
		if err != nil {
			return "", fmt.Errorf("%w; expected %s", err, sinkurl.Forms)
		}
		return address.String(), nil
	case asNumber:
		n, err := strconv.ParseInt(strings.ReplaceAll(written, "_", ""), 10, 64)
		if err != nil {
			return "", fmt.Errorf("%q must be an integer below 2^63", written)
		}
		return strconv.FormatInt(n, 10), nil
	case asConcurrency:
		n, auto, err := messages.ParseConcurrency(strings.ReplaceAll(written, "_", ""))
		if err != nil {
			return "", fmt.Errorf("%q: %w", written, err)
		}
		return (&messages.Processor{Concurrency: n, Auto: auto}).ConcurrencyText(), nil
	case asDecimal:
		n, err := strconv.ParseFloat(written, 64)
		if err != nil {
			return "", fmt.Errorf("%q must be a number, such as 0.5 or 40", written)
		}
		return strconv.FormatFloat(n, 'f', -1, 64), nil
	case asSize:
		n, err := amount.Bytes(written)
		if err != nil {
			return "", fmt.Errorf("%q: %w", written, err)
		}
		return strconv.FormatInt(n, 10), nil
	case asCPUs:
		n, err := strconv.ParseFloat(written, 64)
		if err != nil || !(n >= 0.001 && n <= model.MaxConcurrency) {
			return "", fmt.Errorf("%q must be a number of CPUs, such as 0.05 or 4", written)
		}
		return cpus(int64(math.Round(n * 1000))), nil
	case asMillis, asSeconds:
		return normalizeDuration(written, f.unit())
	case asBoolean:
		on, err := strconv.ParseBool(strings.ToLower(written))
		if err != nil {
			return "", fmt.Errorf("%q must be true or false", written)
		}
		return strconv.FormatBool(on), nil
	case asJSON:
		var tight bytes.Buffer
		if json.Compact(&tight, []byte(written)) != nil {
			return "", fmt.Errorf("%.40q is not valid JSON", written)
		}
		return tight.String(), nil
	}
	return written, nil
}

func (f form) unit() time.Duration {
	if f == asSeconds {
		return time.Second
	}
	return time.Millisecond
}

// normalizeDuration rejects a number without a unit. It would be ambiguous, because the API uses
// milliseconds and flowcli uses seconds.
func normalizeDuration(written string, unit time.Duration) (string, error) {
	if written == "0" {
		return written, nil
	}
	d, err := amount.Duration(written, 0)
	if err != nil {
		return "", fmt.Errorf("%q: %w", written, err)
	}
	if d%unit != 0 {
		return "", fmt.Errorf("%q must be a multiple of %s", written, unit)
	}
	return duration(d), nil
}

// duration formats a duration as 1h instead of 1h0m0s.
func duration(d time.Duration) string {
	if d == 0 {
		return "0"
	}
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// cpus formats thousandths of a CPU as a decimal.
func cpus(thousandths int64) string {
	if thousandths == 0 {
		thousandths = 1000
	}
	return strconv.FormatFloat(float64(thousandths)/1000, 'f', -1, 64)
}

// at resolves a field of an object to its containing message and descriptor.
func at(o protoreflect.Message, path string) (protoreflect.Message, protoreflect.FieldDescriptor) {
	if spec, rest, nested := strings.Cut(path, "."); nested {
		o, path = o.Mutable(o.Descriptor().Fields().ByName(protoreflect.Name(spec))).Message(), rest
	}
	return o, o.Descriptor().Fields().ByName(protoreflect.Name(path))
}

// read returns the value of a key's field as text.
func (w word) read(o *messages.Object) string {
	m, field := at(o.ProtoReflect(), w.field)
	if field.HasOptionalKeyword() && !m.Has(field) {
		return ""
	}
	value := m.Get(field)
	switch w.form {
	case asMillis, asSeconds:
		return duration(time.Duration(value.Int()) * w.form.unit())
	case asCPUs:
		return cpus(value.Int())
	case asConcurrency:
		return o.GetProcessor().ConcurrencyText()
	case asDecimal:
		return strconv.FormatFloat(value.Float(), 'f', -1, 64)
	case asOverrides, asMixins:
		return readOverrides(o.GetProcessor().GetOverrides(), w.form == asMixins)
	case asResources:
		return readResources(value.Map())
	case asPairs:
		var pairs []string
		for i := range value.List().Len() {
			pairs = append(pairs, value.List().Get(i).String())
		}
		return pairsText(pairs)
	case asList:
		var words []string
		for i := range value.List().Len() {
			words = append(words, value.List().Get(i).String())
		}
		return strings.Join(words, ", ")
	case asJSON:
		if text, err := w.form.normalize(value.String()); err == nil {
			return text
		}
	}
	return fmt.Sprint(value.Interface())
}

// write stores a normalized value in a key's field.
func (w word) write(o *messages.Object, text string) error {
	m, field := at(o.ProtoReflect(), w.field)
	switch {
	case w.form == asOverrides || w.form == asMixins:
		return writeOverrides(o.GetProcessor(), text, w.form == asMixins)
	case text == "":
		m.Clear(field)
		return nil
	case w.form == asResources:
		return writeResources(m, field, text)
	case w.form == asConcurrency:
		var err error
		o.GetProcessor().Concurrency, o.GetProcessor().Auto, err = messages.ParseConcurrency(text)
		return err
	case w.form == asDecimal:
		n, err := strconv.ParseFloat(text, 64)
		m.Set(field, protoreflect.ValueOfFloat64(n))
		return err
	case w.form == asPairs:
		list := m.NewField(field)
		for _, pair := range pairsIn(text) {
			list.List().Append(protoreflect.ValueOfString(pair))
		}
		m.Set(field, list)
		return nil
	case w.form == asList:
		list := m.NewField(field)
		for part := range strings.SplitSeq(text, ",") {
			list.List().Append(protoreflect.ValueOfString(strings.TrimSpace(part)))
		}
		m.Set(field, list)
		return nil
	case w.form == asBoolean:
		m.Set(field, protoreflect.ValueOfBool(text == "true"))
		return nil
	case field.Kind() == protoreflect.StringKind:
		m.Set(field, protoreflect.ValueOfString(text))
		return nil
	}
	return w.writeNumber(m, field, text)
}

func (w word) writeNumber(m protoreflect.Message, field protoreflect.FieldDescriptor, text string) error {
	n, err := strconv.ParseInt(text, 10, 64)
	if w.form == asMillis || w.form == asSeconds {
		var d time.Duration
		d, err = amount.Duration(text, w.form.unit())
		n = int64(d / w.form.unit())
	}
	if w.form == asCPUs {
		var whole float64
		whole, err = strconv.ParseFloat(text, 64)
		if n = int64(math.Round(whole * 1000)); n == 1000 {
			n = 0
		}
	}
	if err != nil {
		return err
	}
	if field.Kind() == protoreflect.Uint32Kind {
		if int64(uint32(n)) != n {
			return fmt.Errorf("%s is out of range: %s", w.name, text)
		}
		m.Set(field, protoreflect.ValueOfUint32(uint32(n)))
		return nil
	}
	if field.Kind() != protoreflect.Int32Kind {
		m.Set(field, protoreflect.ValueOfInt64(n))
		return nil
	}
	if int64(int32(n)) != n {
		return fmt.Errorf("%s is too large: %s", w.name, text)
	}
	m.Set(field, protoreflect.ValueOfInt32(int32(n)))
	return nil
}

// readOverrides returns the code overrides as a JSON object keyed by function.
func readOverrides(all []*messages.Override, mixin bool) string {
	texts := map[string]string{}
	for _, o := range all {
		if o.Mixin == mixin {
			texts[o.Function] = o.Code
		}
	}
	if len(texts) == 0 {
		return ""
	}
	return encodeJSON(texts)
}

// writeOverrides replaces the code overrides. An unchanged override keeps its version.
func writeOverrides(p *messages.Processor, text string, mixin bool) error {
	texts := map[string]string{}
	if text != "" {
		if err := json.Unmarshal([]byte(text), &texts); err != nil {
			return err
		}
	}
	var next []*messages.Override
	for _, o := range p.Overrides {
		code, there := texts[o.Function]
		switch {
		case o.Mixin != mixin:
			next = append(next, o)
		case there && code == o.Code:
			next = append(next, o)
			delete(texts, o.Function)
		case there:
			next = append(next, &messages.Override{Function: o.Function, Code: code, Mixin: mixin, Version: o.Version + 1})
			delete(texts, o.Function)
		}
	}
	for function, code := range texts {
		next = append(next, &messages.Override{Function: function, Code: code, Mixin: mixin, Version: 1})
	}
	slices.SortFunc(next, func(a, b *messages.Override) int { return strings.Compare(a.Function, b.Function) })
	p.Overrides = next
	return nil
}

// encodeJSON encodes a value without escaping < and >.
func encodeJSON(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(err) // strings and numbers always encode
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func pairsText(pairs []string) string {
	if len(pairs) == 0 {
		return ""
	}
	text, _ := json.Marshal(pairs) // strings always have a JSON form
	return string(text)
}

// pairsIn is the inverse of pairsText. Any other text is a single pair.
func pairsIn(text string) (pairs []string) {
	if text != "" && json.Unmarshal([]byte(text), &pairs) != nil {
		return []string{text}
	}
	return pairs
}
