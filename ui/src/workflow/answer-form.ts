import { fieldsIn } from "../common/data.js";
import { fieldsOf, inputOf, type Field } from "../run/fields.js";

/** Schema is the part of JSON Schema that forms use. The node does not validate it. */
interface Schema {
  $ref?: unknown;
  $defs?: Record<string, Schema>;
  anyOf?: unknown;
  const?: unknown;
  enum?: unknown;
  description?: unknown;
  type?: string | string[];
  items?: Schema;
  properties?: Record<string, Schema | null>;
  required?: string[];
}

const textOf = (value: unknown): string | undefined => (typeof value === "string" ? value : undefined);
const typeOf = (schema: Schema | null | undefined): string => [schema?.type ?? []].flat().map((type) => (type === "array" && typeOf(schema?.items) ? `${typeOf(schema?.items)}[]` : type)).join(" ");
const allowsNull = (schema: Schema): boolean => [schema.type].flat().includes("null") || (Array.isArray(schema.enum) && schema.enum.includes(null));

/** simplify follows a reference, and turns a union of one type and null into a list of types. */
function simplify(schema: Schema | null | undefined, root: Schema): Schema {
  const resolve = (one: Schema | null | undefined): Schema => ({ ...root.$defs?.[textOf(one?.$ref)?.replace("#/$defs/", "") ?? ""], ...one });
  const own = resolve(schema);
  const members = Array.isArray(own.anyOf) ? own.anyOf.map(resolve) : [];
  const [only, ...others] = members.filter(({ type }) => type !== "null");
  if (members.length === 2 && only?.type && others.length === 0) return { ...only, ...own, type: [only.type, "null"].flat() };
  return own.const === undefined ? own : { ...own, enum: [own.const] };
}

/** answerFields returns a field for each property in the JSON Schema of an approval's answer. It returns none for a schema without properties. */
export function answerFields(form: unknown): Field[] {
  const root = (form ?? {}) as Schema;
  const { properties, required } = simplify(root, root);
  const named = Object.entries(properties ?? {}).map(([name, declared]) => {
    const property = simplify(declared, root);
    return [name, { ...property, enum: Array.isArray(property.enum) ? property.enum : [], description: textOf(property.description) }] as const;
  });
  return fieldsOf([
    { task: { inputSchema: JSON.stringify({ properties: Object.fromEntries(named) }) } },
    ...named.map(([name, property], position) => ({
      name, argument: { position, type: typeOf(property), kind: "KEYWORD_ONLY" as const, hasDefault: !(Array.isArray(required) && required.includes(name)) },
    })),
  ]);
}

/** AnswerForm has the empty fields of an answer, and turns the completed ones into its JSON. */
export interface AnswerForm {
  fields: Field[];
  encode: (fields: Field[]) => string | undefined;
}

export const objectForm = (schema: unknown): AnswerForm => ({ fields: answerFields(schema), encode: (fields) => inputOf(fields).data });

/** typedForm returns the form for the type of a durable function's event. A type that is not an object has one field. */
export function typedForm(schema: unknown): AnswerForm {
  const root = (schema ?? {}) as Schema;
  const answer = simplify(root, root);
  if (answer.properties || !(answer.type || answer.enum)) return objectForm(schema);
  return {
    fields: answerFields({ properties: { answer }, required: allowsNull(answer) ? [] : ["answer"] }),
    encode: (fields) => fieldsIn(inputOf(fields).data ?? "")[0]?.json,
  };
}
