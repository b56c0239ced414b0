import { Cancelled } from "./imports.js";

export const same = () => Cancelled === elasticcode.Cancelled;
