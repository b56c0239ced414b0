/** The field that holds the idempotency key, for each method that starts work. */
export const keyFields: Record<string, string | undefined> = { "Tasks/Submit": "id", "Tasks/Publish": "id", "Workflows/Rerun": "key", "Tasks/ResolveCall": "key" };

/** The keys of requests that are in flight, or whose response was lost. */
const unconfirmed = new Map<string, string>();

/** keyFor returns the key for a request. It stays the same until confirm, so a second click starts nothing twice. */
export function keyFor(request: string): string {
  const key = unconfirmed.get(request) ?? newKey();
  unconfirmed.set(request, key);
  return key;
}

/** confirm records that the node accepted a request. The same request is new work from now on. */
export function confirm(request: string): void {
  unconfirmed.delete(request);
}

/** newKey returns a UUIDv7. crypto.randomUUID is missing on pages without TLS. */
function newKey(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  const random = Array.from(crypto.getRandomValues(new Uint8Array(9)), (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${random.slice(0, 3)}-8${random.slice(3, 6)}-${random.slice(6)}`;
}
