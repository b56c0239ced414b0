package builtin

import (
	"encoding/json"
	"net/url"
)

func encodeForm(body json.RawMessage) (string, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil {
		return "", invalidf("the body of a form must be an object or a string, but got %.40s", body)
	}
	form := url.Values{}
	for name, value := range fields {
		for _, element := range fieldValues(value) {
			if element[0] == '{' || element[0] == '[' {
				return "", invalidf("the form field %.100q contains a nested object or list; use flat names such as a[b], or encode the value as a string", name)
			}
			text, _ := plainText(element)
			form.Add(name, text)
		}
	}
	return form.Encode(), nil
}

// fieldValues returns the values of a form field or a query parameter. A list repeats the field, and
// null is left out.
func fieldValues(value json.RawMessage) (values []json.RawMessage) {
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil { // null is an empty list
		return []json.RawMessage{value}
	}
	for _, element := range list {
		if string(element) != "null" {
			values = append(values, element)
		}
	}
	return values
}
