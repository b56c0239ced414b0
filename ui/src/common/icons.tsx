import type { ReactNode } from "react";

/** Icon is a decorative line drawing in the color of the surrounding text. */
export type Icon = () => ReactNode;

/** icon returns a component that draws a path on a grid of 24 by 24 units. */
const icon = (path: string): Icon => () => (
  <svg className="glyph" viewBox="0 0 24 24" aria-hidden="true">
    <path d={path} />
  </svg>
);

const circle = (x: number, y: number, r: number): string => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const box = (x: number, y: number, width: number, height: number): string =>
  `M${x + 1.5} ${y}h${width - 3}q1.5 0 1.5 1.5v${height - 3}q0 1.5-1.5 1.5h${3 - width}q-1.5 0-1.5-1.5v${3 - height}q0-1.5 1.5-1.5`;
const person = `${circle(9, 8, 3.5)}M3 20c0-7 12-7 12 0`;

export const IconActor = icon("M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9");
export const IconAdd = icon("M12 5v14M5 12h14");
export const IconApproval = icon(`${person}M16 11l2 2 4-4.5`);
export const IconClose = icon("M6 6l12 12M18 6L6 18");
export const IconCommit = icon(`${circle(12, 12, 3.5)}M12 3v5.5M12 15.5V21`);
export const IconConnection = icon("M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4");
export const IconDark = icon("M11 3.5a8.5 8.5 0 1 0 9.5 9.5A7 7 0 0 1 11 3.5z");
export const IconDatabase = icon("M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0");
export const IconDown = icon("M7 10l5 5 5-5");
export const IconDurable = icon("M4 11q0-4 4-4h12l-3-3M20 13q0 4-4 4H4l3 3");
export const IconExport = icon("M13 8V5.5Q13 4 11.5 4h-6Q4 4 4 5.5v13Q4 20 5.5 20h6q1.5 0 1.5-1.5V16M9 12h12M18 9l3 3-3 3");
export const IconFilter = icon("M4 5h16l-6 7.5V18l-4 2v-7.5z");
export const IconFlow = icon(`${circle(5.5, 6, 2.5)}${circle(18.5, 18, 2.5)}M8 6h8a3 3 0 0 1 0 6H8a3 3 0 0 0 0 6h8`);
export const IconFolder = icon("M3.5 18.5v-13H9l2.5 3h9v10z");
export const IconFunction = icon("M3 20c3 1 4-1 4.5-4l1.5-8c.5-3 1.5-5 4.5-4M5 10h7M14.5 13l6 6M20.5 13l-6 6");
export const IconGlobe = icon(`${circle(12, 12, 8.5)}M3.5 12h17M12 3.5c-5 5-5 12 0 17c5-5 5-12 0-17`);
export const IconHistory = icon(`${circle(12, 12, 8.5)}M12 7.5V12l3 2`);
export const IconImport = icon("M11 8V5.5Q11 4 12.5 4h6Q20 4 20 5.5v13q0 1.5-1.5 1.5h-6Q11 20 11 18.5V16M3 12h12M12 9l3 3-3 3");
export const IconKey = icon(`${circle(15.5, 8.5, 4.5)}M12.3 11.7L4 20M5.5 18.5l2 2M8.5 15.5l2 2`);
export const IconLight = icon(`${circle(12, 12, 4)}M12 3v1.5M12 19.5V21M3 12h1.5M19.5 12H21M5.6 5.6l1 1M17.4 17.4l1 1M5.6 18.4l1-1M17.4 6.6l1-1`);
export const IconList = icon("M9 7h11M9 12h11M9 17h11M4 7h1M4 12h1M4 17h1");
export const IconLoop = icon("M4 12V9.5Q4 7 6.5 7H20l-3-3M20 12v2.5q0 2.5-2.5 2.5H4l3 3");
export const IconMail = icon(`${box(3.5, 5.5, 17, 13)}M4 7l8 6 8-6`);
export const IconMenu = icon("M4 7h16M4 12h16M4 17h16");
export const IconNode = icon(`${box(3.5, 4, 17, 7)}${box(3.5, 13, 17, 7)}M7 7.5h.5M7 16.5h.5`);
export const IconOverview = icon(box(4, 4, 6.5, 9) + box(13.5, 4, 6.5, 4.5) + box(4, 15.5, 6.5, 4.5) + box(13.5, 11, 6.5, 9));
export const IconParallel = icon(`${box(4, 4, 16, 16)}M9.3 4v16M14.7 4v16`);
export const IconPause = icon("M8.5 5v14M15.5 5v14");
export const IconQueue = icon("M12 4l8.5 4-8.5 4-8.5-4zM3.5 12.5l8.5 4 8.5-4M3.5 16.5l8.5 4 8.5-4");
export const IconRedo = icon("M15 6l4 4-4 4M19 10H9a4 4 0 0 0 0 8h2");
export const IconRun = icon("M7 4.5L19.5 12 7 19.5z");
export const IconSchedule = icon(`${box(4, 5.5, 16, 15)}M4 10.5h16M8.5 3.5v4M15.5 3.5v4M8 14.5h2`);
export const IconSearch = icon(`${circle(10.5, 10.5, 6.5)}M15.2 15.2l5.3 5.3`);
export const IconSwitch = icon("M3 12h6l5-5h7l-3-3M9 12l5 5h7l-3 3");
export const IconSystemTheme = icon(`${circle(12, 12, 8.5)}M12 3.5v17M12 8h7M12 12h8.5M12 16h7`);
export const IconTemplate = icon(`${box(4, 4, 16, 16)}M8 9h8M8 12.5h8M8 16h4`);
export const IconTransform = icon("M9 4C5 4 8 12 4 12c4 0 1 8 5 8M15 4c4 0 1 8 5 8c-4 0-1 8-5 8");
export const IconTrigger = icon("M13 3L5 14h6l-1 7 9-11h-6z");
export const IconUndo = icon("M9 6l-4 4 4 4M5 10h10a4 4 0 0 1 0 8h-2");
export const IconUsers = icon(`${person}M16 4.8a3.5 3.5 0 0 1 0 6.4M18 15q3 1.5 3 5`);
export const IconWarning = icon("M12 4l9.5 16h-19zM12 10v4.5M12 17.2v.1");
export const IconWiden = icon("M7 8l-4 4 4 4M17 8l4 4-4 4M3 12h18");
export const IconWorkflow = icon(`${box(9, 3, 6, 6)}${box(3, 15, 6, 6)}${box(15, 15, 6, 6)}M12 9v3M6 15v-3h12v3`);
