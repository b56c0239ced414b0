// The functions that completion suggests. docs/reference/expressions.md describes them.

export const functions = [
  "size(list)", "has(object.field)", "string(number)", "int(number)", "double(number)", "bytes(text)",
  "csv.encode(rows)", "csv.decode(text)", "json.encode(object)", "json.decode(text)", "url.encode(text)", "base64.encode(bytes)", "base64.decode(text)",
  "html.escape(text)", "regex.extract(text, pattern)", "date.parse(text, format)", "date.text(time, format)",
  "math.greatest(list)", "math.least(list)", "math.round(number)", "lists.range(count)", "sets.contains(list, list)",
];

export const listMethods = ["map(x, value)", "filter(x, condition)", "exists(x, condition)", "all(x, condition)", "join(separator)", "sort()", "distinct()", "flatten()", "sum()"];

export const stringMethods = ["contains(text)", "startsWith(text)", "endsWith(text)", "matches(pattern)", "split(separator)", "replace(old, new)", "trim()", "lowerAscii()", "upperAscii()"];
