import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { binaries, freePort, until } from "./network.js";

const password = "only-for-tests";

/** programs returns the folder of PostgreSQL's programs. It prefers Debian's package to the copy that `make editor-test` installs. */
function programs(): string {
  const debian = "/usr/lib/postgresql";
  const folders = [...(existsSync(debian) ? readdirSync(debian) : []).map((version) => join(debian, version, "bin")), join(binaries, "env/programs/bin")];
  const found = folders.find((folder) => existsSync(join(folder, "initdb")));
  if (!found) throw new Error("PostgreSQL is not installed: run `make editor-test`");
  return found;
}

/** Postgres is a PostgreSQL server on loopback, with its data in a temporary folder. */
export class Postgres {
  private readonly bin = programs();
  private readonly folder = mkdtempSync(join(tmpdir(), "flow-postgres-"));
  private process: ChildProcess | undefined;
  dsn = "";

  async start(): Promise<void> {
    // PostgreSQL refuses to run as root.
    const idOfNobody = (flag: string) => Number(execFileSync("id", [flag, "nobody"], { encoding: "utf8" }));
    const user = process.getuid?.() === 0 ? { uid: idOfNobody("-u"), gid: idOfNobody("-g") } : undefined;
    if (user) chownSync(this.folder, user.uid, user.gid);
    const options = { ...user, cwd: this.folder };
    writeFileSync(join(this.folder, "password"), password);
    if (user) chownSync(join(this.folder, "password"), user.uid, user.gid);
    execFileSync(join(this.bin, "initdb"), ["-D", "data", "-U", "flow", "-A", "scram-sha-256", "--pwfile", "password", "-E", "UTF8", "--locale", "C", "--no-sync"], options);
    const port = await freePort();
    this.dsn = `postgres://flow:${password}@127.0.0.1:${port}/postgres`;
    const settings = ["listen_addresses=127.0.0.1", "unix_socket_directories=", "fsync=off", "log_min_messages=panic"].flatMap((setting) => ["-c", setting]);
    this.process = spawn(join(this.bin, "postgres"), ["-D", "data", "-p", `${port}`, ...settings], { ...options, stdio: ["ignore", "ignore", "inherit"] });
    await until("PostgreSQL is ready", async () => this.run("select 1") === "1", 300_000, 200);
  }

  /** run runs a statement, and returns its output without headings. */
  run(sql: string): string {
    return execFileSync(join(this.bin, "psql"), ["-XqAt", "-c", sql, this.dsn], { encoding: "utf8", stdio: "pipe", env: { ...process.env, PGCLIENTENCODING: "UTF8" } }).trim();
  }

  async remove(): Promise<void> {
    if (this.process?.kill("SIGINT")) await once(this.process, "exit");
    rmSync(this.folder, { recursive: true, force: true });
  }
}
