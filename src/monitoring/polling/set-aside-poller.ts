import type { Observation } from '../../core/alerts/news.ts';
import { MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import {
  type JudgedKeptDisks,
  judgeKeptDisks,
  mayFreeKeptDisks,
  type OldDiskSources,
  waitsForOldDisks,
} from '../../core/old-disks/read.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { type KeptRecord, storedRecords } from '../../core/store/kept-records.ts';
import {
  type RecentlySetAside,
  readRecentlySetAside,
  readSetAside,
  SET_ASIDE_RECORDS,
  type SetAside,
  setAsideKey,
} from '../../core/store/set-aside.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { openReboots } from '../all-detectors/system-list.ts';
import { KEPT_DISKS_ENDPOINT, type KeptDisksAnswer, keptDisksDetector } from '../conditions/left-to-do.ts';
import {
  findRestoresByRoot,
  findSwapsByRoot,
  forgetNamesInUse,
  recordConfigsKeptByRoot,
  releaseNumbersOfAway,
  updateKeptContents,
} from './kept-records-upkeep.ts';
import type { PollerParts } from './poller-types.ts';
import { listSurvivingDisks } from './surviving-disks.ts';

const LIST_DISKS_EVERY = 5 * MINUTE;
/** Their alert is posted five minutes after the boot, and people are adding the storages again. */
const LIST_SURVIVORS_EVERY = 2 * MINUTE;

/** By vmid, the time of the backup that a plan restores. */
type BackupTimes = ReadonlyMap<number, number>;

/** `recover` and `restore` both keep it in their intent. */
function backupTimesOf(plan: Plan | undefined): BackupTimes {
  const times = new Map<number, number>();
  for (const { intent, target } of plan ? (plan.members ?? [plan]) : [])
    if ('backup' in intent && 'at' in intent && typeof intent.at === 'number') times.set(Number(target.id), intent.at);
  return times;
}

/** Tells monitoring of the configs that were set aside: which numbers they hold, and which of their disks are left. */
export class SetAsidePoller {
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #see: (answer: Observation) => Promise<void>;
  /** It is undefined while the store cannot be read. */
  #entries: readonly KeptRecord[] | undefined;
  readonly #kept = {
    entries: async (shelf: string) =>
      shelf === SET_ASIDE_RECORDS ? (this.#entries ?? []) : this.#parts.store.keptRecords(shelf),
  };
  #away: readonly RecentlySetAside[] = [];
  /** The key is the run that has written a record. */
  #backupTimes = new Map<string, BackupTimes>();
  /** By the task of a restore by root, when its kept config is to be looked for. */
  #searchAt = new Map<string, number>();
  #survivorsListedAt: number | undefined;
  #last: { readonly situation: string; readonly at: number } | undefined;

  constructor(connection: ClusterConnection, parts: PollerParts, see: (answer: Observation) => Promise<void>) {
    this.#connection = connection;
    this.#parts = parts;
    this.#see = see;
  }

  /** This comes before the guests are listed, since a record is written before its number becomes free. */
  async readHeldNumbers({ cluster, world }: DetectorMemory): Promise<void> {
    const { store, clock, log } = this.#parts;
    try {
      this.#entries = await store.keptRecords(SET_ASIDE_RECORDS);
      const recent = await readRecentlySetAside(this.#kept, cluster, clock.now());
      this.#away = recent.filter(({ isAway }) => isAway);
      if (this.#away.length > 0) world.away = this.#away.map(({ vmid }) => vmid);
      else delete world.away;
      const records = recent.filter(({ isAway }) => !isAway).sort((a, b) => a.writtenAt - b.writtenAt);
      await this.#readBackupTimes(records.flatMap(({ run, isNumberHeld }) => (isNumberHeld ? [] : run)));
      const held = records.map(({ vmid, node, isNumberHeld, writtenAt, run }) => {
        const backupAt = this.#backupTimes.get(run)?.get(vmid);
        return [vmid, { node, ...(!isNumberHeld && { releasedAt: toSeconds(writtenAt), backupAt }) }];
      });
      if (held.length > 0) world.held = Object.fromEntries(held);
      else delete world.held;
    } catch (error) {
      // Monitoring goes on without the store, with what it knew.
      this.#entries = undefined;
      log.warn({ cluster, error: String(error) }, 'the records of configs that are set aside could not be read');
    }
  }

  /** A plan may be large and no longer changes, so each is read once. */
  async #readBackupTimes(runs: readonly string[]): Promise<void> {
    const times = new Map<string, BackupTimes>();
    for (const run of new Set(runs))
      times.set(run, this.#backupTimes.get(run) ?? backupTimesOf((await this.#parts.store.request(run))?.plan));
    this.#backupTimes = times;
  }

  /** Lists the disks at once when a record, its guest or its node has changed, and otherwise now and then. */
  async pollKeptDisks(nodes: Readonly<Record<string, boolean>>, memory: DetectorMemory) {
    if (!this.#entries) return;
    const { cluster, parts, world } = memory;
    const { gone, open } = memoryOf(parts, keptDisksDetector);
    const all = await readSetAside(this.#kept, cluster);
    const at = toSeconds(this.#parts.clock.now());
    await this.#followRestoresByRoot(all, memory, at);
    await this.#followVanishedGuests(memory, at);
    const records = all.filter((record) => !gone.includes(setAsideKey(record)));
    if (records.length === 0) delete world.newerOldDisks;
    if (records.length === 0 && Object.keys(open).length === 0) return;
    const situation = JSON.stringify(
      records.map((record) => {
        const { node, status, hastate } = world.guests[record.vmid] ?? {};
        return [record, nodes[record.node], node, status, hastate];
      }),
    );
    if (situation === this.#last?.situation && Math.abs(at - this.#last.at) < LIST_DISKS_EVERY) return;
    const sources = this.#sources(cluster);
    const found = await updateKeptContents(await judgeKeptDisks(records, sources), sources, this.#parts);
    for (const swap of findSwapsByRoot(found, this.#parts))
      await recordConfigsKeptByRoot(swap, all, sources, this.#parts);
    await forgetNamesInUse(found, this.#parts);
    await releaseNumbersOfAway(this.#away, found, sources, this.#parts);
    const waiting = found.filter(waitsForOldDisks).toReversed();
    if (waiting.length > 0)
      world.newerOldDisks = Object.fromEntries(waiting.map(({ aside }) => [aside.vmid, aside.node]));
    else delete world.newerOldDisks;
    // A node that has just returned needs a moment to list its storages.
    const isSettled = found.every(({ aside, isUnchecked }) => !isUnchecked || !nodes[aside.node]);
    this.#last = { situation, at: isSettled ? at : at - LIST_DISKS_EVERY + MINUTE };
    const data: KeptDisksAnswer = {
      found,
      keys: all.map(setAsideKey),
      freeingNodes: await this.#findFreeingNodes(found, cluster),
      ignoredByHa: found
        .filter(({ contents, guest }) => guest && contents?.isIgnoredByHa)
        .map(({ aside }) => aside.vmid),
    };
    await this.#see({ cluster, at, via: 'bascule', endpoint: KEPT_DISKS_ENDPOINT, status: 200, data });
  }

  #sources(cluster: string): OldDiskSources {
    const { nodes, store } = this.#parts;
    return { reader: this.#connection.reader(), kept: storedRecords(store), nodes: nodes?.get(cluster) };
  }

  /** The next poll finds the records that this writes. */
  async #followRestoresByRoot(records: readonly SetAside[], memory: DetectorMemory, at: number): Promise<void> {
    if (!this.#parts.nodes?.has(memory.cluster)) return;
    const searchAt = new Map<string, number>();
    for (const restore of findRestoresByRoot(memory, at)) {
      let next = this.#searchAt.get(restore.upid) ?? at;
      if (next <= at) {
        const wasRead = await recordConfigsKeptByRoot(restore, records, this.#sources(memory.cluster), this.#parts);
        next = wasRead ? Infinity : at + LIST_DISKS_EVERY;
      }
      searchAt.set(restore.upid, next);
    }
    this.#searchAt = searchAt;
  }

  async #followVanishedGuests({ parts, world }: DetectorMemory, at: number): Promise<void> {
    const reboots = openReboots(parts);
    if (!Object.values(reboots).some(({ vanished }) => vanished?.length)) {
      delete world.survivingDisks;
      return;
    }
    if (this.#survivorsListedAt !== undefined && Math.abs(at - this.#survivorsListedAt) < LIST_SURVIVORS_EVERY) return;
    this.#survivorsListedAt = at;
    world.survivingDisks = await listSurvivingDisks(reboots, this.#connection.reader());
  }

  async #findFreeingNodes(found: readonly JudgedKeptDisks[], cluster: string): Promise<readonly string[]> {
    const program = this.#parts.nodes?.get(cluster);
    const withDisks = found.filter(({ volids, isUnchecked }) => volids.length > 0 && !isUnchecked);
    const names = [...new Set(withDisks.map(({ aside }) => aside.node))];
    const answers = await mapWithLimit(names, (node) => mayFreeKeptDisks(node, program));
    return names.filter((_, index) => answers[index]);
  }
}
