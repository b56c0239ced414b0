import { useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { Awaited, CallInfo, SubmitResponse } from "../api/messages";
import { refresh } from "../live/live";
import { useOnce } from "../live/query";
import { retryVerb } from "../common/call";
import { Dialog, ErrorMessage } from "../common/components";
import { DataView } from "../common/data-view";
import { asJSON } from "../common/json";
import { fromBase64, Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { navigate, href } from "../router";
import { errorOf, inputOf } from "../run/fields";
import { FieldInput } from "../run/form";
import { answerFields } from "./answer-form";
import { hasValue, isToolApproval, useEventPart } from "./approvals";
import { useSavedDefinition } from "./saved";

/** ApprovalDialog approves an event that a workflow waits for, or rejects it, which fails the part. It is not a form, so Enter does neither. */
export function ApprovalDialog({ call, awaited, close }: { call: CallInfo; awaited: Awaited; close: () => void }) {
  const id = call.id ?? "";
  const [data, setData] = useState("");
  const [reason, setReason] = useState("");
  const [error, setError] = useState<ApiError>();
  const [busy, setBusy] = useState(false);
  const rejecting = reason.trim() !== "";
  const question = useOnce("Workflows/GetQuestion", hasValue(call, awaited) ? { id, event: awaited.event ?? "", path: awaited.path ?? "" } : undefined);
  const { part, ready } = useEventPart(call, awaited);
  const ignored = !!part && !part.usesAnswer;
  const [texts, setTexts] = useState<Record<number, string>>({});
  const [checked, setChecked] = useState(false);
  const fields = answerFields(part?.form).map((field, i) => ({ ...field, text: texts[i] ?? "" }));
  const value = fields.length > 0 ? inputOf(fields).data : data.trim() ? asJSON(data) : undefined;
  const answer = (refuse: boolean) => {
    if (!refuse && fields.some((field) => errorOf(field, fields))) return setChecked(true);
    setError(undefined);
    setBusy(true);
    callApi("Workflows/Answer", { id, event: awaited.event ?? "", path: awaited.path ?? "", ...(refuse ? { refuse, reason } : { data: value }) }).then(
      () => (refresh(), close()),
      (e: unknown) => (setError(toApiError(e)), setBusy(false)),
    );
  };
  return (
    <Dialog title={part?.heading ?? `Approve or reject “${awaited.event}”`} close={close}>
      {hasValue(call, awaited) && (
        <div className="question" role="group" aria-label="Value under review">
          <span className="muted">Value under review</span>
          {question.error ? <ErrorMessage error={question.error} /> : question.data ? <DataView label="Value" json={question.data.value === "null" ? undefined : question.data.value} /> : <span className="muted">…</span>}
        </div>
      )}
      {fields.length > 0 ? (
        <div className="run-form answer">
          {fields.map((field, i) => <FieldInput key={field.name} field={field} error={checked || field.text ? errorOf(field, fields) : undefined} change={(text) => setTexts({ ...texts, [i]: text })} />)}
        </div>
      ) : !ready || ignored || isToolApproval(awaited, question.data?.value) ? null : (
        <label>
          Value to approve with, as JSON or text (optional)
          <textarea rows={3} spellCheck={false} value={data} onChange={(event) => setData(event.target.value)} autoFocus />
        </label>
      )}
      {ignored && <p className="muted">Approving passes on the value under review unchanged.{fields.length > 0 && " Later steps do not receive the fields above."}</p>}
      <label>
        Reason for rejecting (optional)
        <TextArea value={reason} change={setReason} placeholder="too expensive" />
      </label>
      {rejecting && <p className="muted">Clear the reason to approve.</p>}
      {error && <ErrorMessage error={error} />}
      {error?.temporary && <p className="warn">Your decision may have been accepted. Check the workflow before you send it again.</p>}
      <footer>
        <button onClick={close}>Cancel</button>
        <button className="danger" disabled={busy} onClick={() => answer(true)}>
          Reject
        </button>
        <button className="main" disabled={busy || rejecting || !ready} onClick={() => answer(false)}>
          Approve
        </button>
      </footer>
    </Dialog>
  );
}

/** RerunDialog starts a new workflow from the failure, the start or a given part of an old one. */
export function RerunDialog({ call, from, close }: { call: CallInfo; from: string; close: () => void }) {
  const verb = retryVerb(call);
  const { changed, ready } = useSavedDefinition(call);
  const runsSaved = changed && from === "root";
  const [data, setData] = useState("");
  const [error, setError] = useState<ApiError>();
  const [warned, setWarned] = useState<SubmitResponse>();
  const show = (sent: SubmitResponse) => (refresh(), navigate(href(`/calls/${sent.id}`)), close());
  const rerun = () => {
    setError(undefined);
    const positional = data.trim() ? [data] : (call.arguments?.positional ?? []).slice(1).map(fromBase64);
    (runsSaved ? callApi("Tasks/Submit", { socket: call.name, positional, tags: call.tags }) : callApi("Workflows/Rerun", { id: call.id, from, ...(data.trim() ? { data } : {}) })).then(
      (sent) => (sent.warning ? setWarned(sent) : show(sent)),
      (e: unknown) => setError(toApiError(e)),
    );
  };
  if (warned)
    return (
      <Dialog title="New workflow started" close={() => show(warned)}>
        <p className="warn">
          <Text>{warned.warning}</Text>
        </p>
        <footer>
          <button className="main" onClick={() => show(warned)}>
            Show the new workflow
          </button>
        </footer>
      </Dialog>
    );
  const where = from === "" ? "from failure" : from === "root" ? "from start" : `from part ${from}`;
  return (
    <Dialog title={`${verb} ${where}`} close={close}>
      {runsSaved ? (
        <p>This runs the workflow as it is saved now, which differs from this run.</p>
      ) : (
        <p>This starts a new workflow with the same steps, and the current code of their functions. {from === "root" ? "" : "Results of earlier finished steps are reused."}</p>
      )}
      {changed && !runsSaved && <p className="warn">The saved workflow has changed since. To use the changes, {verb.toLowerCase()} from start.</p>}
      {from !== "" && (
        <label>
          Input, as JSON (leave empty to use the original input)
          <textarea rows={3} spellCheck={false} value={data} onChange={(event) => setData(event.target.value)} />
        </label>
      )}
      {error && <ErrorMessage error={error} />}
      <footer>
        <button onClick={close}>Cancel</button>
        <button className="main" disabled={!ready} onClick={rerun}>
          {verb}
        </button>
      </footer>
    </Dialog>
  );
}
