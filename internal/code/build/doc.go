// Package build has what the builds of several languages need: commands, isolation, build secrets,
// container engines, interpreter versions and the records of installed packages. The steps of one
// language belong in that language's package.
package build
