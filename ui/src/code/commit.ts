/** repositoryCommit returns the Git commit of COMMIT+HASH@IMAGE, without the override hash and image that follow it. */
export const repositoryCommit = (commit = ""): string => commit.split("+")[0] ?? "";

export const shortCommit = (commit = ""): string => (isVersion(commit) ? commit.slice(0, -5) : commit.replace(/^(\w{7})\w*(\+\w{4})?.*$/, "$1$2") || "–");

/** isVersion reports whether a name is the version of an external node, and not a git commit. */
export const isVersion = (commit = ""): boolean => /.~[0-9a-f]{12}$/.test(commit);
