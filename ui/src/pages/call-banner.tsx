import type { ReactNode } from "react";
import { Time, type Micros } from "../common/time";

interface BannerProps {
  tone: "busy" | "bad" | "warn" | "warn approval";
  title: ReactNode;
  /** The number of further approvals or steps that the run waits for. */
  others?: number;
  since?: Micros;
  action?: ReactNode;
  children?: ReactNode;
}

/** Banner shows the status of a call at the top of its page. */
export function Banner({ tone, title, others = 0, since, action, children }: BannerProps) {
  return (
    <div className={`headline call-status ${tone}`} role="status" aria-label="Current status">
      <div>
        <p>{title}{others > 0 && <span className="muted"> and {others.toLocaleString()} more</span>}</p>
        {/* Screen readers should not announce every change of a count or a countdown. */}
        <p className="muted" aria-live="off">{since && <>Since <Time at={since} /></>}{since && children ? " · " : ""}{children}</p>
      </div>
      {action}
    </div>
  );
}
