import { DateTime } from 'luxon';
import { z } from 'zod';
import type { News } from '../core/alerts/news.ts';
import { kindHasTrait } from '../core/alerts/news-kinds.ts';
import {
  advanceToNight,
  type BackupNights,
  backupNightOf,
  type NightResult,
  withNightResults,
} from '../core/backups/backup-nights.ts';
import { toMs } from '../core/basics/time-units.ts';
import { eachInSlices } from '../core/waiting/slices.ts';
import type { IncidentParts } from './parts.ts';

const storedNights = z.strictObject({ last: z.string(), guests: z.record(z.string(), z.string()) });

/** By this hour the backups of a night have mostly ended, so the guests without one can be recorded. */
const MORNING_HOUR = 6;
const NOON_HOUR = 12;
/** Adding this many results takes about a millisecond. */
const RESULTS_PER_SLICE = 20;

/** Records how each guest's backups went, for the calendar: Proxmox forgets its tasks, and storages prune their archives. */
export class BackupNightRecorder {
  readonly #parts: IncidentParts;
  /** For each cluster, this is the last night whose missing backups were recorded. */
  readonly #completedNights = new Map<string, string>();

  constructor(parts: IncidentParts) {
    this.#parts = parts;
  }

  async recordRuns(cluster: string, news: readonly News[], at: number): Promise<void> {
    const runs = news.filter(({ kind }) => kindHasTrait(kind, 'goodRun') || kindHasTrait(kind, 'failedRun'));
    const results: NightResult[] = [];
    for await (const run of eachInSlices(runs)) {
      const runSeconds = run.startedAt ?? run.endedAt ?? run.at;
      const runAt = runSeconds === undefined ? at : toMs(runSeconds);
      const night = backupNightOf(runAt, this.#zone(cluster));
      for (const guest of run.guests ?? []) results.push({ vmid: guest.vmid, night, result: resultLetter(guest) });
    }
    if (results.length > 0) await this.#addResults(cluster, await this.of(cluster, at), results);
  }

  /** Records once each morning which guests got no backup. If no backup of any guest can be seen, that is unknown. */
  async recordMissing(cluster: string, at: number): Promise<void> {
    const { guests, lastGood } = this.#parts;
    const zone = this.#zone(cluster);
    const { hour } = DateTime.fromMillis(at, { zone });
    const night = backupNightOf(at, zone);
    if (hour < MORNING_HOUR || hour >= NOON_HOUR || this.#completedNights.get(cluster) === night) return;

    const vmids = (guests?.(cluster) ?? []).map(({ vmid }) => vmid);
    const lastBackups = new Map(vmids.map((vmid) => [vmid, lastGood?.(cluster, vmid)]));
    if ([...lastBackups.values()].every((time) => time === undefined)) return;

    const stored = await this.of(cluster, at);
    // A vmid is given out again, and the new guest must not inherit the history of the deleted one.
    const histories = Object.entries(stored.guests).filter(
      ([vmid, history]) => history && lastBackups.has(Number(vmid)),
    );

    const withoutResult = vmids.filter((vmid) => (stored.guests[vmid]?.at(-1) ?? ' ') === ' ');
    const results: NightResult[] = [];
    for await (const vmid of eachInSlices(withoutResult)) {
      const lastBackup = lastBackups.get(vmid);
      const isBackedUp = lastBackup !== undefined && backupNightOf(toMs(lastBackup), zone) === night;
      results.push({ vmid, night, result: isBackedUp ? 'f' : '-' });
    }
    await this.#addResults(cluster, { last: stored.last, guests: Object.fromEntries(histories) }, results);
    this.#completedNights.set(cluster, night);
  }

  async of(cluster: string, at: number): Promise<BackupNights> {
    const text = await this.#parts.store.setting(settingKey(cluster));
    const stored = storedNights.safeParse(JSON.parse(text ?? 'null')).data;
    return advanceToNight(stored ?? { last: '', guests: {} }, backupNightOf(at, this.#zone(cluster)));
  }

  async #addResults(cluster: string, before: BackupNights, results: readonly NightResult[]): Promise<void> {
    let nights = before;
    const slices = Map.groupBy(results, (_, index) => Math.floor(index / RESULTS_PER_SLICE));
    for await (const slice of eachInSlices([...slices.values()])) nights = withNightResults(nights, slice);
    await saveBackupNights(this.#parts.store, cluster, nights);
  }

  #zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }
}

export const saveBackupNights = (
  store: Pick<IncidentParts['store'], 'saveSetting'>,
  cluster: string,
  nights: BackupNights,
): Promise<void> => store.saveSetting(settingKey(cluster), JSON.stringify(nights));

const settingKey = (cluster: string): string => `incidents/${cluster}/nights`;

function resultLetter({ result, warned }: NonNullable<News['guests']>[number]): NightResult['result'] {
  if (result !== 'ok') return 'x';
  return warned ? 'w' : 'f';
}
