// Package nodejs parses JavaScript and TypeScript modules and installs their packages. Code that knows
// npm, pnpm, Yarn or the files of a Node.js project belongs here.
package nodejs
