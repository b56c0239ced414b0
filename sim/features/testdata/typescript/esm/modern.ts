import { Retry } from "elasticcode";
import { Size } from "@lib/size";

const size = await Promise.resolve(Size.Large);

export function describe(n: number): string {
  return `${n} ${size} ${Retry === elasticcode.Retry}`;
}
