import type { Clock } from '../../src/core/clock.ts';
import type { TaskEnd } from '../../src/core/cluster.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { num } from '../../src/core/pve/answers/fields.ts';
import { withoutRawSecret } from '../../src/core/pve/raw-lines.ts';
import { readUpid, succeeded, type Upid, wasKilled } from '../../src/core/pve/upid.ts';
import type { Asker } from './client.ts';
import { reads } from './endpoints.ts';
import { MigrationLog } from './migration-log.ts';
import { readAs, TaskLog, TaskStatus, Tasks } from './schema.ts';
import { TaskFindings } from './task-findings.ts';

/** Milliseconds. */
export interface Patience {
  /** First and longest pause between looks; each pause is half as long again as the one before. */
  readonly first: number;
  readonly longest: number;
  /** How long a task's node may be out of reach, or deny the task, before we give up. */
  readonly tolerance: number;
}

export const usualPatience: Patience = { first: 500, longest: 2_000, tolerance: 120_000 };

/** Lines kept of a log, and how many are asked for at once. */
const tailLines = 40;
const pageLines = 500;
const pagesPerLook = 10;

export interface TaskState {
  readonly running: boolean;
  /** Empty while it runs. */
  readonly exit: string;
}

/** Decided by the status of the task itself: after a node crash the list still says RUNNING (PVE 8.4). */
export async function taskState(client: Asker, upid: string, node: string): Promise<TaskState> {
  const read = reads.taskStatus(node, upid);
  const { status, exitstatus } = readAs(TaskStatus, (await client.get(read)).data, client.attempt(read));
  return { running: status === 'running', exit: exitstatus ?? (status === 'running' ? '' : 'unknown') };
}

/** Follows a task at the node in its UPID, which may not be the node that was asked. */
export async function followTask(
  client: Asker,
  clock: Clock,
  patience: Patience,
  upid: string,
  onLog?: (line: string) => void,
): Promise<TaskEnd> {
  const { node } = needUpid(upid);
  const log = new LogReader(client, upid, onLog);
  let pause = patience.first;
  let silentSince: number | undefined;
  for (;;) {
    try {
      const state = await taskState(client, upid, node);
      silentSince = undefined;
      if (!state.running) return await log.finish(state.exit);
      if (onLog) await log.tell();
    } catch (error) {
      if (silentSince === undefined) onLog?.(`${node} does not answer; waiting for it`);
      silentSince ??= clock.now();
      if (!passing(error)) throw lost(upid, error);
      if (clock.now() - silentSince >= patience.tolerance) throw lost(upid, error);
    }
    await clock.wait(pause, client.closing);
    pause = Math.min(pause * 1.5, patience.longest);
  }
}

/** How a task ended whose exit status is known already. */
export const endOf = (client: Asker, upid: string, exit: string): Promise<TaskEnd> =>
  new LogReader(client, upid).finish(exit);

/** The node may come back, and a task just started may not be known yet (400 `no such task`). */
const passing = (error: unknown) =>
  error instanceof Failed && (error.failure.kind === 'unavailable' || error.failure.kind === 'not-found');

/** Whatever stops us from following, the task goes on without us. */
function lost(upid: string, error: unknown): unknown {
  if (!(error instanceof Failed)) return error;
  const { failure } = error;
  return new Failed(
    { ...failure, kind: 'in-doubt', what: `the task ${upid} could not be followed to its end`, sent: 'unknown' },
    { cause: error },
  );
}

function needUpid(upid: string): Upid {
  const read = readUpid(upid);
  if (read) return read;
  return fail('internal', {
    what: 'the task cannot be followed',
    why: `${JSON.stringify(upid.slice(0, 100))} is not a UPID`,
    next: 'look at the task list of the node',
    sent: 'unknown',
  });
}

/** The restore of a VM then speaks of half restored disks, also where it has touched none (qemu-server 9.2, source). */
const AFTER_EVERY_ERROR = 'error before or during data restore';

