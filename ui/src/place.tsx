import { useSyncExternalStore, type AnchorHTMLAttributes, type MouseEvent } from "react";
import { prefix } from "./api/base";

/** Everything that a view shows stands in its address: Back works, and a link shows the same to others. */
const base = `${prefix}/ui`;

/** Place is where one is: a path below /ui, and what was chosen there. */
export interface Place {
  path: string;
  query: URLSearchParams;
}

const changed = new Set<() => void>();
const tell = (): void => changed.forEach((hear) => hear());
window.addEventListener("popstate", tell);

/** href makes an address. What is empty is left out. */
export function href(path: string, query: Record<string, string | undefined> = {}): string {
  const chosen = new URLSearchParams(Object.entries(query).filter((pair): pair is [string, string] => !!pair[1]));
  return base + path + (chosen.size > 0 ? `?${chosen}` : "");
}

/** go leads to an address. */
export function go(to: string, replace = false): void {
  if (replace) history.replaceState(null, "", to);
  else history.pushState(null, "", to);
  tell();
  if (!replace) scrollTo(0, 0);
}

/** choose changes some of what is chosen, at the same place. */
export function choose(query: Record<string, string | undefined>, replace = false): void {
  const { path, query: now } = here(location.pathname + location.search);
  go(href(path, { ...Object.fromEntries(now), ...query }), replace);
}

function here(address: string): Place {
  const url = new URL(address, location.origin);
  return { path: url.pathname.slice(base.length) || "/", query: url.searchParams };
}

export function usePlace(): Place {
  const address = useSyncExternalStore(
    (hear) => {
      changed.add(hear);
      return () => changed.delete(hear);
    },
    () => location.pathname + location.search,
  );
  return here(address);
}

/** Link leads to another view without loading the page again. */
export function Link({ to, ...rest }: { to: string } & AnchorHTMLAttributes<HTMLAnchorElement>) {
  const click = (event: MouseEvent) => {
    if (event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(to);
  };
  return <a href={to} onClick={click} {...rest} />;
}
