import { DateTime } from 'luxon';
import { isProblem } from '../../core/alerts/accepted.ts';
import type { News } from '../../core/alerts/news.ts';
import { backupCalendarPicture, lastBackupNights } from '../../core/backups/backup-calendar.ts';
import { wereUnitsListed } from '../../core/backups/backup-test-script.ts';
import { testStandings } from '../../core/backups/restore-tests/summary.ts';
import { judgeTest } from '../../core/backups/restore-tests/verdict.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { Card } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { BackupCalendar } from '../../core/chat/picture.ts';
import type { GuestVisibility } from '../../core/people/guest-visibility.ts';
import { idOfToken } from '../../core/site/monitoring-rights.ts';
import { LostLead } from '../../core/store/store.ts';
import type { KeyedQueue } from '../../core/waiting/keyed-queue.ts';
import { eachInSlices } from '../../core/waiting/slices.ts';
import { placeKey, sightAt } from '../../messages/places.ts';
import type { BackupNightRecorder } from '../backup-nights.ts';
import { backupTestsOf } from '../backups/restore-tests.ts';
import { nextTimeOfDay } from '../daylight-saving.ts';
import { readGuestsNowhere } from '../guests-nowhere.ts';
import type { KeepOffOrders } from '../keep-off-orders.ts';
import { readExceptions } from '../muting/exception-sources.ts';
import type { CatchUp } from '../notifying/catch-up-after-start.ts';
import { mayNameClusterAt, readAlertsOfTwins } from '../other-cluster.ts';
import { awaitsOutcomes, currentOutcomes } from '../outcomes/current-outcomes.ts';
import type { IncidentParts } from '../parts.ts';
import { clusterAlertRoutes, oneRoutePerPlace } from '../routes.ts';
import { visibleIncident, visibleNowhere, visibleOutcomes } from '../visible-incident.ts';
import { type BackupTestResult, type DailyReportFacts, dailyReportCard, isWeeklyReportDay } from './card.ts';
import { isOwnOrSilenced } from './guest-changes.ts';
import { addToDailyNotes, type DailyNotes, dailyNotesSchema, emptyDailyNotes, notesAfterReport } from './notes.ts';
import { sharedReportCard } from './several-clusters.ts';

/** A report waits this long for a poll that renews outdated outcomes. */
const LONGEST_WAIT_MS = toMs(2 * MINUTE);

/** A cluster whose report is due. The store has that time under `deadlineKey`. */
interface DueReport {
  readonly cluster: string;
  readonly zone: string;
  readonly deadlineKey: string;
  readonly dueAt: number;
  readonly nextAt: number;
}

/** A cluster's part of the report in one channel. */
interface ReportPart {
  readonly place: ChatPlace;
  readonly dueAt: number;
  readonly scene: DailyReportFacts;
  /** This card is posted if no other cluster has a part. */
  readonly alone: Card;
}

interface WrittenReport extends DueReport {
  readonly notes: DailyNotes;
  readonly inChannels: readonly ReportPart[];
}

/**
 * Collects notes for the daily report, and posts it when it is due. Both the notes and the due time are stored for each
 * cluster. Clusters that are due together share one report in each channel.
 */
export class DailyReport {
  readonly #parts: IncidentParts;
  readonly #nights: BackupNightRecorder;
  readonly #orders: KeepOffOrders;
  readonly #catchUp: CatchUp;
  readonly #clusterQueue: KeyedQueue;
  /** Each cluster's due time is cached here, so that a tick need not ask the store. */
  readonly #nextDueAt = new Map<string, number>();
  #waitingSince: number | undefined;

  constructor(
    parts: IncidentParts,
    nights: BackupNightRecorder,
    orders: KeepOffOrders,
    catchUp: CatchUp,
    clusterQueue: KeyedQueue,
  ) {
    this.#orders = orders;
    this.#parts = parts;
    this.#nights = nights;
    this.#catchUp = catchUp;
    this.#clusterQueue = clusterQueue;
  }

