/** A spreadsheet may skip white space before a formula, and may accept the full-width signs. */
const formula = /^[\t\r]|^[\s\p{Cc}]*[=+\-@＝＋－＠]/u;
const negativeNumber = /^-\d+(\.\d+)?(e[-+]?\d+)?$/i;

function csvCell(text: string): string {
  const cell = formula.test(text) && !negativeNumber.test(text) ? `'${text}` : text;
  return /[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}

/** csvLine returns one line of CSV. A cell that a spreadsheet would run as a formula gets an apostrophe, which marks it as text. */
export const csvLine = (cells: string[]): string => `${cells.map(csvCell).join(",")}\n`;
