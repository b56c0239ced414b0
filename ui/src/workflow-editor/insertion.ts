import { useEffect, useRef, type RefObject } from "react";

type Field = RefObject<(path: string) => void>;

/** The expression fields on the page, and the one that had the focus last. */
const fields = new Set<Field>();
let latest: Field | undefined;

/**
 * useInsertion lets a field receive the paths that the user clicks. The field must call the result when it gets the
 * focus. A field that cannot read the step's variables is not `enabled`.
 */
export function useInsertion(enabled: boolean, insert: (path: string) => void): () => void {
  const field = useRef(insert);
  field.current = insert;
  useEffect(() => (enabled && fields.add(field), () => void fields.delete(field)), [enabled]);
  return () => void (latest = field);
}

/** insertPath inserts a path into the field that had the focus last, or into the only field. It reports whether there is such a field. */
export function insertPath(path: string): boolean {
  const field = latest && fields.has(latest) ? latest : fields.size === 1 ? [...fields][0] : undefined;
  field?.current(path);
  return !!field;
}
