import type { Observation } from '../../core/alerts/news.ts';
import { MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import { isNewerThanBackups } from '../../core/recovery/judge-comeback.ts';
import { listStandbyConfigs } from '../../core/recovery/sent-copy.ts';
import { parseRecord } from '../../core/store/kept-records.ts';
import { STARTED_STANDBY_RECORDS, startedStandbySchema } from '../../core/store/started-standbys.ts';
import { findZfsCopyReport, isSameNode } from '../../core/systems/zfs-copies.ts';
import { type ClusterHistory, currentRun, type KnownStandby } from '../../core/twins/history.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { systemReports } from '../all-detectors/system-list.ts';
import { STANDBYS_ENDPOINT, type StandbysAnswer, startedStandbysDetector } from '../conditions/started-standbys.ts';
import { TWINS_ENDPOINT, type TwinsAnswer } from '../conditions/twins/index.ts';
import { lastBackupTime } from '../detectors/backups/last-backups.ts';
import { clusterHistoryIn } from '../last-seen.ts';
import { findIdleStandbys } from '../shared-backups/idle-standbys.ts';
import type { PollerParts } from './poller-types.ts';

/** A bot that starts for the first time has compared the copies by then. */
const COPIES_READ_WITHIN = 15 * MINUTE;

/**
 * The copies are known to the cluster that sends them, and the standbys run in another. The histories of twins carry
 * the one to the other. This asks no cluster, and does nothing on a site without a copy host.
 */
export class StandbyPoller {
  readonly #parts: PollerParts;
  readonly #see: (answer: Observation) => Promise<void>;
  /** The clusters that have a copy host. */
  readonly #senders: readonly string[];

  constructor(parts: PollerParts, see: (answer: Observation) => Promise<void>) {
    this.#parts = parts;
    this.#see = see;
    this.#senders = Object.entries(parts.config.clusters).flatMap(([name, { shell }]) =>
      shell?.copyHosts ? name : [],
    );
  }

  async poll(memory: DetectorMemory): Promise<void> {
    const history = clusterHistoryIn(memory);
    if (history) await this.#noteOwnStandbys(memory, history);
    memory.world.idleStandbys = history && this.#findIdle(memory.cluster, history);
    const remembered = Object.keys(memoryOf(memory.parts, startedStandbysDetector).started).map(Number);
    const running = history ? await this.#findRunning(memory.cluster, history) : [];
    if (running.length + remembered.length === 0) return;
    const restoredAt = Object.fromEntries(remembered.map((vmid) => [vmid, history?.guests[vmid]?.restoredAt]));
    await this.#tell(memory.cluster, STANDBYS_ENDPOINT, { running, restoredAt });
  }

  async #noteOwnStandbys(memory: DetectorMemory, { guests }: ClusterHistory): Promise<void> {
    const report = this.#senders.includes(memory.cluster) ? findZfsCopyReport(systemReports(memory.parts)) : undefined;
    const standbys: Record<number, KnownStandby[]> = {};
    for (const { cluster, disks, node, original, sentAt, vmid } of report ? listStandbyConfigs(report) : []) {
      const backups = [{ at: lastBackupTime(memory, original.vmid) ?? 0 }];
      const isNewer = isNewerThanBackups(Math.min(...disks.map(({ at }) => at)), backups);
      const volumes = disks.map(({ source }) => source);
      const standby = { cluster, node, vmid, sentAt, volumes, isNewerThanBackups: isNewer };
      standbys[original.vmid] = [...(standbys[original.vmid] ?? []), standby];
    }
    if (Object.keys(standbys).length > 0 || Object.values(guests).some((guest) => guest.standbys))
      await this.#tell(memory.cluster, TWINS_ENDPOINT, { step: 'standbys', standbys });
  }

  #findIdle(cluster: string, history: ClusterHistory) {
    const others = this.#senders.filter((name) => name !== cluster);
    if (others.length === 0) return undefined;
    const originals = others.flatMap((name) => Object.values(this.#parts.twins?.historyOf(name)?.guests ?? {}));
    const mayBeUnread = toSeconds(this.#parts.clock.now()) - history.since < COPIES_READ_WITHIN;
    return findIdleStandbys(cluster, history.guests, originals, mayBeUnread);
  }

  async #findRunning(cluster: string, history: ClusterHistory): Promise<StandbysAnswer['running']> {
    const others = this.#senders.filter((name) => name !== cluster);
    if (others.length === 0) return [];
    const known = others
      .flatMap((name) => Object.values(this.#parts.twins?.historyOf(name)?.guests ?? {}))
      .flatMap(({ standbys = [] }) => standbys)
      .filter((standby) => {
        const guest = history.guests[standby.vmid];
        return guest && currentRun(guest) && isSameNode(standby, { cluster, node: guest.node });
      });
    return [...known, ...(await this.#noteTakeovers(cluster, history))];
  }

  /** A record is written before the start, and counts once the guest was seen running. */
  async #noteTakeovers(cluster: string, { guests, since }: ClusterHistory): Promise<StandbysAnswer['running']> {
    const started = (await this.#readRecords(cluster)).filter(({ at, vmid }) => {
      const guest = guests[vmid];
      return guest && at > (guest.restoredAt ?? since) && guest.runs.some(({ seenAt }) => seenAt > at);
    });
    for (const { at, vmid } of started) await this.#tell(cluster, TWINS_ENDPOINT, { step: 'took-over', vmid, at });
    // Whatever was known or marked as done before this start no longer holds.
    return started.map(({ at, vmid, volumes }) => ({ vmid, volumes, sentAt: at }));
  }

  async #readRecords(cluster: string) {
    const { log, store } = this.#parts;
    try {
      const entries = await store.keptRecords(STARTED_STANDBY_RECORDS);
      return entries
        .map((entry) => ({
          ...parseRecord(STARTED_STANDBY_RECORDS, startedStandbySchema, entry),
          // The guest may be seen within the same second.
          at: Math.floor(toSeconds(entry.at)) - 1,
        }))
        .filter((record) => record.cluster === cluster);
    } catch (error) {
      // Monitoring goes on without the store, and reads them at a later poll.
      log.warn({ cluster, error: String(error) }, 'the records of started standbys could not be read');
      return [];
    }
  }

  #tell(cluster: string, endpoint: string, data: TwinsAnswer | StandbysAnswer): Promise<void> {
    const at = Math.floor(toSeconds(this.#parts.clock.now()));
    return this.#see({ cluster, at, via: 'bascule', endpoint, status: 200, data });
  }
}
