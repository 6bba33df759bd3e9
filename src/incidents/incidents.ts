import type { Exception } from '../core/alerts/exception-record.ts';
import {
  type AlertReader,
  type Escalation,
  type Incident,
  readActiveSilences,
  type TestAlertResult,
} from '../core/alerts/incident.ts';
import { guestsWithProblem, openMembers } from '../core/alerts/members.ts';
import type { News, Severity } from '../core/alerts/news.ts';
import { withAbsences } from '../core/alerts/problems.ts';
import { readStoredNews } from '../core/alerts/stored-news.ts';
import { DAY, toMs, toSeconds } from '../core/basics/time-units.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import { fail } from '../core/failure.ts';
import { storedRecords } from '../core/store/kept-records.ts';
import { LostLead, type StoredOffer } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { runGivingWay } from '../core/waiting/give-way.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';
import { eachInSlices } from '../core/waiting/slices.ts';
import { incidentKeyPrefix } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { SharedAlerts } from './across-clusters/shared-alerts.ts';
import { BackupNightRecorder } from './backup-nights.ts';
import { withoutExemptGuests } from './backups/exempt-guests.ts';
import { backupTestsOf } from './backups/restore-tests.ts';
import { withThreadAdvice } from './cards/thread-cards.ts';
import { DailyReport } from './daily-report/daily-report.ts';
import { isNoteOnCopies, loadAlertsOfNotes } from './failover/alert-copies.ts';
import { dueReceiveNews, withVerdictOnReceive } from './failover/ended-receive.ts';
import { isExisting, MonitoringStarted } from './first-card/monitoring-started.ts';
import { FLAP_WINDOW_MS, type GroupedNews, groupNewsInSteps } from './grouping/grouping.ts';
import { readGuestsNowhere } from './guests-nowhere.ts';
import { bearsOnResults, KeepOffOrders } from './keep-off-orders.ts';
import { readAbsences, readExceptions } from './muting/exception-sources.ts';
import { withRepeats } from './muting/mutes.ts';
import { overdueRebootNews, readPlannedDowntimes } from './muting/planned-downtime.ts';
import { endSpentSilences, newsOfClosings } from './muting/spent-silences.ts';
import { findHold } from './muting/stages.ts';
import { AlertSaver } from './notifying/alert-saver.ts';
import { isOfferOnAlert } from './notifying/card-view.ts';
import { CatchUp } from './notifying/catch-up-after-start.ts';
import { isWorkOfRequest, judgeNews, withoutPendingMessages } from './notifying/escalation.ts';
import { IncidentMessages } from './notifying/messages.ts';
import { QuietSummary } from './notifying/resolved-in-quiet-hours.ts';
import { postTestAlert, testIncident } from './notifying/test-alert.ts';
import { findOpenOutage, followOutage } from './open-outages.ts';
import { currentOutcomes } from './outcomes/current-outcomes.ts';
import { UncoveredOutcomes } from './outcomes/uncovered-outcomes.ts';
import type { Pagers, PagersParts } from './pagers.ts';
import type { IncidentParts } from './parts.ts';
import { postNodeFullyBack } from './post-all-back.ts';
import { postShutdowns } from './post-shutdowns.ts';
import { postStoppedGuests } from './post-stopped-guests.ts';
import type { GuestRoutingFacts } from './routes.ts';
import { endsOfUnconfigured, showInFormerChannels } from './unconfigured.ts';

type IncidentsParts = IncidentParts & { readonly testPagers?: Pagers['test'] };

export interface KnownGuest extends GuestRoutingFacts {
  readonly vmid: number;
  readonly name?: string;
}

/** What was stored of a cluster when some news came in. `at` is in epoch milliseconds. */
interface NewsBatch {
  readonly cluster: string;
  readonly at: number;
  readonly baseline: Parameters<typeof isExisting>[2];
  readonly open: readonly Incident[];
  readonly resolvedToday: readonly Incident[];
  /** The alerts that the news may belong to. */
  readonly known: readonly Incident[];
}

