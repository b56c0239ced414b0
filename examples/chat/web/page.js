const ENDPOINT = "http://127.0.0.1:7460/chat";

const room = new URLSearchParams(location.search).get("room") ?? "lobby";
const element = (id) => document.getElementById(id);
const report = (text) => (element("status").textContent = text);
const urlOf = (path, id) => `${ENDPOINT}/${path}?actor_id=${encodeURIComponent(id)}`;

async function call(method, id, args = {}) {
  const response = await fetch(urlOf(method, id), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(args),
  });
  const body = await response.json();
  if (!response.ok) throw new Error(body.message);
  return body;
}

/** Watches an actor, and only then loads its state, so that no change is missed. */
function follow(actorClass, id, load, show) {
  const events = new EventSource(urlOf(actorClass, id));
  let loaded, retry;
  const restart = () => {
    events.close();
    retry ??= setTimeout(follow, 1000, actorClass, id, load, show);
  };
  const fail = (error) => {
    report(error.message);
    restart();
  };
  events.onopen = () => {
    loaded ??= load();
    loaded.then(() => report("Connected"), fail);
  };
  events.onmessage = ({ data }) => loaded.then(() => show(JSON.parse(data)), fail);
  // The browser resumes an interrupted stream. It closes one that cannot be resumed.
  events.onerror = () => {
    report("Reconnecting…");
    if (events.readyState === EventSource.CLOSED) restart();
  };
}

function line(tag, name, text) {
  const [row, first, second] = [tag, "b", "span"].map((each) => document.createElement(each));
  first.textContent = name;
  second.textContent = text;
  row.append(first, " ", second);
  return row;
}

let lastNumber = 0;

function showMessage({ number, author, text }) {
  if (number <= lastNumber) return; // the history already had it
  lastNumber = number;
  element("messages").appendChild(line("p", author, text)).scrollIntoView({ block: "nearest" });
}

function showHistory(messages) {
  lastNumber = 0;
  element("messages").replaceChildren();
  messages.forEach(showMessage);
}

function showTop(top) {
  element("top").replaceChildren(...top.map(([score, author]) => line("li", author, score)));
}

element("room").textContent = `#${room}`;
element("form").onsubmit = (event) => {
  event.preventDefault();
  const text = element("text").value;
  element("text").value = "";
  call("Room.say", room, { author: element("author").value, text }).catch((error) => {
    element("text").value ||= text;
    report(error.message);
  });
};
follow("Room", room, () => call("Room.history", room).then(showHistory), showMessage);
follow("Board", "everyone", () => call("Board.top", "everyone").then(showTop), showTop);
