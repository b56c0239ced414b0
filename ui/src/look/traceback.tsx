import { Long, Text } from "./text";

/** Where a node has checked a commit out: two hashes long, and the same in each frame. */
const checkout = /(?<=^ +File ")\/[^"\n]*\/source\/checkouts\/[0-9a-f]+\/[0-9a-f]{40}\//gm;

/** Traceback names files as the repository does. */
export const Traceback = ({ children, tail }: { children: string; tail?: boolean }) => <Long tail={tail}>{children.replace(checkout, "")}</Long>;

/** BuildLog shows its last line, which says why as a rule, and the rest on request. */
export function BuildLog({ children, failed }: { children: string; failed: boolean }) {
  return (
    <details className="build">
      <summary className={`headline ${failed ? "bad" : ""}`}>
        <Text className="mono">{children.trim().split("\n").at(-1)}</Text>
      </summary>
      <Traceback tail>{children}</Traceback>
    </details>
  );
}
