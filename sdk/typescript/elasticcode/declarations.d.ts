// Tasks, durable functions and actors that are declared as values.
import type { Directory, File, ResultOf, Socket, WebhookRequest } from "./index.js";
import type { ActorSettings, DurableSettings, TaskSettings } from "./settings.js";

/** A validator with the Standard Schema interface, such as one of zod, valibot or ArkType. */
export interface Schema<In = unknown, Out = In> {
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: In; readonly output: Out } | undefined;
  };
}

declare const kind: unique symbol;

/** The paths of the strings and integers in a value, such as `customer` or `customer.id`. */
type KeyPath<T, Depth extends unknown[] = []> = 0 extends 1 & T ? string
  : Depth["length"] extends 3 ? string
  : T extends readonly unknown[] ? never
  : T extends object ? { [K in keyof T & string]-?: NonNullable<T[K]> extends string | number | bigint ? K : `${K}.${KeyPath<T[K], [...Depth, 0]>}` }[keyof T & string]
  : unknown extends T ? string
  : never;

/** The names of the types in T that JSON would replace. A string is accepted instead of a date where both are declared. */
type Lost<T, Depth extends unknown[] = [], Whole = T> = 0 extends 1 & T ? never
  : Depth["length"] extends 6 ? never
  : T extends Date ? (string extends Whole ? never : "Date")
  : T extends ReadonlyMap<any, any> ? "Map"
  : T extends ReadonlySet<any> ? "Set"
  : T extends ArrayBufferView | File | Directory | Function ? never
  : T extends readonly unknown[] ? Lost<T[number], [...Depth, 0]>
  : T extends object ? { [K in keyof T]-?: Lost<T[K], [...Depth, 0]> }[keyof T]
  : never;

/** A property that no declaration has, so that the compiler prints its name. */
type Mistake<Text extends string> = { [K in Text]: never };

type Sendable<T> = [Lost<T>] extends [never] ? unknown : Mistake<`a ${Lost<T> & string} cannot arrive as JSON; convert it in an input schema`>;

/** What callers send. These are the function's parameters, with the schema's input as the first. */
export type Sent<In, A extends unknown[]> = [In] extends [never] ? A
  : A extends [unknown?, ...infer Rest] ? (undefined extends In ? (unknown extends In ? [input: In, ...Rest] : [input?: In, ...Rest]) : [input: In, ...Rest])
  : A;

interface Named<Name> {
  /** The socket's name. It is stored with calls, so a change creates another socket. */
  name: Name;
  /** For a function whose tag had `name=`, its former `MODULE.FUNCTION`. A socket's function cannot change. */
  function?: string;
}

interface Input<In, Out, A extends unknown[], P extends readonly string[]> {
  /** Checks and converts the first argument in the worker. A bad one fails the call with `bad_value`, without a retry. */
  input?: Schema<In, Out>;
  /** Names the parameters. Without it there is one, and named arguments become its fields. */
  parameters?: P;
  /** The field by which calls are grouped. With `parameters`, it starts with one of those. */
  per?: NoInfer<P extends readonly [] ? KeyPath<Sent<In, A>[0]> : P[number] | `${P[number]}.${string}`>;
}

export type Checked<In, Out, A extends unknown[], P extends readonly string[]> = NoInfer<
  Sendable<Sent<In, A>>
  & ([In] extends [never] ? unknown : A extends [] ? unknown : [Out] extends [A[0]] ? unknown : Mistake<"the parameter of run does not accept the output of the schema">)
  & (Required<A>["length"] extends 0 | 1 | P["length"] ? unknown : Mistake<"run has several parameters; list their names in parameters">)
>;

interface Pure {
  /** Promises that the function has no side effects, so that `flowcli check` and `reproduce` may run it. */
  pure?: boolean;
}

export interface TaskDeclaration<Name, In, Out, A extends unknown[], R, P extends readonly string[]> extends Named<Name>, Input<In, Out, A, P>, Omit<TaskSettings, "per">, Pure {
  run: (...args: A) => R;
}

