import { open } from "./browser.mjs"; // with a bundler, "elasticcode/browser"

const roomId = new URLSearchParams(location.search).get("room") ?? "lobby";
const element = (id) => document.getElementById(id);
const report = (text) => (element("status").textContent = text);

async function backend(path, query = {}) {
  const response = await fetch(`${path}?${new URLSearchParams(query)}`, { method: "POST" });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text;
}

function line(tag, name, text) {
  const [row, first, second] = [tag, "b", "span"].map((each) => document.createElement(each));
  first.textContent = name;
  second.textContent = text;
  row.append(first, " ", second);
  return row;
}

let [visits, cursors] = [[], {}];

function showRoom({ messages, seen, here } = { messages: [], seen: 0, here: [] }) {
  const rows = messages.map(({ number, author, text, to }) => {
    const row = line("p", author, text);
    row.classList.toggle("whisper", Boolean(to));
    row.classList.toggle("new", seen > 0 && number > seen);
    return row;
  });
  element("messages").replaceChildren(...rows);
  rows.at(-1)?.scrollIntoView({ block: "nearest" });
  visits = here;
  element("here").textContent = [...new Set(here.map(({ subject }) => subject))].sort().join(", ");
  showCursors(cursors);
}

/** Presence names only the visit, so the names come from the view. */
function showCursors(byVisit = {}) {
  cursors = byVisit;
  element("cursors").replaceChildren(...visits.filter(({ id }) => cursors[id]).map(({ id, subject }) => {
    const cursor = document.createElement("span");
    cursor.textContent = subject;
    Object.assign(cursor.style, { left: `${100 * cursors[id].x}%`, top: `${100 * cursors[id].y}%` });
    return cursor;
  }));
}

function showTop(top = []) {
  element("top").replaceChildren(...top.map(([score, author]) => line("li", author, score)));
}

async function follow(source, show) {
  for await (const state of source.live()) show(state);
}

async function enter() {
  const { name, flow } = JSON.parse(await backend("session"));
  const room = open(flow, () => backend("room-token", { room: roomId }));
  const board = open(flow, () => backend("board-token"));
  element("join").hidden = true;
  element("form").onsubmit = (event) => {
    event.preventDefault();
    const text = element("text").value;
    element("text").value = "";
    room.methods.say(text).catch((error) => {
      element("text").value ||= text;
      report(error.type === "ValueError" ? "A message cannot be blank." : error.message);
    });
  };
  document.onpointermove = (event) => room.setPresence({ x: event.clientX / innerWidth, y: event.clientY / innerHeight });
  follow(room.methods.view, ({ value, error, stale }) => {
    showRoom(value);
    element("form").hidden = !value;
    report(error?.message ?? (stale ? "Connecting…" : `Joined as ${name}`));
  });
  follow(room.presence, ({ value }) => showCursors(value));
  follow(board.methods.top, ({ value }) => showTop(value));
}

element("room").textContent = `#${roomId}`;
element("join").onsubmit = (event) => {
  event.preventDefault();
  backend("join", { name: element("name").value }).then(enter).catch((error) => report(error.message));
};
enter().catch(() => {
  element("join").hidden = false;
  report("Choose a name");
});
