// Package features measures each feature through each interface, at a small size and at ten times that.
package features
