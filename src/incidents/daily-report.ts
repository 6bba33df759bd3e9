import { DateTime } from 'luxon';
import { backupCalendarPicture, lastBackupNights } from '../core/backup-calendar.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import { readActiveSilences } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import type { BackupCalendar } from '../core/picture.ts';
import { eachInSlices } from '../core/slices.ts';
import { placeKey } from '../messages/places.ts';
import type { BackupNightRecorder } from './backup-nights.ts';
import {
  type BackupTestResult,
  type DailyReportFacts,
  dailyReportCard,
  isWeeklyReportDay,
} from './daily-report-card.ts';
import {
  addToDailyNotes,
  type DailyNotes,
  dailyNotesSchema,
  emptyDailyNotes,
  notesAfterReport,
} from './daily-report-notes.ts';
import type { KeepOffOrders } from './keep-off-orders.ts';
import type { IncidentParts } from './parts.ts';
import { nextTimeOfDay } from './quiet-hours.ts';
import { clusterAlertRoutes } from './routes.ts';

/** Collects notes for the daily report, and posts it when it is due. Both the notes and the due time are stored. */
export class DailyReport {
  readonly #parts: IncidentParts;
  readonly #nights: BackupNightRecorder;
  readonly #orders: KeepOffOrders;
  /** Each cluster's due time is cached here, so that a tick need not ask the store. */
  readonly #nextDueAt = new Map<string, number>();

  constructor(parts: IncidentParts, nights: BackupNightRecorder, orders: KeepOffOrders) {
    this.#orders = orders;
    this.#parts = parts;
    this.#nights = nights;
  }

  async note(cluster: string, news: readonly News[], at: number): Promise<void> {
    if (news.length === 0) return;
    let notes = await this.#loadNotes(cluster, at);
    for await (const item of eachInSlices(news)) notes = addToDailyNotes(notes, [item]);
    await this.#saveNotes(cluster, notes);
  }

  /** Posts the daily report if it is due. However many were missed while the bot was down, only one is posted. */
  async postIfDue(cluster: string, now: number): Promise<void> {
    const { config, store } = this.#parts;
    const settings = config.clusters[cluster];
    if (!settings || (this.#nextDueAt.get(cluster) ?? 0) > now) return;
    const deadlineKey = `digest/${cluster}/${settings.digest.at}/${settings.zone}`;
    const dueAt = await store.scheduleDueAt(deadlineKey);
    if (dueAt !== undefined && dueAt > now) {
      this.#nextDueAt.set(cluster, dueAt);
      return;
    }

    const nextAt = nextTimeOfDay(settings.digest.at, settings.zone, now);
    if (dueAt === undefined) {
      // The first report covers the time from now on.
      await this.#saveNotes(cluster, await this.#loadNotes(cluster, now));
      await store.advanceSchedule(deadlineKey, now, nextAt);
    } else {
      const scene = await this.#gatherFacts(cluster, settings.zone, now);
      // It is posted before the deadline moves. Its key is the day, so a crash in between yields the same message again.
      await this.#post(scene);
      await store.advanceSchedule(deadlineKey, dueAt, nextAt);
      await this.#saveNotes(cluster, notesAfterReport(scene.notes, now, isWeeklyReportDay(now, settings.zone)));
    }
    this.#nextDueAt.set(cluster, nextAt);
  }

  async #gatherFacts(cluster: string, zone: string, now: number): Promise<DailyReportFacts> {
    const { nameOf, store, vitals } = this.#parts;
    const notes = await this.#loadNotes(cluster, now);
    const open = await store.incidents({ cluster, states: ['open'] });
    const resolved = await store.incidents({ cluster, states: ['resolved'], since: notes.since });
    const silences = await readActiveSilences({ entries: (collection) => store.keptRecords(collection) }, cluster, now);
    return {
      cluster,
      zone,
      now,
      notes,
      incidents: [...open, ...resolved],
      silences,
      nameOf,
      vitals: vitals?.(cluster),
      keepOff: (await this.#orders.of(cluster)).keepOff,
      tests: await this.#backupTests(cluster, notes.since),
      systems: this.#parts.systems?.(cluster),
      backups: isWeeklyReportDay(now, zone) ? await this.#calendar(cluster, now) : undefined,
    };
  }

  async #calendar(cluster: string, now: number): Promise<BackupCalendar | undefined> {
    const guests = this.#parts.guests?.(cluster) ?? [];
    const nights = await this.#nights.of(cluster, now);
    if (!guests.some(({ vmid }) => nights.guests[vmid])) return undefined;
    return backupCalendarPicture(lastBackupNights(nights, guests));
  }

  async #backupTests(cluster: string, since: number): Promise<readonly BackupTestResult[]> {
    const ended = await this.#parts.store.requests({ cluster, since, states: ['done', 'failed'], limit: 1000 });
    return ended
      .filter(({ command }) => command === 'backup test')
      .map(({ createdAt, endedAt = createdAt, plan, state }) => ({
        guest: `${plan.target.id} ${plan.target.name}`,
        passed: state === 'done',
        checked: changesOfPlan(plan).some(({ kind }) => kind === 'run-script'),
        at: endedAt,
      }));
  }

  async #post(scene: DailyReportFacts): Promise<void> {
    const { config, outbox, setups } = this.#parts;
    const { cluster, now, zone } = scene;
    const day = DateTime.fromMillis(now, { zone }).toISODate();
    for (const { place, digest, tags, pools } of clusterAlertRoutes(config, cluster)) {
      if (!digest) continue;
      // The calendar names every guest, so a channel that is meant for only some of them does not get it.
      const isForSomeGuests = tags.length + pools.length > 0;
      const written = dailyReportCard(isForSomeGuests ? { ...scene, backups: undefined } : scene);
      const card = (await setups?.fit(cluster, written)) ?? written;
      await outbox.show(`digest/${cluster}/${day ?? ''}/${placeKey(place)}`, place, card);
    }
  }

  async #loadNotes(cluster: string, now: number): Promise<DailyNotes> {
    const text = await this.#parts.store.setting(`incidents/${cluster}/notes`);
    // Another version of Bascule may have stored another shape, and a daily report is not worth stopping for.
    return dailyNotesSchema.safeParse(JSON.parse(text ?? 'null')).data ?? emptyDailyNotes(now);
  }

  #saveNotes(cluster: string, notes: DailyNotes): Promise<void> {
    return this.#parts.store.saveSetting(`incidents/${cluster}/notes`, JSON.stringify(notes));
  }
}
