// The forms of the values of settings.

type ShortUnit = "ms" | "s" | "m" | "h" | "d" | "w";
type Unit = ShortUnit | `${"sec" | "second" | "min" | "minute" | "hr" | "hour" | "day" | "week"}${"" | "s"}`;

/** A number of seconds, or a string such as `"500ms"`, `"5 minutes"` or `"1h30m"`. */
export type Time = number | `${number}${Unit}` | `${number}${ShortUnit}${number}${ShortUnit}`;
/** A number of calls in a second, a minute or an hour, such as `"100/s"`. */
export type Rate = `${number}/${"s" | "m" | "h"}`;
/** A cron expression with five fields, or a name such as `"@daily"`. */
export type Cron = `${string} ${string} ${string} ${string} ${string}` | `@${string}`;

/** The words between the numbers of a string. */
type Words<S extends string, Word extends string = ""> = S extends `${infer First}${infer Rest}`
  ? First extends `${number}` | "." | " " ? Word | Words<Rest> : Words<Rest, `${Word}${First}`>
  : Word;

/** Accepts a duration, unless it is a string literal with an unknown unit. */
export type CheckedDuration<D> = D extends number | `${number}` ? D
  : D extends string ? ({} extends Record<D, 0> ? D : Words<Lowercase<D>> extends Unit | `${ShortUnit}s` | "" ? D : Time)
  : never;

declare const declared: unique symbol;

/** An error class whose name survives minification. `instanceof` also matches a call that failed with it. */
export interface ErrorType {
  new (message?: string, options?: { cause?: unknown }): Error;
  readonly [declared]: true;
}

export {};
