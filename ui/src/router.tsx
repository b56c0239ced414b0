import { useSyncExternalStore, type AnchorHTMLAttributes, type MouseEvent } from "react";
import { prefix } from "./api/base";

/** All view state is in the URL, so the Back button works and links can be shared. */
const base = `${prefix}/ui`;

/** Route is the current location: a path below /ui and its query. */
export interface Route {
  path: string;
  query: URLSearchParams;
}

/** Paths that earlier releases used, and the paths that replace them. */
const moved: Record<string, string> = { "/flow": "/flows", "/calls": "/runs", "/dead": "/failures", "/changes": "/audit-log" };

/** redirect replaces a moved path in the address bar, and keeps the rest of the URL. */
function redirect(): void {
  const to = moved[parseRoute(location.pathname).path];
  if (to) history.replaceState(null, "", base + to + location.search + location.hash);
}

// The page links its icon relatively, and the browser resolves that link again whenever the address changes.
const icon = document.querySelector<HTMLLinkElement>("link[rel=icon]");
icon?.setAttribute("href", icon.href);

const listeners = new Set<() => void>();
const notify = (): void => listeners.forEach((listener) => listener());
redirect();
window.addEventListener("popstate", () => (redirect(), notify()));

/** href builds a URL, omitting empty parameters. */
export function href(path: string, query: Record<string, string | undefined> = {}): string {
  const chosen = new URLSearchParams(Object.entries(query).filter((pair): pair is [string, string] => !!pair[1]));
  return base + path + (chosen.size > 0 ? `?${chosen}` : "");
}

/** navigate navigates to a URL. */
export function navigate(to: string, replace = false): void {
  if (replace) history.replaceState(null, "", to);
  else history.pushState(null, "", to);
  notify();
  if (!replace) scrollTo(0, 0);
}

/** setQuery updates query parameters on the current path. */
export function setQuery(query: Record<string, string | undefined>, replace = false): void {
  const { path, query: now } = parseRoute(location.pathname + location.search);
  navigate(href(path, { ...Object.fromEntries(now), ...query }), replace);
}

function parseRoute(address: string): Route {
  const url = new URL(address, location.origin);
  return { path: url.pathname.slice(base.length).replace(/\/$/, "") || "/", query: url.searchParams };
}

export function useRoute(): Route {
  const address = useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => location.pathname + location.search,
  );
  return parseRoute(address);
}

/** Link navigates to another view without reloading the page. */
export function Link({ to, ...rest }: { to: string } & AnchorHTMLAttributes<HTMLAnchorElement>) {
  const click = (event: MouseEvent) => {
    if (event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    navigate(to);
  };
  return <a href={to} onClick={click} {...rest} />;
}

/** useQueryFlag stores whether something is open, such as a dialog, in a query parameter. Other pages can then link to it. */
export function useQueryFlag(name: string): [open: boolean, set: (open: boolean) => void] {
  return [useRoute().query.has(name), (open) => setQuery({ [name]: open ? "yes" : "" }, true)];
}
