import type { z } from 'zod';
import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import * as schema from '../../src/core/pve/answers/for-commands.ts';
import type { ReplicationStateRow } from '../../src/core/pve/answers/replication.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { AGENT_SKIPPED } from '../../src/core/pve/guest-agent.ts';
import type { ApiResponse } from './http.ts';

/**
 * Keeps the API away from a guest agent while Proxmox may be freezing its VM. Each question begins with a ping that gives
 * up after 3 s. Its late answer can reach the process that thaws, which then fails and leaves the VM frozen (PVE 9.2).
 */

const AGENT_PATH = /^\/nodes\/([^/]+)\/qemu\/(\d+)\/agent\/[^/]+$/;

/** It changes nothing, but Proxmox takes it only as a POST. */
export const FREEZE_STATUS_PATH = /^\/nodes\/[^/]+\/qemu\/\d+\/agent\/fsfreeze-status$/;

/** These freeze the VM whose number they carry. A clone never locks its original, and the others may not have yet. */
const FREEZING_TASKS = new Map([
  ['vzdump', 'its backup is running'],
  ['qmsnapshot', 'a snapshot of it is being taken'],
  ['qmclone', 'it is being cloned'],
]);

/** A replication is about to start for this many seconds, or for a quarter of its interval if that is shorter. */
const REPLICATION_LEAD = 30;
/** Questions that come together share these reads. A node's list takes a worker, and a lock of the whole cluster. */
const SHARE_JOBS_MS = 10_000;
const SHARE_STATES_MS = 2_000;

/** One address of the cluster, and the way to send a read there. */
export interface GuardedLine {
  readonly base: string;
  send(read: ApiRead): Promise<ApiResponse>;
}

/** What the guard cannot read is no sign that asking is safe. */
class Unread extends Error {
  readonly answer: ApiResponse;

  constructor(answer: ApiResponse) {
    super(answer.reason);
    this.answer = answer;
  }
}

export class AgentGuard {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #shared = new Map<string, { readonly at: number; readonly answer: Promise<unknown> }>();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /**
   * Every read of the client passes here. One for an agent may get {@link AGENT_SKIPPED} instead of being sent. Where the
   * answer may come from a frozen VM, its data gain `freeze`, since the agent's refusal does not name the cause.
   */
  async send(read: ApiRead, line: GuardedLine): Promise<ApiResponse> {
    const [, node, vmid] = AGENT_PATH.exec(read.path) ?? [];
    if (node === undefined) return line.send(read);
    const objection = await this.objection(decodeURIComponent(node), Number(vmid), line);
    if (objection) return objection;
    const answer = await line.send(read);
    const { data } = Object(answer.body);
    if (answer.status !== 200 || FREEZE_STATUS_PATH.test(read.path) || !mayBeFrozen(Object(data).result)) return answer;
    const status = await this.send({ ...read, path: read.path.replace(/[^/]+$/, 'fsfreeze-status') }, line);
    if (status.status !== 200) return status;
    return { ...answer, body: { data: { ...data, freeze: Object(status.body).data?.result } } };
  }

  /** Returns the answer that stands in for the agent's, or undefined if it may be asked now. */
  async objection(node: string, vmid: number, line: GuardedLine): Promise<ApiResponse | undefined> {
    try {
      const [task, jobs] = await Promise.all([freezingTask(node, vmid, line), this.#readJobs(node, vmid, line)]);
      // The lock is read last: it is the only sign that a backup of several guests has come to this one.
      const config = await readData(apiReads.currentConfig(node, 'qemu', vmid), schema.GuestConfigAnswer, line);
      // Without this setting, Proxmox refuses before it touches the VM.
      if (config['agent'] === undefined) return undefined;
      // A slow node may take so long over these reads that a job has become due meanwhile.
      const replication = freezingReplication(jobs, toSeconds(this.#clock.now()));
      const reason = config['lock'] ? `the VM is locked (${config['lock']})` : (task ?? replication);
      return reason === undefined ? undefined : { status: AGENT_SKIPPED, reason, body: undefined };
    } catch (error) {
      if (error instanceof Unread) return error.answer;
      throw error;
    }
  }

  async #readJobs(node: string, vmid: number, line: GuardedLine): Promise<readonly ReplicationStateRow[]> {
    const isOwn = ({ id }: { readonly id: string }) => id.startsWith(`${vmid}-`);
    const jobs = await this.#share(apiReads.replicationJobs(), schema.ReplicationJobsAnswer, line, SHARE_JOBS_MS);
    if (!jobs.some(isOwn)) return [];
    const read = apiReads.replicationState(node);
    return (await this.#share(read, schema.ReplicationStatesAnswer, line, SHARE_STATES_MS)).filter(isOwn);
  }

  #share<S extends z.ZodType>(read: ApiRead, rows: S, line: GuardedLine, ms: number): Promise<z.output<S>> {
    const [key, at] = [`${line.base}${read.path}`, this.#clock.now()];
    const last = this.#shared.get(key);
    if (last && Math.abs(at - last.at) < ms) return last.answer as Promise<z.output<S>>;
    const answer = readData(read, rows, line);
    this.#shared.set(key, { at, answer });
    answer.catch(() => this.#shared.delete(key));
    return answer;
  }
}

/** A replication has neither a lock nor a task. Jobs run one after the other, so one that is overdue may start any time. */
function freezingReplication(jobs: readonly ReplicationStateRow[], now: number): string | undefined {
  if (jobs.some(({ pid }) => pid !== undefined)) return 'its replication is running';
  return jobs.some((job) => isAboutToRun(job, now)) ? 'its replication is about to start' : undefined;
}

/** `next_sync` is 0 while the target of a failed job is offline. The removal of a job freezes nothing. */
function isAboutToRun({ disable, remove_job, last_try, next_sync }: ReplicationStateRow, now: number): boolean {
  if (disable || remove_job || next_sync === 0) return false;
  return next_sync <= now + Math.min(REPLICATION_LEAD, Math.max(0, next_sync - last_try) / 4);
}

async function freezingTask(node: string, vmid: number, line: GuardedLine): Promise<string | undefined> {
  const tasks = await readData(apiReads.runningTasksOf(node, vmid), schema.TasksAnswer, line);
  const running = tasks.filter(({ id, endtime }) => id === `${vmid}` && endtime === undefined);
  return running.map(({ type = '' }) => FREEZING_TASKS.get(type)).find(Boolean);
}

async function readData<S extends z.ZodType>(read: ApiRead, form: S, line: GuardedLine): Promise<z.output<S>> {
  const answer = await line.send(read);
  if (answer.status !== 200) throw new Unread(answer);
  const parsed = form.safeParse(Object(answer.body).data);
  if (parsed.success) return parsed.data;
  throw new Unread({ status: AGENT_SKIPPED, reason: `${read.says} could not be read`, body: undefined });
}

/** A frozen agent refuses nearly everything. It still answers `info`, where it lists the freeze itself as disabled. */
function mayBeFrozen(result: unknown): boolean {
  const { error, supported_commands: commands } = Object(result);
  const isFreezeOff = (command: unknown) =>
    Object(command).name === 'guest-fsfreeze-freeze' && !Object(command).enabled;
  return error !== undefined || (Array.isArray(commands) && commands.some(isFreezeOff));
}
