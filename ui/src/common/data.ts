// These functions split valid JSON text without parsing its numbers, and without copying it.
import { isJSON } from "./json.js";

/** Field is a property of an object, or an element of a list with its index. `json` is its value. */
export interface Field {
  key: string | number;
  json: string;
}

const isList = (json: string): boolean => json.startsWith("[");
export const isObject = (json: string): boolean => json.startsWith("{");

/** fieldsIn returns the fields of a list or an object, and none for other values. Unlike membersOf, it is fast for megabytes. */
export function fieldsIn(json: string): Field[] {
  const fields: Field[] = [];
  if (!isList(json) && !isObject(json)) return fields;
  let [depth, from] = [0, 1];
  let name: string | undefined;
  for (let i = 1; i < json.length; i++) {
    const c = json[i];
    if (c === '"') {
      for (i++; i < json.length && json[i] !== '"'; i++) if (json[i] === "\\") i++;
    } else if (c === "[" || c === "{") {
      depth++;
    } else if (depth > 0) {
      if (c === "]" || c === "}") depth--;
    } else if (c === ":") {
      name = JSON.parse(json.slice(from, i)) as string;
      from = i + 1;
    } else if (c === "," || c === "]" || c === "}") {
      const value = json.slice(from, i).trim();
      if (value) fields.push({ key: name ?? fields.length, json: value });
      from = i + 1;
    }
  }
  return fields;
}

/** Grid is a page of a table. A row lacks the columns that its object does not have. */
export interface Grid {
  columns: string[];
  rows: { index: number; cells: Map<string, string> }[];
}

const maxColumns = 50;

/** gridOf returns elements of a list as a table. It returns undefined unless all are objects, with 1 to 50 different keys together. */
export function gridOf(elements: Field[]): Grid | undefined {
  if (!elements.every(({ key, json }) => typeof key === "number" && isObject(json))) return undefined;
  const rows = elements.map(({ key, json }) => ({ index: Number(key), cells: new Map(fieldsIn(json).map((field) => [`${field.key}`, field.json])) }));
  const columns = [...new Set(rows.flatMap(({ cells }) => [...cells.keys()]))];
  return columns.length > 0 && columns.length <= maxColumns ? { columns, rows } : undefined;
}

/** plainText returns a scalar for display. A string loses its quotes, unless it could then be mistaken for another value. */
export function plainText(json: string): string {
  if (!json.startsWith('"')) return json;
  const text = JSON.parse(json) as string;
  return text.trim() === "" || /^\s|[^\S\n]$/.test(text) || isJSON(text) ? `"${text}"` : text;
}
