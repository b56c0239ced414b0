import { prefix } from "../api/base";
import { shellQuote } from "../common/components";

/** runCommand returns the flowcli command that runs a socket with JSON arguments. */
export const runCommand = (socket: string, json: string): string => `flowcli task run --socket ${shellQuote(socket)} --data ${shellQuote(json)}`;

/** snippets returns code that runs a socket with JSON arguments, by the name of the tool or language. */
export function snippets(socket: string, data: string): Record<string, string> {
  const json = data.trim() || "[]";
  const unpack = json.startsWith("{") ? "**" : json.startsWith("[") ? "*" : "";
  return {
    flowcli: runCommand(socket, json),
    curl: `curl -H "Authorization: Bearer $FLOW_TOKEN" -H 'Content-Type: application/json' -d ${shellQuote(JSON.stringify({ socket, data: json }))} ${shellQuote(`${location.origin}${prefix}/flow.v1.Tasks/Run`)}`,
    // A JSON string is also a Python string literal.
    Python: `import json\nfrom elasticcode import Socket\n\nSocket(${JSON.stringify(socket)})(${unpack}json.loads(${JSON.stringify(json)}))\n`,
  };
}
