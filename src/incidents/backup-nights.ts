import { DateTime } from 'luxon';
import { z } from 'zod';
import { type BackupNights, movedTo, type NightResult, nightOf, withResults } from '../core/backup-nights.ts';
import type { News } from '../core/news.ts';
import { eachInSlices } from '../core/slices.ts';
import type { IncidentParts } from './parts.ts';

/** Keeps how the backups of each guest went, for the calendar: Proxmox forgets its tasks, and storages their archives. */

const kept = z.strictObject({ last: z.string(), guests: z.record(z.string(), z.string()) });

/** By then the backups of a night have mostly ended, and who has none is told. */
const MORNING = 6;
const NOON = 12;
/** Results that take about a millisecond. */
const FEW = 20;

export class KeptNights {
  readonly #parts: IncidentParts;
  /** By cluster: the night whose missing backups were written down. */
  readonly #closed = new Map<string, string>();

  constructor(parts: IncidentParts) {
    this.#parts = parts;
  }

  /** What the news of backup runs say of each guest. */
  async note(cluster: string, news: readonly News[], at: number): Promise<void> {
    const runs = news.filter(({ kind }) => /^backup-(succeeded|partial|failed|aborted|node-died)/.test(kind));
    const results: NightResult[] = [];
    for await (const run of eachInSlices(runs)) {
      const when = run.startedAt ?? run.endedAt ?? run.at;
      const night = nightOf(when === undefined ? at : when * 1000, this.#zone(cluster));
      for (const guest of run.guests ?? []) results.push({ vmid: guest.vmid, night, result: resultOf(guest) });
    }
    if (results.length > 0) await this.#keep(cluster, await this.of(cluster, at), results);
  }

  /** Once each morning: guests without a backup. Where none of any guest can be seen, nobody knows. */
  async pass(cluster: string, at: number): Promise<void> {
    const { guests, lastGood } = this.#parts;
    const zone = this.#zone(cluster);
    const { hour } = DateTime.fromMillis(at, { zone });
    const night = nightOf(at, zone);
    if (hour < MORNING || hour >= NOON || this.#closed.get(cluster) === night) return;
    const there = (guests?.(cluster) ?? []).map(({ vmid }) => vmid);
    const last = new Map(there.map((vmid) => [vmid, lastGood?.(cluster, vmid)]));
    if (![...last.values()].some((one) => one !== undefined)) return;
    const { last: newest, guests: known } = await this.of(cluster, at);
    // A number is given out again: what is gone leaves nothing to its successor.
    const present = Object.fromEntries(there.flatMap((vmid) => (known[vmid] ? [[vmid, known[vmid]]] : [])));
    const unseen = there.filter((vmid) => (known[vmid]?.at(-1) ?? ' ') === ' ');
    const results: NightResult[] = [];
    for await (const vmid of eachInSlices(unseen)) {
      const good = last.get(vmid);
      const isThere = good !== undefined && nightOf(good * 1000, zone) === night;
      results.push({ vmid, night, result: isThere ? 'f' : '-' });
    }
    await this.#keep(cluster, { last: newest, guests: present }, results);
    this.#closed.set(cluster, night);
  }

  async of(cluster: string, at: number): Promise<BackupNights> {
    const text = await this.#parts.store.setting(keyOf(cluster));
    const read = kept.safeParse(text === undefined ? undefined : JSON.parse(text)).data;
    return movedTo(read ?? { last: '', guests: {} }, nightOf(at, this.#zone(cluster)));
  }

  async #keep(cluster: string, before: BackupNights, results: readonly NightResult[]): Promise<void> {
    let nights = before;
    const few = Map.groupBy(results, (_, n) => Math.floor(n / FEW));
    for await (const some of eachInSlices([...few.values()])) nights = withResults(nights, some);
    await keepNights(this.#parts.store, cluster, nights);
  }

  #zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }
}

export const keepNights = (
  store: Pick<IncidentParts['store'], 'saveSetting'>,
  cluster: string,
  nights: BackupNights,
): Promise<void> => store.saveSetting(keyOf(cluster), JSON.stringify(nights));

const keyOf = (cluster: string): string => `incidents/${cluster}/nights`;

const resultOf = ({ result, warned }: NonNullable<News['guests']>[number]): NightResult['result'] =>
  result !== 'ok' ? 'x' : warned ? 'w' : 'f';
