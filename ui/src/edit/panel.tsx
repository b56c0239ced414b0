import { useEffect, useRef, useState } from "react";
import { Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { plugLabel, plugTypes } from "../flow/plug-types";
import { find, put, type Change, type Draft, type Item, type Value } from "./draft";
import type { Picked } from "./canvas";
import type { Reader } from "./reader";
import { processorFields, socketFields, type Field } from "./settings";
import { itemOf, type DrawnPlug, type DrawnSocket, type Exported, type NewPlug } from "./overlay";

interface Props {
  picked: NonNullable<Picked>;
  pick: (picked: Picked) => void;
  draft: Draft;
  reader: Reader;
  sockets: DrawnSocket[];
  plugs: DrawnPlug[];
  edit: (next: (draft: Draft) => Draft) => void;
  addPlug: (wanted: NewPlug) => void;
  remove: (picked: NonNullable<Picked>) => void;
}

/** EditPanel shows and edits the selection. It has a keyboard equivalent for every mouse action. */
export function EditPanel(props: Props) {
  const { picked, pick } = props;
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [picked.section, picked.name]);
  return (
    <aside className="card" aria-label="Selection">
      <header className="title">
        <h2 ref={heading} tabIndex={-1}>
          <Text>{picked.name}</Text>
        </h2>
        <button className="quiet" aria-label="Close" onClick={() => pick(undefined)}>
          ✕
        </button>
      </header>
      {picked.section === "sockets" ? <Socket key={picked.name} {...props} /> : <PlugDetails {...props} />}
    </aside>
  );
}

const unread: Exported = { items: {}, seen: [] };

function Socket({ picked, pick, draft, reader, sockets, plugs, edit, addPlug, remove }: Props) {
  const [exported, setExported] = useState(unread);
  useEffect(() => reader.named([picked.name], setExported), []);
  const socket = sockets.find((s) => s.name === picked.name);
  const change = find(draft, "sockets", picked.name);
  const item = itemOf(draft, exported, "sockets", picked.name);
  if (!socket || (!item && exported !== unread)) return <p className="muted">This object no longer exists.</p>;
  if (socket.draftStatus === "gone") return <Removed change={change} edit={edit} />;
  const processor = find(draft, "processors", socket.processor ?? "");
  const set = (section: "sockets" | "processors", before: Item, was: Change | undefined) => (key: string, value: Value | undefined) =>
    edit((d) => put(d, { ...was, section, name: before.name, item: withValue(before, key, value) }, exported.seen));
  return (
    <>
      <p className="mono wrap">
        {socket.function}({(socket.arguments ?? []).join(", ")})
      </p>
      <ConnectForm from={picked.name} sockets={sockets} addPlug={(to, argument, type) => addPlug({ from: picked.name, to: to.name ?? "", argument, type, takes: to.arguments ?? [] })} />
      <ul className="ends-list">
        {plugs
          .filter((p) => p.draftStatus !== "gone" && (p.source === picked.name || p.target === picked.name))
          .map((p) => (
            <li key={p.name}>
              <button className="quiet" onClick={() => pick({ section: "plugs", name: p.name ?? "" })}>
                {p.source === picked.name ? `→ ${p.target}${p.argument ? `, ${p.argument}` : ""}` : `← ${p.source}${p.argument ? `, ${p.argument}` : ""}`}
              </button>
            </li>
          ))}
      </ul>
      {item && <Fields fields={socketFields.map((field) => (field.key === "queue" ? { ...field, hint: socket.processor ?? "" } : field))} item={item} set={set("sockets", item, change)} />}
      {processor?.item && (
        <>
          <h3>
            Processor <Text>{processor.name}</Text>
          </h3>
          <Fields fields={processorFields} item={processor.item} set={set("processors", processor.item, processor)} />
        </>
      )}
      <div className="actions">
        <button className="danger" onClick={() => remove(picked)}>
          Remove
        </button>
      </div>
    </>
  );
}

/** withValue returns the item with one key set. An empty value restores the default. */
function withValue(item: Item, key: string, value: Value | undefined): Item {
  const next = { ...item };
  if (value === undefined || value === "") delete next[key];
  else next[key] = value;
  return next;
}

