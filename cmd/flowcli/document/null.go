package document

// OrNull returns text, or nil if it is empty.
func OrNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}