  async note(cluster: string, news: readonly News[], at: number): Promise<void> {
    if (news.length === 0) return;
    let notes = await this.#loadNotes(cluster, at);
    const tokenId = idOfToken(this.#parts.config.clusters[cluster]?.token ?? '');
    const exceptions = news.some(({ facts }) => facts?.change) ? await readExceptions(this.#parts, cluster) : [];
    const leavesOut = (change: News) => isOwnOrSilenced(change, tokenId, exceptions);
    for await (const item of eachInSlices(news)) notes = addToDailyNotes(notes, [item], leavesOut);
    await this.#saveNotes(cluster, notes);
  }

  /** Posts the reports that are due. However many were missed while the bot was down, only one is posted. */
  async postIfDue(): Promise<void> {
    const { clock, config } = this.#parts;
    const now = clock.now();
    const clusters = Object.keys(config.clusters).filter((cluster) => (this.#nextDueAt.get(cluster) ?? 0) <= now);
    // After a start, monitoring has yet to see the backups of the night. One check that hangs holds the others up briefly.
    if (clusters.every((cluster) => this.#catchUp.awaitsCheck(cluster))) return;
    // News wait meanwhile, since a note that came between the report and the emptying of the notes would be lost.
    await this.#clusterQueue.runForAll(clusters, async () => {
      const due: DueReport[] = [];
      for (const cluster of clusters) due.push(...(await this.#findDue(cluster, now)));
      if (due.every(({ cluster }) => this.#catchUp.awaitsCheck(cluster))) return;
      if (due.some(({ cluster }) => this.#catchUp.expectsCheck(cluster))) return;
      this.#waitingSince ??= now;
      const mayWait = Math.abs(now - this.#waitingSince) < LONGEST_WAIT_MS;
      if (mayWait && due.some(({ cluster }) => awaitsOutcomes(this.#parts, cluster))) return;
      this.#waitingSince = undefined;
      await this.#report(due, now);
    });
  }

  async #findDue(cluster: string, now: number): Promise<readonly DueReport[]> {
    const { config, store } = this.#parts;
    const settings = config.clusters[cluster];
    if (!settings) return [];
    const { digest, zone } = settings;
    const deadlineKey = `digest/${cluster}/${digest.at}/${zone}`;
    const dueAt = await store.scheduleDueAt(deadlineKey);
    const nextAt = nextTimeOfDay(digest.at, zone, now);
    if (dueAt !== undefined && dueAt <= now) return [{ cluster, zone, deadlineKey, dueAt, nextAt }];
    if (dueAt === undefined) {
      // The first report covers the time from now on.
      await this.#saveNotes(cluster, await this.#loadNotes(cluster, now));
      await store.advanceSchedule(deadlineKey, now, nextAt);
    }
    this.#nextDueAt.set(cluster, dueAt ?? nextAt);
    return [];
  }

  async #report(due: readonly DueReport[], now: number): Promise<void> {
    const reports: WrittenReport[] = [];
    for await (const report of eachInSlices(due)) reports.push(...(await this.#write(report, now)));
    const parts = reports.flatMap(({ inChannels }) => inChannels);
    for (const inChannel of Map.groupBy(parts, ({ place }) => placeKey(place)).values()) await this.#post(inChannel);
    // Deadlines move after posting, and the latest one last, so that a crash in between leads to the same keys again.
    for (const { cluster, zone, deadlineKey, dueAt, nextAt, notes } of reports.toSorted((a, b) => a.dueAt - b.dueAt)) {
      await this.#parts.store.advanceSchedule(deadlineKey, dueAt, nextAt);
      await this.#saveNotes(cluster, notesAfterReport(notes, now, isWeeklyReportDay(now, zone)));
      this.#nextDueAt.set(cluster, nextAt);
    }
  }

  /** A cluster that hits a bug of ours stays due, and the others get their report. */
  async #write(report: DueReport, now: number): Promise<readonly WrittenReport[]> {
    try {
      const scene = await this.#gatherFacts(report.cluster, report.zone, now);
      return [{ ...report, notes: scene.notes, inChannels: this.#inEachChannel(scene, report.dueAt) }];
    } catch (error) {
      if (error instanceof LostLead) throw error;
      const stack = String((error as Error)?.stack ?? error);
      this.#parts.log.error({ cluster: report.cluster, error: stack }, 'a daily report could not be written');
      return [];
    }
  }

  #inEachChannel(whole: DailyReportFacts, dueAt: number): readonly ReportPart[] {
    const routes = clusterAlertRoutes(this.#parts.config, whole.cluster).filter(({ digest }) => digest);
    return oneRoutePerPlace(routes).map(({ place }) => {
      const sight = sightAt(this.#parts, whole.cluster, place);
      const mayName = (other: string) => other === whole.cluster || mayNameClusterAt(this.#parts.config, other, place);
      const nowhere = visibleNowhere(whole.nowhere ?? [], ({ vmid }) => !sight.hides(vmid), mayName);
      const visible = { ...visibleFacts(whole, sight), nowhere };
      const scene = { ...visible, notes: { ...visible.notes, guestChanges: this.#guestChangesAt(whole, place) } };
      return { place, dueAt, scene, alone: dailyReportCard(scene) };
    });
  }

  /** A new guest often gets its name and tags later. A destroyed one keeps its last, since its vmid may be in use again. */
  #guestChangesAt({ cluster, notes }: DailyReportFacts, place: ChatPlace) {
    const { config, marks } = this.#parts;
    return notes.guestChanges
      ?.map((change) => (change.what === 'created' ? { ...change, ...marks?.(cluster, change.vmid) } : change))
      .filter((change) => !sightAt({ config, marks: () => change }, cluster, place).hides(change.vmid));
  }

  async #gatherFacts(cluster: string, zone: string, now: number): Promise<DailyReportFacts> {
    const { nameOf, store, vitals } = this.#parts;
    const notes = await this.#loadNotes(cluster, now);
    const open = await store.incidents({ cluster, states: ['open'] });
    const resolved = await store.incidents({ cluster, states: ['resolved'], since: notes.since });
    const exceptions = await readExceptions(this.#parts, cluster);
    const ofTwins = await readAlertsOfTwins(store, [cluster]);
    return {
      cluster,
      zone,
      now,
      notes,
      incidents: [...open, ...ofTwins.map(({ alert }) => alert), ...resolved],
      nowhere: await readGuestsNowhere(this.#parts, cluster),
      exceptions,
      nameOf,
      isUnchecked: this.#catchUp.awaitsCheck(cluster),
      outcomes: currentOutcomes(this.#parts, cluster, open, exceptions),
      vitals: vitals?.(cluster),
      keepOff: (await this.#orders.of(cluster)).keepOff,
      tests: await this.#backupTests(cluster, notes.since),
      boots: isWeeklyReportDay(now, zone) ? await this.#boots(cluster) : undefined,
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
    const tests = { cluster, since, commands: ['backup test'], limit: 1000 };
    const ended = await this.#parts.store.requests({ ...tests, states: ['done', 'failed'] });
    const results: BackupTestResult[] = [];
    for (const { id, createdAt, endedAt = createdAt, plan } of ended) {
      const steps = await this.#parts.store.steps(id);
      const verdict = judgeTest(plan, steps);
      if (verdict.state === 'unfinished' || (verdict.state === 'failed' && (await this.#parts.store.stopAsked(id))))
        continue;
      results.push({
        guest: `${plan.target.id} ${plan.target.name}`,
        proof: verdict.state === 'passed' ? verdict.proof : undefined,
        checked: steps.some(({ result }) => wereUnitsListed(result)),
        at: endedAt,
      });
    }
    return results;
  }

  async #boots(cluster: string): Promise<DailyReportFacts['boots']> {
    const tests = await backupTestsOf(this.#parts, cluster);
    return { isScheduled: tests.isScheduled, standings: testStandings(this.#parts.guests?.(cluster) ?? [], tests) };
  }

  async #post([first, ...others]: readonly ReportPart[]): Promise<void> {
    const { outbox, setups, store } = this.#parts;
    if (!first) return;
    const { alone, place, scene } = first;
    const { cluster, zone } = scene;
    const sharedKey = `digest/${Math.max(first.dueAt, ...others.map(({ dueAt }) => dueAt))}/${placeKey(place)}`;
    // After a crash only some of its clusters may still be due, and the report must keep the others.
    if (await store.message(sharedKey)) return;
    if (others.length > 0)
      return outbox.show(sharedKey, place, sharedReportCard([scene, ...others.map((other) => other.scene)]));
    const day = DateTime.fromMillis(scene.now, { zone }).toISODate();
    const card = (await setups?.fit(cluster, alone)) ?? alone;
    await outbox.show(`digest/${cluster}/${day ?? ''}/${placeKey(place)}`, place, card);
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

/** A channel for some guests gets only those facts of which it is known whom they are about. */
function visibleFacts(whole: DailyReportFacts, sight: GuestVisibility): DailyReportFacts {
  if (!sight.isLimited) return whole;
  const { backups: _calendar, boots: _boots, tests: _tests, vitals: _oldestCopies, notes, ...facts } = whole;
  const problems = facts.incidents.filter((alert) => isProblem(alert, facts.exceptions ?? [], facts.keepOff ?? []));
  const backedUp = notes.backedUp.filter((vmid) => !sight.hides(vmid));
  return {
    ...facts,
    notes: { ...emptyDailyNotes(notes.since), updates: notes.updates, backedUp },
    incidents: problems.flatMap((incident) => visibleIncident(incident, sight) ?? []),
    outcomes: visibleOutcomes(facts.outcomes ?? [], sight),
    exceptions: facts.exceptions?.filter(({ vmid }) => vmid !== undefined && !sight.hides(vmid)),
  };
}