interface BatchSituation extends NewsBatch {
  readonly exceptions: readonly Exception[];
  readonly outage: ReturnType<typeof findOpenOutage>;
}

/**
 * Turns the news of monitoring into alerts in chat. Everything that must survive a restart is in the store: what is open,
 * who acknowledged it, which reminders were sent, and when the next daily report is due. Only the leader does this work.
 * `muting/stages.ts` lists the way of an alert.
 */
export class Incidents implements Omit<AlertReader, 'systems' | 'ofTwins'> {
  readonly #parts: IncidentsParts;
  readonly #messages: IncidentMessages;
  readonly #orders: KeepOffOrders;
  /** The changes of one cluster happen one after the other. */
  readonly #clusterQueue = new KeyedQueue();
  readonly #shared: SharedAlerts;
  readonly #saver: AlertSaver;
  readonly #monitoringStarted: MonitoringStarted;
  readonly #dailyReport: DailyReport;
  readonly #quietSummary: QuietSummary;
  readonly #nights: BackupNightRecorder;
  readonly #catchUp: CatchUp;
  readonly #uncovered: UncoveredOutcomes;

  constructor(parts: IncidentsParts) {
    this.#parts = parts;
    this.#catchUp = new CatchUp(parts);
    this.#uncovered = new UncoveredOutcomes(parts);
    this.#orders = new KeepOffOrders(parts);
    this.#shared = new SharedAlerts(parts);
    this.#messages = new IncidentMessages(parts, this.#orders, this.#shared);
    this.#saver = new AlertSaver(parts, this.#shared, this.#messages);
    this.#monitoringStarted = new MonitoringStarted(parts, this.#orders);
    this.#nights = new BackupNightRecorder(parts);
    this.#dailyReport = new DailyReport(parts, this.#nights, this.#orders, this.#catchUp, this.#clusterQueue);
    this.#quietSummary = new QuietSummary(parts, this.#messages);
  }

