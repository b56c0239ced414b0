/** plugTypes are the ends on a box's right, from the top: the types of messages/plug.go, each with the word for what it carries. */
export const plugTypes = [
  { type: "RESULT", word: "result" },
  { type: "ERROR", word: "error" },
];

/** endOf is the place of a plug's type among them; a plug that names none has the first. */
export const endOf = (type?: string): number => Math.max(0, plugTypes.findIndex((known) => known.type === type));

export const carriedBy = (type?: string): string => plugTypes[endOf(type)]?.word ?? "";

/** isTrouble says that a plug fires of calls that gave no result. */
export const isTrouble = (type?: string): boolean => endOf(type) > 0;
