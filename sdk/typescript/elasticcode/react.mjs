// The React hook for live reads. react.d.mts documents it.

import { useEffect, useState } from 'react';

const LOADING = Object.freeze({ value: undefined, error: undefined, stale: true });

export function useLive(source, ...args) {
  const key = JSON.stringify(args);
  const [latest, setLatest] = useState();
  useEffect(() => {
    if (!source) return undefined;
    const states = source.live(...args);
    (async () => {
      for await (const state of states) setLatest({ source, key, state });
    })();
    return () => {
      states.return();
      setLatest(undefined);
    };
  }, [source, key]);
  // The state of other arguments must not be shown, even for one render.
  return latest && latest.source === source && latest.key === key ? latest.state : LOADING;
}