  /**
   * Takes news in the order in which they were seen, and resolves when they are stored and their messages are queued. The
   * same news twice change nothing, so monitoring hands them over before it saves its own memory. An empty list means
   * that a check of the cluster is complete.
   */
  take(cluster: string, news: readonly News[]): Promise<void> {
    return this.#clusterQueue.run(cluster, async () => {
      const at = this.#parts.clock.now();
      await this.#monitoringStarted.baseline(cluster, at);
      // News may have waited in the store since before an upgrade.
      if (news.length > 0) await this.#handleNews(cluster, news.map(readStoredNews), at);
      await this.#monitoringStarted.show(cluster, at);
      if (news.length > 0) return;
      await this.#monitoringStarted.recordFirstCheck(cluster, at);
      this.#catchUp.noteCheck(cluster);
    });
  }

  async #handleNews(cluster: string, news: readonly News[], at: number): Promise<void> {
    const batch = await this.#loadBatch(cluster, news, at);
    const completed = await this.#completeNews(news, batch);
    const grouped = await runGivingWay(groupNewsInSteps(batch.known, completed, at));
    const current = await this.#muteAndSave(grouped, batch);
    await this.#messages.readActivity(cluster, current);
    await this.#dailyReport.note(cluster, grouped.notes, at);
    await this.#nights.recordRuns(cluster, news, at);
    await this.#showChanged(grouped, batch);
    await this.#postNotes(cluster, grouped.notes, current);
  }

  async #loadBatch(cluster: string, news: readonly News[], at: number): Promise<NewsBatch> {
    const { store } = this.#parts;
    const baseline = await this.#monitoringStarted.baseline(cluster, at);
    const open = await store.incidents({ cluster, states: ['open'] });
    const resolvedToday = await store.incidents({ cluster, states: ['resolved'], since: at - toMs(DAY) });
    const mayReopen = resolvedToday.filter(({ changedAt }) => at - changedAt <= FLAP_WINDOW_MS);
    const namedByNotes = await loadAlertsOfNotes(store, cluster, news, mayReopen);
    return { cluster, at, baseline, open, resolvedToday, known: [...open, ...mayReopen, ...namedByNotes] };
  }

  /** Adds what no detector knows: which guests need no backup job, and whether a run of the bot has ended a receive. */
  async #completeNews(news: readonly News[], { cluster, open }: NewsBatch): Promise<News[]> {
    const isAboutMissingJobs = news.some(({ kind }) => kind === 'backup-not-covered');
    const exceptions = isAboutMissingJobs ? await this.exceptions(cluster) : [];
    const narrowed = news.map((one) => withoutExemptGuests(one, exceptions) ?? one);
    return Promise.all(narrowed.map((one) => withVerdictOnReceive(one, open, this.#parts.store)));
  }

  /** Returns all alerts of the batch as they are stored afterwards. */
  async #muteAndSave({ changed, newsById }: GroupedNews, batch: NewsBatch): Promise<Incident[]> {
    const { cluster, at, open, known } = batch;
    const { exceptions } = await this.#readExceptions(cluster, changed.length > 0 ? [...open, ...changed] : [], at);
    const absences = await readAbsences(this.#parts, cluster);
    await this.#messages.readActivity(cluster, open);
    const situation = { ...batch, exceptions, outage: findOpenOutage(open) };
    const current = new Map(known.map((alert) => [alert.id, alert]));
    for await (const alert of eachInSlices(changed.map((one) => withAbsences(one, absences)))) {
      const saved = await this.#muteAndSaveOne(alert, newsById.get(alert.id) ?? [], situation);
      current.set(alert.id, saved);
    }
    return [...current.values()];
  }

  async #muteAndSaveOne(grouped: Incident, news: readonly News[], situation: BatchSituation): Promise<Incident> {
    const { cluster, at, baseline, known, resolvedToday, exceptions, outage } = situation;
    const before = known.find(({ id }) => id === grouped.id);
    const isUnposted = !before || (before.heldFor !== undefined && grouped.state === 'open');
    const incident = isUnposted ? withRepeats(grouped, resolvedToday) : grouped;
    const { change, muted = [] } = before ? judgeNews(before, incident, at) : {};

    const mayFollowOutage = !before || before.follows;
    const follows = mayFollowOutage ? followOutage(incident, outage, at) : undefined;
    // A problem from before monitoring goes on the first card, until it changes after that card's time.
    const mayBeExisting = !follows && (!change || at < baseline.until);
    const isOld = mayBeExisting && isExisting(incident, before, baseline, at);
    const hold = findHold({ ...incident, follows }, { isExisting: isOld, exceptions, at });

    const isWorkOfBot = change && isWorkOfRequest(change, incident, await this.#messages.scene(incident));
    if (isOld && !before) this.#monitoringStarted.noteExisting(cluster);
    const after = { ...withThreadAdvice(incident, news), ...hold, follows, muted };
    return this.#saver.saveChange(before, after, isWorkOfBot ? undefined : change, at);
  }

  /** An order to keep a node off changes the advice of other alerts too. */
  async #showChanged({ changed, newsById }: GroupedNews, { cluster, known }: NewsBatch): Promise<void> {
    const alsoAffected = this.#orders.updateAndFindAffected(cluster, known, changed);
    for await (const { id } of eachInSlices([...changed, ...alsoAffected])) {
      const incident = await this.#parts.store.incident(id);
      if (!incident) continue;
      await this.#messages.show(incident);
      await this.#messages.postInThread(incident, newsById.get(id) ?? []);
    }
    if (changed.some(bearsOnResults)) await this.#parts.redrawRequests?.(cluster);
  }

  /** Two kinds of note get a message although they open no alert. */
  async #postNotes(cluster: string, notes: readonly News[], alerts: readonly Incident[]): Promise<void> {
    const stops = notes.filter(({ kind, phase }) => kind === 'guest-down' && phase === 'note');
    if (stops.length > 0) await postStoppedGuests(this.#parts, this.#messages, stops, await this.exceptions(cluster));
    for (const note of notes.filter(({ kind }) => kind === 'host-back'))
      await postNodeFullyBack(this.#parts, this.#messages, note, alerts, await this.exceptions(cluster));
  }

  async #readExceptions(cluster: string, alerts: readonly Incident[], at: number) {
    if (alerts.length === 0) return { downtimes: [], exceptions: [] };
    const mayBeBack = (node: string) => this.#catchUp.mayBeBack(cluster, node);
    const downtimes = await readPlannedDowntimes(this.#parts.store, cluster, alerts, at, mayBeBack);
    return { downtimes, exceptions: await readExceptions(this.#parts, cluster, { alerts, downtimes }) };
  }

  /** Whether the alert is from before the start, and monitoring has yet to see that its problem is still there. */
  isStale(incident: Incident): boolean {
    return this.#catchUp.isStale(incident);
  }

  /** Handles what depends on time: the end of silences, snoozes, quiet hours and mutes, reminders and daily reports. */
  async tick(): Promise<void> {
    await this.#runIsolated('the silences', () => endSpentSilences(this.#parts));
    for await (const cluster of eachInSlices(Object.keys(this.#parts.config.clusters))) {
      await this.#clusterQueue.run(cluster, () => this.#tickCluster(cluster));
    }
    await this.#runIsolated('the daily report', () => this.#dailyReport.postIfDue());
  }

  /** The open incidents are read once for the whole tick, since news wait in the queue meanwhile. */
  async #tickCluster(cluster: string): Promise<void> {
    const { clock, store } = this.#parts;
    const at = clock.now();
    const open = await store.incidents({ cluster, states: ['open'] });
    this.#orders.update(cluster, open);
    await this.#messages.readActivity(cluster, open);
    const { exceptions, downtimes } = await this.#readExceptions(cluster, open, at);
    const due = [...overdueRebootNews(cluster, open, downtimes, at), ...newsOfClosings(open, exceptions, this.#parts)];
    due.push(...(await dueReceiveNews(open, store, at)));
    const exists = (vmid: number) => this.#parts.marks?.(cluster, vmid) !== undefined;
    const members = open.filter((alert) => !this.isStale(alert)).flatMap(openMembers);
    due.push(...members.flatMap((news) => withoutExemptGuests(news, exceptions, exists) ?? []));
    const outage = findOpenOutage(open);
    const others = open.filter(({ key }) => !due.some(({ incident }) => incident === key));
    const away = others.length > 0 ? await readAbsences(this.#parts, cluster) : [];
    for await (const stored of eachInSlices(others)) {
      // The alert may be older than this release, or have reached the leader before the state of its nodes.
      const incident = withAbsences(stored, away);
      if (incident !== stored) await this.#saver.save(incident);
      if (this.isStale(incident)) continue;
      await this.#runIsolated(incident.id, () => this.#saver.review(incident, outage, exceptions, at));
    }
    if (due.length > 0) await this.#handleNews(cluster, due, at);
    for await (const id of eachInSlices(this.#messages.resolvedWithWorkLeft)) {
      await this.#runIsolated(id, () => this.#showResolved(id, cluster));
    }
    await this.#runIsolated('the shutdowns', () => postShutdowns(this.#parts, this.#messages, cluster));
    await this.#runIsolated('the first look', () => this.#monitoringStarted.show(cluster, at));
    await this.#runIsolated('quiet hours', () => this.#quietSummary.postIfDue(cluster, at));
    // Monitoring has yet to see the backups of a night in which the bot was down.
    if (this.#catchUp.awaitsCheck(cluster)) return;
    await this.#runIsolated('the outcomes', async () => {
      const news = this.#uncovered.findNews(cluster, open, at, await this.exceptions(cluster));
      if (news.length > 0) await this.#handleNews(cluster, news, at);
    });
    await this.#runIsolated('the backups of the night', () => this.#nights.recordMissing(cluster, at));
  }

  async #showResolved(id: string, cluster: string): Promise<void> {
    const incident = await this.#parts.store.incident(id);
    if (incident?.cluster === cluster && incident.state === 'resolved') await this.#messages.show(incident);
  }

  /** An incident that hits a bug of ours must not silence the others, nor end the bot again and again. */
  async #runIsolated(what: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (error instanceof LostLead) throw error;
      const stack = String((error as Error)?.stack ?? error);
      this.#parts.log.error({ what, error: stack }, 'an incident could not be updated');
    }
  }

  acknowledge(id: string, person: string): Promise<Incident> {
    return this.#changeOpenAlert(id, 'acknowledged', (incident, at) => {
      const { acknowledged } = incident;
      if (acknowledged) refuse('acknowledged', `${this.#parts.nameOf(acknowledged.by)} did so already`);
      return { ...incident, acknowledged: { by: person, at } };
    });
  }

  snooze(id: string, person: string, until: number, reason: string): Promise<Incident> {
    return this.#changeOpenAlert(id, 'snoozed', (incident, at) => ({
      ...incident,
      snoozed: { by: person, at, until, reason },
    }));
  }

  async #changeOpenAlert(
    id: string,
    action: 'acknowledged' | 'snoozed',
    change: (incident: Incident, at: number) => Incident,
  ): Promise<Incident> {
    const { cluster } = await this.get(id);
    return this.#clusterQueue.run(cluster, async () => {
      const incident = await this.get(id);
      if (incident.state === 'resolved') refuse(action, 'it is resolved');
      const at = this.#parts.clock.now();
      const next = change(withoutPendingMessages(incident, at), at);
      await this.#saver.save(next);
      await this.#messages.show(next);
      return next;
    });
  }

  /** Posts an alert of that severity wherever a real one would go. */
  async test(cluster: string, severity: Severity, person: string): Promise<readonly TestAlertResult[]> {
    const incident = testIncident(cluster, severity, this.#parts.nameOf(person), this.#parts.clock.now());
    const results = await postTestAlert(incident, this.#messages, this.#parts);
    return Promise.all([...results, ...(this.#parts.testPagers?.(incident) ?? [])]);
  }

  list(filter: Parameters<AlertReader['list']>[0]): Promise<readonly Incident[]> {
    return this.#parts.store.incidents(filter);
  }

  async get(id: string): Promise<Incident> {
    const incident = await this.#parts.store.incident(id.toLowerCase());
    return incident ?? this.failNotFound(id);
  }

  failNotFound(id: string): never {
    return fail('not-found', {
      what: 'Nothing was done',
      why: `there is no alert ${id}`,
      next: cardText`${asCode('{root}alert list')} shows those that are open`,
    });
  }

  guestsOf({ news }: Incident): readonly number[] {
    return [...new Set(news.flatMap(guestsWithProblem).map(({ vmid }) => vmid))];
  }

  /** Returns the guests of a cluster as monitoring last saw them. */
  knownGuests(cluster: string): readonly KnownGuest[] {
    const { guests, marks } = this.#parts;
    return (guests?.(cluster) ?? []).map(({ vmid, name }) => ({ tags: [], ...marks?.(cluster, vmid), vmid, name }));
  }

  /** Given an escalation, this returns the card of that change alone. */
  card(incident: Incident, escalation?: Escalation) {
    return this.#messages.card(incident, escalation);
  }

  /** Returns the alerts that share a card with this one, itself among them. At one of its channels, only those shown there. */
  onCardOf(incident: Incident, place?: ChatPlace): readonly Incident[] {
    const isAlertChannel =
      place && this.#messages.routes(incident).some((route) => placeKey(route.place) === placeKey(place));
    return isAlertChannel ? this.#messages.shownAt(incident, place) : this.#shared.onCardOf(incident);
  }

  get forPagers(): Pick<PagersParts, 'card' | 'onCardOf' | 'isStale' | 'isUndelivered'> {
    return {
      card: (incident, escalation, alerts) => this.#messages.card(incident, escalation, alerts),
      onCardOf: (incident) => this.#shared.onCardOf(incident),
      isStale: (incident) => this.isStale(incident),
      isUndelivered: (incident) => this.#messages.isUndelivered(incident),
    };
  }

  orders(cluster: string) {
    return this.#orders.of(cluster);
  }

  silences(cluster: string) {
    const { clock, store } = this.#parts;
    return readActiveSilences(storedRecords(store), cluster, clock.now());
  }

  exceptions(cluster: string) {
    return readExceptions(this.#parts, cluster);
  }

  systems(cluster: string) {
    return this.#parts.systems?.(cluster);
  }

  async outcomes(cluster: string) {
    const open = await this.list({ cluster, states: ['open'] });
    return currentOutcomes(this.#parts, cluster, open, await this.exceptions(cluster));
  }

  guestsNowhere(cluster: string, listed?: readonly number[]) {
    return readGuestsNowhere(this.#parts, cluster, listed);
  }

  async hasAgentAnswered(cluster: string, vmid: number) {
    return this.#parts.hasAgentAnswered?.(cluster, vmid) ?? false;
  }

  backupTests(cluster: string) {
    return backupTestsOf(this.#parts, cluster);
  }

  backupNights(cluster: string) {
    return this.#nights.of(cluster, this.#parts.clock.now());
  }

  /** Whether the button belongs to an alert, and a message still shows it. */
  async showsOffer(offer: StoredOffer): Promise<boolean> {
    if (offer.notice.startsWith(incidentKeyPrefix(''))) return isOfferOnAlert(this.#parts, offer);
    return this.#monitoringStarted.showsOffer(offer);
  }

  /** After a start, this catches up on cards and threads that had fallen behind when the previous process ended. */
  async resume(): Promise<void> {
    const { store } = this.#parts;
    const open = await store.incidents({ states: ['open'] });
    const resolved = await store.incidents({ states: ['resolved'], limit: 5000 });
    this.#catchUp.begin(open);
    this.#shared.load([...open, ...resolved], this.#parts.clock.now());
    for (const [cluster, alerts] of Map.groupBy(open, (alert) => alert.cluster)) {
      const at = this.#parts.clock.now();
      await this.#messages.readActivity(cluster, [...alerts, ...resolved.filter((one) => one.cluster === cluster)]);
      const ends = endsOfUnconfigured(this.#parts.config, alerts, toSeconds(at));
      const close = () => this.#runIsolated(cluster, () => this.#handleNews(cluster, ends, at));
      if (ends.length > 0) await this.#clusterQueue.run(cluster, close);
    }
    await this.#runIsolated('removed clusters', () => showInFormerChannels(this.#parts, open, this.forPagers));
    const withLostChanges = resolved.filter(({ news }) => news.some(isNoteOnCopies));
    for await (const { id, cluster } of eachInSlices([...open, ...withLostChanges]))
      await this.#clusterQueue.run(cluster, async () => {
        // It is read again, since somebody may have acknowledged it meanwhile.
        const incident = await this.get(id);
        if (!this.isStale(incident) || !this.#mayHaveWaited(incident)) await this.#messages.show(incident);
        if (incident.state === 'open') await this.#messages.postInThread(incident, incident.news);
      });
  }

  /** Quiet hours or a snooze may have kept its card from some place, and have ended while no bot ran. */
  #mayHaveWaited(incident: Incident): boolean {
    return this.#messages
      .routes(incident)
      .some((route) => this.#messages.reasonToHold(incident, route, incident.changedAt));
  }

  settled(): Promise<void> {
    return this.#clusterQueue.settled();
  }
}

function refuse(action: string, why: string): never {
  fail('conflict', { what: `Alert not ${action}`, why, next: 'nothing to do' });
}
