// Package indexkey converts the values of indexed attributes to a binary form that sorts like them, and
// parses the conditions of lookups.
//
// Numbers come first, and compare exactly. Booleans count as 0 and 1. Strings follow, by code point.
package indexkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"strconv"
	"unicode/utf8"
)

// MaxSorted is the number of bytes by which strings sort, and the limit for a number's digits.
const MaxSorted = 256

// Each key starts with one of these bytes, and no key is a prefix of another.
//
//	zero
//	positive exponent(4) digits 0     the number 0.DIGITS times ten to the exponent
//	negative …                        the same, with all bits inverted
//	text bytes 0 0                    each byte is incremented, which UTF-8 has room for
//	text bytes 0 1 hash(32)           a string that is longer than MaxSorted
//	byValue number                    a declared decimal, or the seconds of a declared time
const (
	negative = 1 + iota
	zero
	positive
	text
	byValue

	// FirstMark and the bytes above it are whole keys, for entries that have no value.
	FirstMark
)

const exponentSize = 4

// Encode returns the key of a valid JSON value. It returns nil for null, lists and objects.
func Encode(value []byte) []byte {
	switch {
	case len(value) == 0:
		return nil
	case value[0] == '"':
		return encodeString(value)
	case value[0] == 't':
		return encodeNumber([]byte("1"))
	case value[0] == 'f':
		return []byte{zero}
	case value[0] == '-' || '0' <= value[0] && value[0] <= '9':
		return encodeNumber(value)
	}
	return nil
}

func encodeString(value []byte) []byte {
	if !utf8.Valid(value) {
		return nil
	}
	s := value[1 : len(value)-1]
	if bytes.IndexByte(s, '\\') >= 0 {
		var unescaped string
		if json.Unmarshal(value, &unescaped) != nil {
			return nil
		}
		s = []byte(unescaped)
	}
	sorted := s[:min(len(s), MaxSorted)]
	key := append(make([]byte, 0, len(sorted)+3), text)
	for _, b := range sorted {
		key = append(key, b+1)
	}
	if len(s) <= MaxSorted {
		return append(key, 0, 0)
	}
	hash := sha256.Sum256(s)
	return append(append(key, 0, 1), hash[:]...)
}

func encodeNumber(value []byte) []byte {
	value, isNegative := bytes.CutPrefix(value, []byte("-"))
	var exponent int64
	if at := bytes.IndexAny(value, "eE"); at >= 0 {
		var err error
		if exponent, err = strconv.ParseInt(string(value[at+1:]), 10, 30); err != nil {
			return nil
		}
		value = value[:at]
	}
	whole, fraction, _ := bytes.Cut(value, []byte("."))
	digits := bytes.TrimLeft(append(whole[:len(whole):len(whole)], fraction...), "0")
	exponent += int64(len(digits) - len(fraction))
	if digits = bytes.TrimRight(digits, "0"); len(digits) == 0 {
		return []byte{zero}
	}
	if len(digits) > MaxSorted {
		return nil
	}
	key := append(make([]byte, 0, len(digits)+exponentSize+2), positive)
	key = append(append(binary.BigEndian.AppendUint32(key, uint32(exponent+1<<31)), digits...), 0)
	if isNegative {
		for i := range key {
			key[i] = ^key[i]
		}
		key[0] = negative
	}
	return key
}

// Len returns the length of the key at the start of b.
func Len(b []byte) int {
	const head = 1 + exponentSize
	switch min(b[0], FirstMark) {
	case byValue:
		return 1 + Len(b[1:])
	case zero, FirstMark:
		return 1
	case positive:
		return head + bytes.IndexByte(b[head:], 0) + 1
	case negative:
		return head + bytes.IndexByte(b[head:], 0xff) + 1
	}
	end := bytes.IndexByte(b, 0) + 1
	return end + 1 + int(b[end])*sha256.Size
}

// IsEmptyString reports whether a key is that of "".
func IsEmptyString(key []byte) bool { return len(key) == 3 && key[0] == text }

// sortedPart returns the prefix that a key shares with all keys that sort equal to it.
func sortedPart(key []byte) []byte {
	if key[0] != text {
		return key
	}
	return key[:bytes.IndexByte(key, 0)+1]
}