function Removed({ change, edit }: { change: Change | undefined; edit: Props["edit"] }) {
  const restore = () => change && edit((d) => ({ ...d, changes: d.changes.filter((c) => c.section !== change.section || c.name !== change.name) }));
  return (
    <>
      <p className="headline bad">This object will be removed.</p>
      <button onClick={restore}>Restore</button>
    </>
  );
}

/** ConnectForm adds a plug without a mouse. */
function ConnectForm({ from, sockets, addPlug }: { from: string; sockets: DrawnSocket[]; addPlug: (to: DrawnSocket, argument: string, type: string) => void }) {
  const [type, setType] = useState("RESULT");
  const others = sockets.filter((s) => s.draftStatus !== "gone").toSorted((a, b) => Number(a.name === from) - Number(b.name === from));
  const ends = others.flatMap((s) => (s.arguments?.length ? s.arguments : [""]).map((argument) => ({ socket: s, argument })));
  return (
    <div className="lead">
      <label>
        Connect
        <select aria-label="Output to connect" value={type} onChange={(event) => setType(event.target.value)}>
          {plugTypes.map((known) => <option key={known.type} value={known.type}>{known.label}</option>)}
        </select>
      </label>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          const end = ends[Number(new FormData(event.currentTarget).get("end"))];
          if (end) addPlug(end.socket, end.argument, type);
        }}
      >
        <label>
          to
          <select name="end" aria-label={`Connect output of ${from} to`}>
            {ends.map(({ socket, argument }, i) => (
              <option key={`${socket.name} ${argument}`} value={i}>
                {argument ? `${socket.name}: ${argument}` : socket.name}
              </option>
            ))}
          </select>
        </label>
        <button>Add plug</button>
      </form>
    </div>
  );
}

function PlugDetails({ picked, draft, plugs, edit, remove }: Props) {
  const plug = plugs.find((p) => p.name === picked.name);
  if (!plug) return <p className="muted">This object no longer exists.</p>;
  const change = find(draft, "plugs", picked.name);
  if (plug.draftStatus === "gone") return <Removed change={change} edit={edit} />;
  return (
    <>
      <p className="wrap">
        The {plugLabel(plug.type)} of <Text>{plug.source}</Text> is passed as {plug.argument ? <b>{plug.argument}</b> : "the first argument"} to <Text>{plug.target}</Text>.
      </p>
      <div className="actions">
        <button className="danger" onClick={() => remove(picked)}>
          Remove
        </button>
      </div>
    </>
  );
}

function Fields({ fields, item, set }: { fields: Field[]; item: Item; set: (key: string, value: Value | undefined) => void }) {
  return (
    <div className="fields">
      {fields.map(({ key, label, hint, form }) =>
        form === "switch" ? (
          <label key={key} className="switch">
            <input type="checkbox" checked={item[key] === true} onChange={(event) => set(key, event.target.checked || undefined)} /> {label}
          </label>
        ) : (
          <TextField key={`${item.name} ${key}`} label={label} hint={hint ?? ""} freeText={form === "text"} value={item[key]} done={(text) => set(key, form === "number" && /^\d{1,15}$/.test(text) ? Number(text) : text)} />
        ),
      )}
    </div>
  );
}

/** TextField updates the draft on blur, not on every keystroke. A setting is trimmed and also applied on Enter, but free text is not. */
function TextField({ label, hint, freeText, value, done }: { label: string; hint: string; freeText: boolean; value: Value | undefined; done: (text: string) => void }) {
  const before = value === undefined || value === null ? "" : String(value);
  const [text, setText] = useState(before);
  useEffect(() => setText(before), [before]);
  const next = freeText ? text : text.trim();
  const leave = () => text !== before && next !== before && done(next);
  return (
    <label>
      {label}
      {freeText ? (
        <TextArea value={text} change={setText} onBlur={leave} />
      ) : (
        <input value={text} placeholder={hint} onChange={(event) => setText(event.target.value)} onBlur={leave} onKeyDown={(event) => event.key === "Enter" && leave()} />
      )}
    </label>
  );
}
