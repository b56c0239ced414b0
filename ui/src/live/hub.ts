import { post, type Answer } from "../api/ask";
import type { ListRequest, ListResponse } from "../api/messages";

/** Want is a question that a tab wants answered again and again. */
export interface Want {
  method: string;
  body: string;
  /** Milliseconds between two answers. */
  every: number;
  /** Token of who asks; empty: nobody has logged in. */
  who: string;
}

/** News is what came of a question. text is absent when it is what it was. */
export interface News {
  key: string;
  /** Token with which it was asked. */
  by: string;
  /** When the answer came, by this machine's clock. */
  at: number;
  ok?: boolean;
  text?: string;
  /** Nobody answered. */
  lost?: boolean;
}

/** Hello gives a new tab the token of who has logged in at another one. */
export interface Hello {
  who: string;
}

/** What a tab tells: all that it wants now, that what it sees has changed, the token it was loaded with, or a new login. */
export type Told = { wants: Want[] } | { now: true } | { hello: string } | { login: string };

export const keyOf = (want: Pick<Want, "method" | "body">): string => `${want.method} ${want.body}`;

/** Each user has answers of their own. */
const ownKey = (want: Want): string => `${want.who}\n${keyOf(want)}`;

interface Question extends Want {
  key: string;
  due: number;
  asking: boolean;
  latest?: News | undefined;
}

interface Tab {
  tell: (news: News | Hello) => void;
  keys: Set<string>;
  heard: number;
}

/** Browsers open six connections to a node for all tabs together: some are left for what people do. */
const mostAtOnce = 2;
/** A tab says every ten seconds that it is still there; one that was killed says nothing. */
const forgetAfter = 35_000;
const tick = 250;

const pageRows = 1000;

/** fetchAnswer sends a question. For a list of objects without `rows` it reads every page. */
async function fetchAnswer({ method, body, who }: Want, signal: AbortSignal): Promise<Answer> {
  const request = method === "Objects/List" ? (JSON.parse(body) as ListRequest) : undefined;
  if (!request || request.rows) return post(method, body, signal, who);
  const objects: NonNullable<ListResponse["objects"]> = [];
  let pageToken = "";
  do {
    const answer = await post(method, JSON.stringify({ ...request, rows: pageRows, pageToken }), signal, who);
    if (!answer.ok) return answer;
    const page = JSON.parse(answer.text) as ListResponse;
    objects.push(...(page.objects ?? []));
    pageToken = page.nextPageToken ?? "";
  } while (pageToken);
  return { ok: true, text: JSON.stringify({ objects }) };
}

/** Hub asks each question once, however many tabs want the answer. */
export class Hub {
  private readonly questions = new Map<string, Question>();
  private readonly tabs = new Set<Tab>();
  private asking = 0;
  private who = "";
  private timer: ReturnType<typeof setInterval> | undefined;

  /** join lets a tab in, and gives what it is to call. */
  join(tell: (news: News | Hello) => void): (told: Told) => void {
    const tab: Tab = { tell, keys: new Set(), heard: Date.now() };
    return (told) => {
      tab.heard = Date.now();
      if ("login" in told) {
        this.who = told.login;
      } else if ("hello" in told) {
        this.who ||= told.hello; // reloading the only tab restarts the worker
        if (this.who) tell({ who: this.who });
      } else if ("now" in told) {
        for (const key of tab.keys) this.hurry(key);
      } else {
        this.tabs.add(tab);
        this.want(tab, told.wants);
      }
      this.turn();
    };
  }

  private hurry(key: string): void {
    const question = this.questions.get(key);
    if (question) question.due = 0;
  }

  private want(tab: Tab, wants: Want[]): void {
    const before = tab.keys;
    tab.keys = new Set(wants.map(ownKey));
    for (const want of wants) {
      const key = ownKey(want);
      const known = this.questions.get(key);
      if (!known) {
        this.questions.set(key, { ...want, key, due: 0, asking: false });
      } else if (!before.has(key) && known.latest) {
        tab.tell(known.latest);
      }
    }
    if (wants.length === 0) this.tabs.delete(tab);
    this.timer ??= setInterval(() => this.turn(), tick);
  }

  /** turn asks what is due, and forgets what nobody wants. */
  private turn(): void {
    const now = Date.now();
    for (const tab of this.tabs) if (now - tab.heard > forgetAfter) this.tabs.delete(tab);
    const wanted = new Set([...this.tabs].flatMap((tab) => [...tab.keys]));
    // The longest due goes first: on a slow node a view that was just opened would wait behind the frame for ever.
    for (const [key, question] of [...this.questions].sort(([, a], [, b]) => a.due - b.due)) {
      if (!wanted.has(key)) this.questions.delete(key);
      else if (question.due <= now && !question.asking && this.asking < mostAtOnce) void this.ask(question);
    }
    if (this.questions.size === 0) {
      clearInterval(this.timer);
      this.timer = undefined;
    }
  }

  private async ask(question: Question): Promise<void> {
    question.asking = true;
    question.due = Infinity;
    this.asking++;
    let news: News;
    try {
      const { ok, text } = await fetchAnswer(question, AbortSignal.timeout(35_000));
      news = { key: keyOf(question), by: question.who, at: Date.now(), ok, text };
    } catch {
      news = { key: keyOf(question), by: question.who, at: Date.now(), lost: true };
    }
    question.asking = false;
    question.due = Math.min(question.due, Date.now() + question.every); // from the answer on: a slow node gets its pause, too
    this.asking--;
    const same = !news.lost && news.text === question.latest?.text && news.ok === question.latest?.ok;
    question.latest = news.lost ? undefined : news;
    const told = same ? { key: news.key, by: news.by, at: news.at } : news;
    for (const tab of this.tabs) if (tab.keys.has(question.key)) tab.tell(told);
    this.turn();
  }
}
