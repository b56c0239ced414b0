// Package python parses Python modules and builds their environments. Code that knows pip, uv, Poetry
// or the files of a Python project belongs here.
package python
