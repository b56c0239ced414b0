'use strict';
// The rules of a worker that differ in editions 1 and 2. docs/reference/editions.md describes them.

/** @param {import('./runner.cjs').Hello} hello */
function rulesOf({ variables, root }) {
  const isCurrent = Number(variables?.FLOW_EDITION) >= 3;
  return {
    /** A step fails if JSON would change its result. Otherwise only flowcli dev warns. */
    refusesChangedSteps: isCurrent,
    /** A method fails if it changes an object that its constructor linked to the state. */
    refusesLinkedChanges: isCurrent,
    /** Every converted value gets a warning, and not only the stored ones. */
    reportsAllConversions: isCurrent,
    /** The aroundCall hooks enclose methods. Only a project with a table has a root. */
    hooksEncloseMethods: isCurrent || Boolean(root),
  };
}

module.exports = { rulesOf };
