package main

// The benchmark rewrites this file.
const release = 0
