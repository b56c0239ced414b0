// Package early is initialized before the SDK.
package early

import "os"

// Folder is the folder in which the program started.
var Folder, _ = os.Getwd()
