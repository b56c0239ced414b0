// A variable, because Vite would treat `new URL(…, import.meta.url)` as a reference to an asset.
const script = import.meta.url;

/** prefix is the path below which a proxy serves the node, or "". Every script is in PREFIX/ui/assets/. */
export const prefix = new URL("../../", script).pathname.slice(0, -1);

/** storageKey separates the stored data of networks that one host serves below different prefixes. */
export const storageKey = (name: string): string => (prefix ? `${name} ${prefix}` : name);
