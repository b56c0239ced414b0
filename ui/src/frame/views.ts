import {
  IconWarning, IconActor, IconSchedule, IconDatabase, IconExport, IconImport, IconCommit, IconHistory, IconKey, IconOverview, IconFunction,
  IconRun, IconFlow, IconNode, IconWorkflow, IconQueue, IconApproval, IconUsers, IconConnection, type Icon,
} from "../common/icons";

/** View is an entry of the sidebar. */
export interface View {
  path: string;
  name: string;
  /** The sidebar's heading above the entry. */
  group?: string;
  /** The key that opens the view after "g". */
  key: string;
  icon: Icon;
}

export const views: View[] = [
  { path: "/", name: "Overview", key: "h", icon: IconOverview },
  { path: "/functions", name: "Functions", group: "Build", key: "u", icon: IconFunction },
  { path: "/workflows", name: "Workflows", group: "Build", key: "w", icon: IconWorkflow },
  { path: "/flows", name: "Flows", group: "Build", key: "f", icon: IconFlow },
  { path: "/schedules", name: "Schedules", group: "Build", key: "s", icon: IconSchedule },
  { path: "/connections", name: "Connections", group: "Build", key: "i", icon: IconConnection },
  { path: "/sources", name: "Sources", group: "Build", key: "r", icon: IconImport },
  { path: "/code", name: "Code", group: "Build", key: "o", icon: IconCommit },
  { path: "/runs", name: "Runs", group: "Monitor", key: "c", icon: IconRun },
  { path: "/failures", name: "Failures", group: "Monitor", key: "d", icon: IconWarning },
  { path: "/approvals", name: "Approvals", group: "Monitor", key: "p", icon: IconApproval },
  { path: "/queues", name: "Queues", group: "Monitor", key: "q", icon: IconQueue },
  { path: "/actors", name: "Actors", group: "Monitor", key: "t", icon: IconActor },
  { path: "/query", name: "Query", group: "Monitor", key: "y", icon: IconDatabase },
  { path: "/nodes", name: "Nodes", group: "Admin", key: "n", icon: IconNode },
  { path: "/users", name: "Users and tokens", group: "Admin", key: "m", icon: IconUsers },
  { path: "/secrets", name: "Secrets", group: "Admin", key: "e", icon: IconKey },
  { path: "/sinks", name: "Sinks", group: "Admin", key: "k", icon: IconExport },
  { path: "/audit-log", name: "Audit log", group: "Admin", key: "a", icon: IconHistory },
];
