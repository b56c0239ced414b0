/** repositoryCommit leaves out what a commit's name says of texts in the place of functions, and of an image: COMMIT+HASH@IMAGE. */
export const repositoryCommit = (commit = ""): string => commit.split("+")[0] ?? "";

export const shortCommit = (commit = ""): string => commit.replace(/^(\w{7})\w*(\+\w{4})?.*$/, "$1$2") || "–";
