import { useLive } from "../live/live";

export const useSources = () => useLive("Objects/List", { kind: "KIND_SOURCE" }, 3000);