export interface DurableDeclaration<Name, In, Out, A extends unknown[], R, P extends readonly string[]> extends Named<Name>, Input<In, Out, A, P>, Omit<DurableSettings, "per"> {
  run: (...args: A) => Promise<R>;
}

export interface WebhookDeclaration<Name, R> extends Named<Name>, TaskSettings, Pure {
  /** The signature scheme. Without it, a request needs the same authentication as any other call. */
  verify?: "standard" | "github" | "stripe" | "slack" | "shopify" | "none";
  /** The names of one or two stored secrets that sign the requests. */
  secret?: string | readonly string[];
  /** If true, the response is the function's result, which may be a `Response`. Otherwise it is 202 Accepted. */
  wait?: boolean;
  /** The allowed HTTP methods. The default is POST. */
  methods?: readonly ("GET" | "POST" | "PUT" | "PATCH" | "DELETE")[];
  run: (request: WebhookRequest) => R;
}

/** A declared task, webhook or durable function. It connects at its first use, and cannot be called directly. */
export interface Task<Name extends string = string, A extends unknown[] = any[], R = any, Item = any> extends Socket<A, R, Item> {
  readonly name: Name;
  readonly [kind]: "task";
}

/** A request as Flow stores it. A test can pass one to a webhook's `run()`. */
export interface StoredRequest {
  method?: string;
  path?: string;
  query?: string;
  headers?: Record<string, string>;
  body?: string;
}

type MethodName<C> = { [K in keyof C]-?: K extends `_${string}` ? never : C[K] extends (...args: any[]) => unknown ? K : never }[keyof C] & string;
type ParametersOf<F> = F extends (...args: infer A) => unknown ? A : never;

/** The settings of a method override those of its actor. I is its first parameter. */
export interface MethodSettings<I> extends Omit<ActorSettings, "expire" | "runAhead">, Pure {
  /** A read-only method cannot change its actor. A durable one can wait, like a durable function. */
  kind?: "readonly" | "durable";
  /** Checks and converts the first argument. It must be synchronous. */
  input?: Schema<any, I>;
  /** Names the parameters, so that callers can pass them by name. */
  parameters?: readonly string[];
}

/** Lists every public method. Only these get sockets, because `private` does not exist at run time. */
export type Methods<C> = { [K in MethodName<C>]: MethodSettings<ParametersOf<C[K]>[0]> };

/** The arguments that callers send to a method. */
type SentTo<F, Settings> = Settings extends { input: Schema<infer In, any> } ? Sent<In, ParametersOf<F>> : ParametersOf<F>;

type CheckedMethods<C, M> = {
  [K in keyof M]: K extends MethodName<C>
    ? { [S in keyof M[K]]: S extends keyof MethodSettings<never> ? unknown : "unknown setting" } & Sendable<SentTo<C[K], M[K]>>
    : "not a public method of the class";
};

export interface ActorDeclaration<Name, C, M> extends ActorSettings {
  /** The name under which the state is stored, such as `shop.Cart`. */
  name: Name;
  class: new () => C;
  methods: M & NoInfer<CheckedMethods<C, M>>;
}

/** Marks one declared actor with the names of its methods. */
export interface HasMethods<Method> {
  readonly [kind]?: { methods: Method };
}

/** One actor. Each method is a socket. The condition keeps the class, which may be anonymous, out of emitted declaration files. */
export type Instance<C, M> = C extends unknown ? HasMethods<MethodName<C>> & {
  readonly [K in MethodName<C>]: C[K] extends (...args: any[]) => infer R ? Socket<SentTo<C[K], M[K & keyof M]>, ResultOf<Awaited<R>>, never> : never;
} : never;

/** A declared class of actors. */
export interface Actor<Name extends string = string, I = any> {
  readonly name: Name;
  /** Returns the actor with an ID. */
  get(id: string | number | bigint): I;
  readonly [kind]: "actor";
}

export type Declaration = Task<string, any> | Actor;

export {};
