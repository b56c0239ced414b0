import { ActionError, ApiError, toApiError, Unconfirmed } from "./error.js";
import type { CreateRequest, Object as ObjectJSON } from "./messages.js";
import type { Caller, Method, RequestOf, ResponseOf } from "./methods.js";
import { isConflict, rules, type Change, type Plan } from "./resending.js";

/** Send makes the changes of one action. If the action fails, the objects that it has created are deleted again. */
export interface Send extends Caller<Change> {
  /** keep lets the changes so far stay if the action fails later. `note` tells the user about them. */
  keep: (note: string) => void;
  /** discount records that the last request has changed nothing, although it got a response. */
  discount: () => void;
}

export const outcomes = {
  nothing: "Nothing was changed.",
  part: "Only some of the changes were made.",
  unknown: "The node has not confirmed whether this happened. Try again without reloading the page, and it will happen only once.",
};

/** The pauses before each repeat of a request, in milliseconds. */
const pauses = [100, 500, 1500, 3000];

/** isLost reports whether a request may still reach the node, or has reached it without a response. */
const isLost = (error: ApiError): boolean => error.temporary && !error.info?.persistent;

/** isLostShard reports whether the node has refused a call before storing it, because its shard has no quorum. */
const isLostShard = ({ info }: ApiError): boolean => info?.code === "SHARD_LOST" || info?.code === "KEY_IN_LOST_SHARD";

/** The limit on how often the idempotency key of one request is replaced. */
const maxNewKeys = 256;

/** The codes of errors that can follow a successful write. */
const inconclusive = ["deadline_exceeded", "internal", "canceled"];

/** Pending is a request that is in flight, or whose outcome is unknown. */
interface Pending<M extends Change> {
  plan?: Plan<M>;
  /** An attempt may have had its effect. */
  lost?: boolean;
  running?: Promise<ResponseOf<M>>;
}

/** Changes sends all requests that change something. Each has its effect at most once. */
export class Changes {
  private readonly pending = new Map<string, unknown>();

  constructor(
    private readonly call: Caller<Method>,
    private readonly sleep = (millis: number): Promise<unknown> => new Promise((resume) => setTimeout(resume, millis)),
  ) {}

  /** forget drops the requests of a user who has logged out. */
  forget(): void {
    this.pending.clear();
  }

  /** run runs an action. It returns how many changes were made, and whether a response was lost, or throws an ActionError. */
  async run(work: (send: Send) => Promise<unknown>): Promise<{ changes: number; lost: boolean }> {
    const result = { changes: 0, lost: false };
    const created: ObjectJSON[] = [];
    let [lasting, note] = [0, outcomes.nothing];
    const send: Caller<Change> = async (method, request) => {
      const { response, lost } = await this.send(method, request);
      result.changes++;
      result.lost ||= lost;
      if (method === "Objects/Create") created.unshift((request as CreateRequest).object ?? {});
      else lasting++;
      return response;
    };
    const keep = (text: string) => void ([lasting, note, created.length] = [0, text, 0]);
    try {
      await work(Object.assign(send, { keep, discount: () => void lasting-- }));
      return result;
    } catch (error) {
      if (error instanceof Unconfirmed) throw new ActionError(error, outcomes.unknown);
      const undone = await this.undo(created).catch(() => false);
      throw new ActionError(toApiError(error), undone && lasting === 0 ? note : outcomes.part);
    }
  }

  /** undo deletes new objects, and reports whether it could. A processor stays if it has received calls. */
  private async undo(created: ObjectJSON[]): Promise<boolean> {
    for (const { kind, name } of created) {
      const force = kind === "KIND_PROCESSOR"; // also deletes the sockets that its code has declared
      if (force && Number((await this.call("Objects/Get", { kind, name })).held ?? 0) > 0) return false;
      await this.send("Objects/Delete", { kind, name, force });
    }
    return true;
  }

  /** send sends a request. An equal request that is in flight or unconfirmed counts as the same one. */
  private async send<M extends Change>(method: M, request: RequestOf<M>): Promise<{ response: ResponseOf<M>; lost: boolean }> {
    const identity = JSON.stringify([method, request]);
    const pending = (this.pending.get(identity) ?? {}) as Pending<M>;
    this.pending.set(identity, pending);
    try {
      const response = await (pending.running ??= this.attempts(method, request, pending));
      this.pending.delete(identity);
      return { response, lost: !!pending.lost };
    } catch (error) {
      pending.running = undefined;
      if (!(error instanceof Unconfirmed)) this.pending.delete(identity);
      throw error;
    }
  }

  private async attempts<M extends Change>(method: M, request: RequestOf<M>, pending: Pending<M>): Promise<ResponseOf<M>> {
    const { made, expects, repeated } = (pending.plan ??= await rules[method](request, this.call));
    const attempt = async (): Promise<ResponseOf<M> | ApiError> => {
      const earlier = pending.lost && (await made?.(undefined));
      if (earlier) return earlier;
      try {
        const response = await this.avoidLostShards(method, request, pending);
        return pending.lost && repeated ? repeated(response) : response;
      } catch (e) {
        const error = toApiError(e);
        if (isLostShard(error) && !pending.lost) return error;
        if (isLost(error) || inconclusive.includes(error.code)) throw error;
        if (!pending.lost) return error;
        const response = await made?.(error);
        if (response) return response;
        // The first attempt may be the reason for the refusal, for example if it has removed the user's role.
        const doubtful = error.code === "unauthenticated" || error.code === "permission_denied" || (expects && isConflict(error));
        return doubtful ? new Unconfirmed(error.code, error.message, error.info) : error;
      }
    };
    for (let repeats = 0; ; repeats++) {
      const outcome = await attempt().then((result) => ({ result }), (e: unknown) => ({ doubt: toApiError(e) }));
      if ("result" in outcome) return outcome.result instanceof ApiError ? Promise.reject(outcome.result) : outcome.result;
      const { doubt } = outcome;
      pending.lost = true;
      const pause = pauses[repeats];
      if (pause === undefined || !isLost(doubt)) throw new Unconfirmed(doubt.code, doubt.message, doubt.info);
      await this.sleep(pause);
    }
  }

  /** avoidLostShards makes one attempt. It replaces a generated key that selects a lost shard, unless the call may already be stored. */
  private async avoidLostShards<M extends Change>(method: M, request: RequestOf<M>, pending: Pending<M>): Promise<ResponseOf<M>> {
    const mayReplace = !pending.lost && !(request as { id?: string }).id;
    for (let left = mayReplace ? maxNewKeys : 0; ; left--) {
      try {
        return await this.call(method, { ...pending.plan?.keys, ...request });
      } catch (error) {
        if (left === 0 || toApiError(error).info?.code !== "KEY_IN_LOST_SHARD") throw error;
        pending.plan = await rules[method](request, this.call);
      }
    }
  }
}
