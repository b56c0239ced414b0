'use strict';
// Finds and signals the descendants of a subprocess.

const fs = require('node:fs');

/** @typedef {{pid: number, parent: number, group: number}} Entry */

/** Returns a process's ID, parent and group as one line, or "" if it has exited. @param {string} pid */
function readStat(pid) {
  try {
    const text = fs.readFileSync(`/proc/${pid}/stat`, 'latin1');
    return pid + text.slice(text.lastIndexOf(')') + ') S'.length);
  } catch {
    return '';
  }
}

/** Lists the machine's processes. The list is empty if the system does not reveal them. @returns {Entry[]} */
function listProcesses() {
  try {
    const lines = process.platform === 'linux' ? fs.readdirSync('/proc').filter(Number).map(readStat) : String(require('node:child_process').execFileSync('/bin/ps', ['-A', '-o', 'pid=', '-o', 'ppid=', '-o', 'pgid='])).split('\n');
    return lines.filter(Boolean).map((line) => {
      const [pid, parent, group] = line.trim().split(/ +/, 3).map(Number);
      return { pid, parent, group };
    });
  } catch {
    return [];
  }
}

/** Returns some processes and their descendants. It omits those of the first that were started with `detached`. @param {number[]} roots */
function withDescendants(roots) {
  const all = listProcesses();
  const found = new Set(roots.filter((root) => !all.some(({ group }) => group === root)));
  for (const each of found) for (const { pid, parent } of all) if (parent === each) found.add(pid);
  return [...found];
}

/** @param {number[]} pids @param {NodeJS.Signals} signal */
function signalAll(pids, signal) {
  for (const pid of pids)
    try {
      process.kill(pid, signal);
    } catch {
      // It has exited, or belongs to another user.
    }
}

module.exports = { signalAll, withDescendants };
