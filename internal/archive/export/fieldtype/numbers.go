package fieldtype

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages/indexkey"
)

var (
	errNumber = errors.New("is not a number")

	// The groups of digits are those of 1,234,567 and of 12,34,567.
	groupedDigits = regexp.MustCompile(`^[1-9](\d{0,2}(,\d{3})*|\d?(,\d\d)+),\d{3}$`)
	exponentPart  = regexp.MustCompile(`^[+-]?\d{1,4}$`)
)

func isDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

// ReadNumber returns a number as JSON. It keeps trailing zeros.
func ReadNumber(text string, l Locale) (string, error) {
	mark, separators := ".", ",' \u00a0\u202f\u2009\u2019"
	if l.DecimalComma {
		mark, separators = ",", "."+separators[1:]
	}
	rest, isNegative := strings.CutPrefix(strings.Replace(text, "\u2212", "-", 1), "-")
	if !isNegative {
		rest = strings.TrimPrefix(rest, "+")
	}
	mantissa, exponent, hasExponent := strings.Cut(strings.ToLower(rest), "e")
	whole, fraction, _ := strings.Cut(mantissa, mark)
	if at := strings.IndexAny(whole, separators); at >= 0 {
		groups := strings.Split(whole, string([]rune(whole[at:])[0]))
		if hasExponent || !groupedDigits.MatchString(strings.Join(groups, ",")) {
			return "", errNumber
		}
		whole = strings.Join(groups, "")
	}
	if whole+fraction == "" || !isDigits(whole) || !isDigits(fraction) || hasExponent && !exponentPart.MatchString(exponent) {
		return "", errNumber
	}
	number := cmp.Or(strings.TrimLeft(whole, "0"), "0")
	if isNegative {
		number = "-" + number
	}
	if fraction != "" {
		number += "." + fraction
	}
	if hasExponent {
		number += "e" + exponent
	}
	return number, nil
}

func (c *Class) number(t *Type, text string, l Locale) (string, error) {
	if t.Format == "decimal" && !c.IsGo && (text == "NaN" || strings.TrimPrefix(text, "-") == "Infinity") {
		return Quote(text), nil
	}
	number, err := ReadNumber(text, l)
	if err != nil {
		return "", err
	}
	if err := t.checkRange(number); err != nil {
		return "", err
	}
	switch {
	case t.Format == "decimal":
		return Quote(c.decimal(number)), nil
	case t.Kind == "integer":
		return integer(number, c.IsGo && t.Maximum == "")
	case t.Inferred && isDigits(strings.TrimPrefix(number, "-")): // such a field can hold an integer of any size
		return number, nil
	}
	// An index compares exactly, so it must have the digits that a method reads.
	f, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return "", errors.New("is too large for a floating-point number")
	}
	rounded, err := json.Marshal(f)
	return string(rounded), err
}

func integer(number string, isInt64 bool) (string, error) {
	if strings.Contains(number, "e") {
		return "", errors.New("is not written as an integer, and may have lost digits")
	}
	whole, fraction, _ := strings.Cut(number, ".")
	if strings.Trim(fraction, "0") != "" {
		return "", errors.New("is not an integer")
	}
	if _, err := strconv.ParseInt(whole, 10, 64); err != nil && isInt64 {
		return "", errors.New("does not fit in 64 bits")
	}
	if whole == "-0" {
		whole = "0"
	}
	return whole, nil
}

// decimal spells a JSON number as Python's Decimal does. For Go, it uses no exponent and no trailing zeros.
func (c *Class) decimal(number string) string {
	unsigned := strings.TrimPrefix(number, "-")
	sign := number[:len(number)-len(unsigned)]
	mantissa, written, _ := strings.Cut(unsigned, "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	exponent, _ := strconv.Atoi(written) // 0 if there is none
	digits := cmp.Or(strings.TrimLeft(whole+fraction, "0"), "0")
	exponent -= len(fraction)
	point := len(digits) + exponent
	switch {
	case c.IsGo && digits == "0":
		return digits
	case !c.IsGo && (exponent > 0 || point <= -6):
		return fmt.Sprintf("%s%sE%+d", sign, strings.TrimSuffix(digits[:1]+"."+digits[1:], "."), point-1)
	case exponent >= 0:
		return sign + digits + strings.Repeat("0", exponent)
	case point <= 0:
		digits, point = strings.Repeat("0", 1-point)+digits, 1
	}
	if fraction = digits[point:]; c.IsGo {
		fraction = strings.TrimRight(fraction, "0")
	}
	return strings.TrimSuffix(sign+digits[:point]+"."+fraction, ".")
}

func (t *Type) checkRange(number string) error {
	key := indexkey.Encode([]byte(number))
	compare := func(limit json.Number) int { return bytes.Compare(key, indexkey.Encode([]byte(limit))) }
	switch {
	case key == nil:
		return fmt.Errorf("has too many digits (limit %d)", indexkey.MaxSorted)
	case t.Minimum != "" && compare(t.Minimum) < 0:
		return fmt.Errorf("is less than %s", t.Minimum)
	case t.Maximum != "" && compare(t.Maximum) > 0:
		return fmt.Errorf("is greater than %s", t.Maximum)
	case t.ExclusiveMinimum != "" && compare(t.ExclusiveMinimum) <= 0:
		return fmt.Errorf("is not greater than %s", t.ExclusiveMinimum)
	case t.ExclusiveMaximum != "" && compare(t.ExclusiveMaximum) >= 0:
		return fmt.Errorf("is not less than %s", t.ExclusiveMaximum)
	}
	return nil
}

func checkLength(n int, least, most json.Number) error {
	if least+most == "" {
		return nil
	}
	if err := (&Type{Minimum: least, Maximum: most}).checkRange(strconv.Itoa(n)); err != nil {
		return fmt.Errorf("has the length %d, which %w", n, err)
	}
	return nil
}