/** Reads a log from the front, as far as somebody listens, and its end in any case. */
class LogReader {
  readonly #client: Asker;
  readonly #node: string;
  readonly #upid: string;
  readonly #onLog: ((line: string) => void) | undefined;
  readonly #moving: MigrationLog | undefined;
  readonly #findings = new TaskFindings();
  #next = 0;
  #total = 0;
  #tail: string[] = [];

  constructor(client: Asker, upid: string, onLog?: (line: string) => void) {
    const { node, type } = needUpid(upid);
    this.#client = client;
    this.#node = node;
    this.#upid = upid;
    this.#onLog = onLog;
    this.#moving = /^(vz|q)migrate$/.test(type) ? new MigrationLog() : undefined;
  }

  /** News for the listener; what cannot be read now is read at the end, which also says so. */
  async tell(): Promise<void> {
    try {
      await this.#catchUp();
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
    }
  }

  async #catchUp(): Promise<void> {
    for (let page = 0; page < pagesPerLook; page++) if ((await this.#page()) < pageLines) return;
  }

  async finish(exit: string): Promise<TaskEnd> {
    const unread = await this.#readToEnd();
    const ok = succeeded(exit);
    const result = this.#moving?.result();
    return {
      ok,
      warnings: Number(/^WARNINGS: (\d+)$/.exec(exit)?.[1] ?? 0),
      exit,
      killed: wasKilled(exit),
      log: [...this.#tail, ...unread],
      warned: this.#findings.warnings,
      cause: ok ? [] : [...this.#findings.cause(exit), ...unread],
      ...(result === undefined ? {} : { result }),
    };
  }

  /** The result is known already, so a log that cannot be read costs only the log: a line then says so. */
  async #readToEnd(): Promise<readonly string[]> {
    try {
      await this.#catchUp();
      if (this.#total > this.#next) {
        this.#next = Math.max(this.#next, this.#total - pageLines);
        await this.#page();
      }
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return [`(the log could not be read: ${error.failure.why})`];
    }
    return [];
  }

  async #page(): Promise<number> {
    const page = await this.#lines(this.#next, pageLines);
    this.#next += page.length;
    const lines = page.filter((line) => !line.startsWith(AFTER_EVERY_ERROR));
    this.#tail = [...this.#tail, ...lines].slice(-tailLines);
    for (const line of lines) {
      this.#onLog?.(line);
      this.#moving?.hear(line);
      this.#findings.hear(line);
    }
    return page.length;
  }

  async #lines(start: number, limit: number): Promise<string[]> {
    const read = reads.taskLog(this.#node, this.#upid, start, limit);
    const { data, total } = await this.#client.get(read);
    const rows = readAs(TaskLog, data, this.#client.attempt(read));
    // Nothing logged is one line `no content`.
    this.#total = num.safeParse(total).data ?? 0;
    const empty = rows.length === 1 && rows[0]?.t === 'no content' && this.#total <= 1;
    return empty ? [] : rows.map((row) => withoutRawSecret(row.t ?? '').slice(0, 1_000));
  }
}

/** A task of ours: same token, right guest, begun no earlier than `sinceMs` (our clock, skew already taken off). */
export const ourTasks = (
  client: Asker,
  node: string,
  vmid: number,
  types: readonly string[],
  sinceMs: number,
): Promise<readonly string[]> => tasksOf(client, node, vmid, types, sinceMs, client.tokenId);

/** The newest first, of anybody whose tasks we may see, or of `who` alone. */
export async function tasksOf(
  client: Asker,
  node: string,
  vmid: number,
  types: readonly string[],
  sinceMs: number,
  who?: string,
): Promise<readonly string[]> {
  const since = Math.max(0, Math.floor(sinceMs / 1_000));
  const read = reads.tasks(node, vmid, since);
  const rows = readAs(Tasks, (await client.get(read)).data, client.attempt(read));
  return rows
    .map((row) => ({ text: row.upid ?? '', upid: readUpid(row.upid) }))
    .filter(({ upid }) => upid && (who === undefined || upid.who === who) && upid.id === String(vmid))
    .filter(({ upid }) => types.includes(upid!.type) && upid!.start >= since)
    .sort((a, b) => b.upid!.start - a.upid!.start)
    .map(({ text }) => text);
}
