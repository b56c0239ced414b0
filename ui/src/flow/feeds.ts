import type { FlowSocket, Object as ObjectJSON } from "../api/messages";

/** Feed is a source, with the displayed sockets that it calls. Its ID cannot collide with a socket's name. */
export interface Feed {
  id: string;
  source: ObjectJSON;
  targets: FlowSocket[];
}

/** matches reports whether a name matches a pattern in which * matches any text. */
function matches(pattern: string, name: string): boolean {
  const [head = "", ...parts] = pattern.split("*");
  const tail = parts.pop();
  if (tail === undefined || !name.startsWith(head)) return pattern === name;
  let at = head.length;
  for (const part of parts) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.slice(at).endsWith(tail);
}

/** feedsOf returns the sources that call any of the sockets. */
export function feedsOf(sources: ObjectJSON[], sockets: FlowSocket[]): Feed[] {
  return sources.flatMap((source) => {
    const to = source.source?.to ?? "";
    const targets = sockets.filter(({ name = "", queue, subscriptions = [] }) =>
      to === `queue:${queue}` || subscriptions.some(({ topic }) => to === `queue:${topic}`) || matches(to, name));
    return targets.length > 0 ? [{ id: `source ${source.name}`, source, targets }] : [];
  });
}
