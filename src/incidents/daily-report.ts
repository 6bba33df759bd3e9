import { DateTime } from 'luxon';
import { calendarPicture, lastNights } from '../core/backup-calendar.ts';
import { changesOf } from '../core/changes/of-step.ts';
import { silencesOf } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import type { BackupCalendar } from '../core/picture.ts';
import { eachInSlices } from '../core/slices.ts';
import { placeKey } from '../messages/places.ts';
import type { KeptNights } from './backup-nights.ts';
import { type BackupTest, type DailyReportScene, dailyReportCard, isWeekly } from './daily-report-card.ts';
import { afterReport, blankNotes, type Notes, noted, notesSchema } from './daily-report-notes.ts';
import type { OpenOrders } from './node-orders.ts';
import type { IncidentParts } from './parts.ts';
import { nextTime } from './quiet-hours.ts';
import { routesOf } from './routes.ts';

/** What is noted for the daily report, and the daily report when it is due: rows, both of them. */
export class DailyReport {
  readonly #parts: IncidentParts;
  readonly #nights: KeptNights;
  readonly #orders: OpenOrders;
  /** When each cluster's next one is due, so that a tick asks the store for nothing. */
  readonly #next = new Map<string, number>();

  constructor(parts: IncidentParts, nights: KeptNights, orders: OpenOrders) {
    this.#orders = orders;
    this.#parts = parts;
    this.#nights = nights;
  }

  async note(cluster: string, news: readonly News[], at: number): Promise<void> {
    if (news.length === 0) return;
    let notes = await this.#notes(cluster, at);
    for await (const one of eachInSlices(news)) notes = noted(notes, [one]);
    await this.#keep(cluster, notes);
  }

  /** Posts the daily report if it is due; what was missed while the bot was down comes once. */
  async pass(cluster: string, now: number): Promise<void> {
    const { config, store } = this.#parts;
    const settings = config.clusters[cluster];
    if (!settings || (this.#next.get(cluster) ?? 0) > now) return;
    const name = `digest/${cluster}/${settings.digest.at}/${settings.zone}`;
    const due = await store.due(name);
    const later = due !== undefined && due > now;
    const next = later ? due : nextTime(settings.digest.at, settings.zone, now);
    if (due === undefined) {
      // The first one counts from here on.
      await this.#keep(cluster, await this.#notes(cluster, now));
      await store.advance(name, now, next);
    } else if (!later) {
      const scene = await this.#scene(cluster, settings.zone, now);
      await this.#show(scene);
      // Shown first: its key is the day's, so that after a crash in between it is the same message again.
      await store.advance(name, due, next);
      await this.#keep(cluster, afterReport(scene.notes, now, isWeekly(now, settings.zone)));
    }
    this.#next.set(cluster, next);
  }

  async #scene(cluster: string, zone: string, now: number): Promise<DailyReportScene> {
    const { nameOf, store, vitals } = this.#parts;
    const notes = await this.#notes(cluster, now);
    const open = await store.incidents({ cluster, states: ['open'] });
    const over = await store.incidents({ cluster, states: ['resolved'], since: notes.since });
    const silences = await silencesOf({ entries: (shelf) => store.keptRecords(shelf) }, cluster, now);
    const oldest = vitals?.(cluster);
    const found = { cluster, zone, now, notes, incidents: [...open, ...over], silences, nameOf };
    return {
      ...found,
      keepOff: (await this.#orders.of(cluster)).keepOff,
      tests: await this.#tests(cluster, notes.since),
      systems: this.#parts.systems?.(cluster),
      ...(oldest ? { vitals: oldest } : {}),
      ...(isWeekly(now, zone) ? { backups: await this.#calendar(cluster, now) } : {}),
    };
  }

  async #calendar(cluster: string, now: number): Promise<BackupCalendar | undefined> {
    const there = this.#parts.guests?.(cluster) ?? [];
    const nights = await this.#nights.of(cluster, now);
    return there.some(({ vmid }) => nights.guests[vmid]) ? calendarPicture(lastNights(nights, there)) : undefined;
  }

  async #tests(cluster: string, since: number): Promise<readonly BackupTest[]> {
    const ended = await this.#parts.store.requests({ cluster, since, states: ['done', 'failed'], limit: 1000 });
    return ended
      .filter(({ command }) => command === 'backup test')
      .map(({ createdAt, endedAt = createdAt, plan, state }) => ({
        guest: `${plan.target.id} ${plan.target.name}`,
        passed: state === 'done',
        checked: changesOf(plan).some(({ kind }) => kind === 'run-script'),
        at: endedAt,
      }));
  }

  async #show(scene: DailyReportScene): Promise<void> {
    const { config, outbox } = this.#parts;
    const { cluster, now, zone } = scene;
    const day = DateTime.fromMillis(now, { zone }).toISODate();
    for (const { place, digest, tags, pools } of routesOf(config, cluster)) {
      // The picture names every guest: not where only some of them are anybody's business.
      const { backups, ...others } = scene;
      const shown = tags.length + pools.length > 0 ? others : { ...others, backups };
      if (digest) await outbox.show(`digest/${cluster}/${day ?? ''}/${placeKey(place)}`, place, dailyReportCard(shown));
    }
  }

  async #notes(cluster: string, now: number): Promise<Notes> {
    const kept = await this.#parts.store.setting(`incidents/${cluster}/notes`);
    // Another Bascule may have kept them otherwise: a daily report is not worth a stop.
    return notesSchema.safeParse(kept === undefined ? undefined : JSON.parse(kept)).data ?? blankNotes(now);
  }

  #keep(cluster: string, notes: Notes): Promise<void> {
    return this.#parts.store.saveSetting(`incidents/${cluster}/notes`, JSON.stringify(notes));
  }
}
