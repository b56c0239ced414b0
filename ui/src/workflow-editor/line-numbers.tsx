/** LineNumbers numbers the lines of a text area that it lies behind. It repeats the text invisibly, so that both wrap alike. */
export const LineNumbers = ({ text }: { text: string }) => <pre className="line-numbers" aria-hidden="true">{text.split("\n").map((line, i) => <span key={i}>{`${line}\n`}</span>)}</pre>;
