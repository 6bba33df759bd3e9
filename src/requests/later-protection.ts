import type { BasicParts } from '../config/basic-parts.ts';
import type { News } from '../core/alerts/news.ts';
import type { Backup } from '../core/backups/backups.ts';
import {
  asStepResult,
  isWatchOver,
  judgeKeptBackup,
  keepsItsBackup,
  keptBackupIn,
} from '../core/backups/kept-backups.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { hasElapsed } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster/cluster.ts';
import { Failed, unlessFailed } from '../core/failure.ts';
import { protectBackupCall } from '../core/operations/backups.ts';
import type { ProbeOfKind } from '../core/plans/probe.ts';
import { LOCK_HOLDING_STATES, type RequestRecord } from '../core/plans/request.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { StoredStep } from '../core/store/store.ts';
import { keptBackupAlertKey, keptBackupNews } from './kept-backup-alert.ts';
import { Rounds } from './rounds.ts';

interface Parts extends Pick<BasicParts, 'config' | 'store' | 'clock' | 'onBroken'> {
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  readonly redraw: (id: string) => Promise<void>;
  readonly report: (cluster: string, news: readonly News[]) => Promise<unknown>;
}

type Made = ProbeOfKind<'backup-made'>;

/** The ids of the runs whose backups are watched. Without them, a start would have to read every stored request. */
const WATCHED_RUNS = 'unprotected-backups';

/**
 * Protects the backups that a Backup Server would not protect while they were made. That is the rest of a call that was
 * approved, so it needs no request. It goes on beside the run and after it, and holds no lock.
 */
export class LaterProtection extends Rounds<Parts> {
  readonly #changed = new Set<string>();
  /** When the backups of each watched run were last tried. */
  #triedAt: Map<string, number> | undefined;

  runChanged(id: string): void {
    this.#changed.add(id);
  }

  protected async checkAll(): Promise<void> {
    const { clock, store } = this.parts;
    this.#triedAt ??= await this.#resume();
    const triedAt = this.#triedAt;
    const save = () => store.saveSetting(WATCHED_RUNS, JSON.stringify([...triedAt.keys()]));
    for (const id of new Set([...triedAt.keys(), ...this.#changed])) {
      const last = triedAt.get(id);
      if (last !== undefined && !hasElapsed(toMs(MINUTE), last, clock.now())) continue;
      this.#changed.delete(id);
      const startedAt = clock.now();
      const isWatched = await this.#checkRun(id);
      if (isWatched) triedAt.set(id, startedAt);
      else triedAt.delete(id);
      if (isWatched !== (last !== undefined)) await save();
    }
  }

  /** The bot may have stopped between a backup and the note that it is to be watched. */
  async #resume(): Promise<Map<string, number>> {
    const { store } = this.parts;
    const open = await store.requests({ states: LOCK_HOLDING_STATES });
    for (const { id, plan } of [...open, ...(await store.requests({ endedSince: 0, limit: 100 }))])
      if (plan.steps.some(keepsItsBackup)) this.runChanged(id);
    const watched = (await readJsonSetting<string[]>(store, WATCHED_RUNS)) ?? [];
    return new Map(watched.map((id) => [id, Number.NEGATIVE_INFINITY]));
  }

  /** Resolves whether the run has a backup that is still to be watched. */
  async #checkRun(id: string): Promise<boolean> {
    const { store } = this.parts;
    const request = await store.request(id);
    if (!request?.plan.steps.some(keepsItsBackup)) return false;
    let isWatched = false;
    for (const row of await store.steps(id)) {
      const step = request.plan.steps[row.n];
      if (step?.probe.kind !== 'backup-made' || row.endedAt === undefined) continue;
      if (await this.#checkBackup(request, row, step.probe)) isWatched = true;
    }
    return isWatched;
  }

  async #checkBackup(request: RequestRecord, row: StoredStep, made: Made): Promise<boolean> {
    const { clock, clusters, redraw, report, store } = this.parts;
    const { cluster, id } = request;
    const before = keptBackupIn(row);
    if (!before?.trouble || !clusters.has(cluster)) return false;
    const { listed, obstacle } = isWatchOver(before, clock.now())
      ? {}
      : await this.#protect(cluster, made, before.volid);
    const kept = listed === undefined ? before : judgeKeptBackup(before, listed ?? undefined, clock.now());

    // The alert comes first: once the row says that all is well, nothing looks at this backup again.
    const open = await store.incidents({ cluster, states: ['open'] });
    const key = keptBackupAlertKey(id, made.vmid);
    const shown = open.flatMap(({ news }) => news).findLast(({ incident }) => incident === key);
    const news = keptBackupNews({ request, made, madeAt: row.endedAt ?? 0, kept, obstacle, shown }, clock.now());
    if (news) await report(cluster, [news]);

    if (kept.trouble !== before.trouble) {
      const body = { step: row.name, backup: kept.volid, state: kept.trouble ?? 'protected' };
      const entry = { at: clock.now(), id, kind: 'protection', who: 'bot', body };
      await store.writeStep({ ...row, result: asStepResult(kept) }, [entry]);
      await redraw(id);
    }
    return kept.trouble !== undefined && !isWatchOver(kept, clock.now());
  }

  /** `listed` is null if the storage does not list the backup, and undefined if that is unknown. */
  async #protect(cluster: string, made: Made, volid: string): Promise<{ listed?: Backup | null; obstacle?: string }> {
    const { clusters, config } = this.parts;
    const connection = clusters.get(cluster)!;
    let listed: Backup | null | undefined;
    try {
      const node = await findNodeWithStorage(connection, made);
      const find = async () =>
        (await connection.reader().storedBackups(node, made.storage)).find((one) => one.volid === volid) ?? null;
      listed = await find();
      if (!listed || listed.protected) return { listed };
      if (config.readonly || config.clusters[cluster]?.readonly)
        return { listed, obstacle: 'the config allows no changes on this cluster' };
      await connection.writer.send(protectBackupCall(node, listed));
      // The verification has ended by now, and only a new list has its result.
      return { listed: await find() };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { listed, obstacle: error.why };
    }
  }
}

/** Every node that has a Backup Server's storage can do it, so a node that has gone down since holds nothing up. */
async function findNodeWithStorage(connection: ClusterConnection, { node, storage }: Made): Promise<string> {
  const reader = connection.reader();
  const online = (await reader.nodes()).filter((one) => one.online).map(({ name }) => name);
  if (online.includes(node)) return node;
  for (const other of online) {
    const storages = await unlessFailed(() => reader.storages(other));
    if (storages?.some(({ id, active, type }) => id === storage && active && type === 'pbs')) return other;
  }
  return node;
}
