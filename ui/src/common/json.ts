// These functions work on JSON as text. Parsing would lose the last digits of 9223372036854775809 and the decimal
// point of 1.0.

/** tokensOf splits JSON into strings, punctuation characters and other literals. */
export const tokensOf = (json: string): string[] => json.match(/"(?:[^"\\]|\\.)*"?|[{}[\],:]|[^\s"{}[\],:]+/g) ?? [];

export function isJSON(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * asJSON encodes plain text as a JSON string. Input that starts like JSON is left unchanged, so that a syntax error
 * in it is reported.
 */
export const asJSON = (typed: string): string => (isJSON(typed) || /^\s*[[{"]/.test(typed) ? typed : JSON.stringify(typed));

/** Member is an element of an array, or a property of an object with its name. `json` is its value. */
export interface Member {
  name?: string;
  json: string;
}

/** membersOf returns the members of a valid JSON array or object. */
export function membersOf(json: string): Member[] {
  const members: Member[] = [];
  let [depth, member]: [number, Member] = [0, { json: "" }];
  for (const token of tokensOf(json).slice(1, -1)) {
    if (depth === 0 && token === ",") {
      members.push(member);
      member = { json: "" };
    } else if (depth === 0 && token === ":") {
      member = { name: JSON.parse(member.json) as string, json: "" };
    } else {
      depth += token === "[" || token === "{" ? 1 : token === "]" || token === "}" ? -1 : 0;
      member.json += token === "," || token === ":" ? `${token} ` : token;
    }
  }
  return member.json ? [...members, member] : members;
}
