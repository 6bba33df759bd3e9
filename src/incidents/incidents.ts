import { fail } from '../core/failure.ts';
import {
  type Alerts,
  type Escalation,
  type Incident,
  type Silence,
  silencesOf,
  type TestSent,
} from '../core/incident.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { News, Severity } from '../core/news.ts';
import { eachInSlices } from '../core/slices.ts';
import { LostLead, type StoredOffer } from '../core/store.ts';
import { messageKey, noticeOf } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { postAllBack } from './all-back.ts';
import { KeptNights } from './backup-nights.ts';
import { DailyReport } from './daily-report.ts';
import { changeOf, escalated, withoutWaiting } from './escalation.ts';
import { FLAPPING, fold, foldGivingWay, settle } from './group.ts';
import { badGuests } from './kinds.ts';
import { replicasAtRisk } from './lost-changes.ts';
import { IncidentMessages } from './messages.ts';
import { hasExisted, heldSinceStart, MonitoringStarted } from './monitoring-started.ts';
import { OpenOrders } from './node-orders.ts';
import type { Pagers } from './pagers.ts';
import type { IncidentParts } from './parts.ts';
import { QuietSummary } from './quiet-summary.ts';
import { isReminderDue } from './reminders.ts';
import { type GuestMarks, heldThere } from './routes.ts';
import { silencedBy } from './silences.ts';

export interface KnownGuest extends GuestMarks {
  readonly vmid: number;
  readonly name?: string;
}

/**
 * News in, threads out. Everything that must hold is a row: what is open, who acknowledged, what was reminded, when the
 * next daily report is due. Each cluster's work is done one after the other, by the leader alone.
 */
export class Incidents implements Omit<Alerts, 'systems'> {
  readonly #parts: IncidentParts;
  readonly #messages: IncidentMessages;
  readonly #orders: OpenOrders;
  /** By cluster: one change after the other. */
  readonly #turns = new KeyedQueue();
  readonly #monitoringStarted: MonitoringStarted;
  readonly #dailyReport: DailyReport;
  readonly #quietSummary: QuietSummary;
  readonly #nights: KeptNights;
  /** Clusters that were looked at since this process began. */
  readonly #looked = new Set<string>();

  /** Services that a test alert reaches as well. */
  pagers: Pick<Pagers, 'test'> | undefined;

  constructor(parts: IncidentParts) {
    this.#parts = parts;
    this.#orders = new OpenOrders(parts);
    this.#messages = new IncidentMessages(parts, this.#orders);
    this.#monitoringStarted = new MonitoringStarted(parts, this.#orders);
    this.#nights = new KeptNights(parts);
    this.#dailyReport = new DailyReport(parts, this.#nights, this.#orders);
    this.#quietSummary = new QuietSummary(parts, this.#messages);
  }

  /**
   * What was seen, in order; resolves when it is stored and wished for. The same news again change nothing, so it is
   * told before what it was seen by is remembered. Without news: the cluster was looked at.
   */
  take(cluster: string, news: readonly News[]): Promise<void> {
    return this.#turns.run(cluster, async () => {
      const { clock, store } = this.#parts;
      const at = clock.now();
      const baseline = await this.#monitoringStarted.of(cluster, at);
      if (news.length > 0) {
        const open = await store.incidents({ cluster, states: ['open'], limit: 5000 });
        const over = await store.incidents({ cluster, states: ['resolved'], since: at - FLAPPING, limit: 5000 });
        const { changed, told, notes } = await foldGivingWay([...open, ...over], news, at);
        const silences = changed.length > 0 ? await this.silences(cluster) : [];
        for await (const incident of eachInSlices(changed)) {
          const before = [...open, ...over].find(({ id }) => id === incident.id);
          const change = before && changeOf(before, incident, at);
          const isNews = change !== undefined && at >= baseline.until;
          const existed = isNews ? undefined : heldSinceStart(incident, before, baseline, at);
          const next = withHeld(
            this.#messages.withThread(incident, told.get(incident.id) ?? []),
            existed ?? silencedBy(incident, silences),
          );
          await this.#save(
            change ? escalated(before, next, change, await this.#messages.placesOf(incident), at) : next,
          );
        }
        await this.#dailyReport.note(cluster, notes, at);
        await this.#nights.note(cluster, news, at);
        const concerned = await this.#alsoConcerned(cluster, [...open, ...over], changed);
        for await (const { id } of eachInSlices([...changed, ...concerned])) {
          const incident = await store.incident(id);
          if (!incident) continue;
          await this.#messages.show(incident);
          await this.#messages.thread(incident, told.get(id) ?? []);
        }
        for (const one of notes.filter(({ kind }) => kind === 'host-back'))
          await postAllBack(this.#parts, this.#messages, one, [...open, ...over], await this.silences(cluster));
      }
      await this.#monitoringStarted.show(cluster, at);
      if (news.length > 0) return;
      await this.#monitoringStarted.looked(cluster, at);
      this.#looked.add(cluster);
    });
  }

  /** Alerts without news whose cards change all the same: an order has come or gone, or a failover has left more to do. */
  async #alsoConcerned(cluster: string, known: readonly Incident[], changed: readonly Incident[]) {
    const ids = new Set(changed.map(({ id }) => id));
    const others = known.filter(({ id }) => !ids.has(id));
    const isOpen = ({ state }: Incident) => state === 'open';
    const hasOtherOrders = await this.#orders.update(cluster, [...changed, ...others].filter(isOpen));
    const hasCleanup = changed.some(({ kind }) => kind === 'failover-cleanup');
    return others.filter((one) => (isOpen(one) ? hasOtherOrders : hasCleanup && replicasAtRisk(one).length > 0));
  }

  /** Deadlines: silences and snoozes that end, quiet hours, reminders, flapping, daily reports. */
  async tick(): Promise<void> {
    for await (const cluster of eachInSlices(Object.keys(this.#parts.config.clusters)))
      await this.#turns.run(cluster, () => this.#pass(cluster));
  }

  /** Everything is read at once: news wait meanwhile. */
  async #pass(cluster: string): Promise<void> {
    const at = this.#parts.clock.now();
    const open = await this.#parts.store.incidents({ cluster, states: ['open'], limit: 5000 });
    await this.#orders.update(cluster, open);
    const silences = open.length > 0 ? await this.silences(cluster) : [];
    for await (const incident of eachInSlices(open))
      await this.#alone(incident.id, () => this.#look(incident, silences, at));
    for await (const id of eachInSlices(this.#messages.waiting))
      await this.#alone(id, () => this.#showResolved(id, cluster));
    await this.#alone('the first look', () => this.#monitoringStarted.show(cluster, at));
    await this.#alone('quiet hours', () => this.#quietSummary.pass(cluster, at));
    await this.#alone('the backups of the night', () => this.#nights.pass(cluster, at));
    // One that was missed while the bot was down tells of the night that it has yet to see.
    if (this.#looked.has(cluster) || !this.#parts.config.clusters[cluster]?.watch.enabled)
      await this.#alone('the daily report', () => this.#dailyReport.pass(cluster, at));
  }

  async #look(before: Incident, silences: readonly Silence[], at: number): Promise<void> {
    const held = hasExisted(before) ? before.held : silencedBy(before, silences);
    let incident = withHeld(settle(before, at), held);
    if (incident.state !== before.state || incident.held !== before.held) await this.#save(incident);
    incident = await this.#remind(incident, at);
    await this.#messages.show(incident);
    await this.#messages.catchUp(incident);
  }

  async #showResolved(id: string, cluster: string): Promise<void> {
    const incident = await this.#parts.store.incident(id);
    if (incident?.cluster === cluster && incident.state === 'resolved') await this.#messages.show(incident);
  }

  /** One incident that breaks something of ours must not silence the others, nor end the bot again and again. */
  async #alone(what: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (error instanceof LostLead) throw error;
      this.#parts.log.error(
        { what, error: String((error as Error)?.stack ?? error) },
        'an incident could not be updated',
      );
    }
  }

  async #remind(incident: Incident, at: number): Promise<Incident> {
    if (!isReminderDue(incident, at)) return incident;
    const reminded = { ...incident, reminders: incident.reminders + 1, remindedAt: at };
    const said = await this.#messages.remind(reminded);
    if (said === 'later') return incident;
    // What nobody can read yet is told once when the platform is back, and not together with its reminder.
    const next = said === 'said' ? reminded : { ...incident, remindedAt: at };
    await this.#save(next);
    return next;
  }

  acknowledge(id: string, person: string): Promise<Incident> {
    return this.#act(id, 'acknowledged', (incident, at) => {
      if (incident.acknowledged)
        refuse('acknowledged', `${this.#parts.nameOf(incident.acknowledged.by)} did so already`);
      return { ...incident, acknowledged: { by: person, at } };
    });
  }

  snooze(id: string, person: string, until: number, reason: string): Promise<Incident> {
    return this.#act(id, 'snoozed', (incident, at) => ({ ...incident, snoozed: { by: person, at, until, reason } }));
  }

  async #act(id: string, what: string, change: (incident: Incident, at: number) => Incident): Promise<Incident> {
    const { cluster } = await this.get(id);
    return this.#turns.run(cluster, async () => {
      const incident = await this.get(id);
      if (incident.state === 'resolved') refuse(what, 'it is resolved');
      const at = this.#parts.clock.now();
      const next = change(withoutWaiting(incident, at), at);
      await this.#save(next);
      await this.#messages.show(next);
      return next;
    });
  }

  /** Posts an alert of that severity wherever a real one would go. */
  async test(cluster: string, severity: Severity, person: string): Promise<readonly TestSent[]> {
    const { clock, outbox, nameOf, store } = this.#parts;
    const now = clock.now();
    const text = `TEST ALERT, ${severity}: nothing is wrong\nAsked for by ${nameOf(person)}.`;
    const news: News = { kind: 'test', severity, cluster, incident: 'test', phase: 'opens', at: now / 1000, text };
    const id = `test-${now.toString(36)}`;
    const [incident] = fold([], [news], now).changed.map((one) => ({ ...one, id }));
    if (!incident) throw new Error('a test alert became no incident');
    const sent: Promise<TestSent>[] = [];
    for (const route of this.#messages.routes(incident)) {
      const quietUntil = heldThere(route, severity, this.#messages.zone(cluster), now);
      const place = placeKey(route.place);
      const key = messageKey(id, route.place);
      if (quietUntil !== undefined) {
        sent.push(Promise.resolve({ place, quietUntil }));
        continue;
      }
      const mentions = route.mentions.length > 0 ? { mentions: route.mentions } : {};
      if (!(await store.message(key)))
        await outbox.show(key, route.place, { ...(await this.card(incident)), ...mentions });
      sent.push(outbox.fate(key).then(({ posted, why }) => ({ place, note: posted?.note, failed: why })));
    }
    return Promise.all([...sent, ...(this.pagers?.test(incident) ?? [])]);
  }

  list(filter: Parameters<Alerts['list']>[0]): Promise<readonly Incident[]> {
    return this.#parts.store.incidents(filter);
  }

  async get(id: string): Promise<Incident> {
    const found = await this.#parts.store.incident(id.toLowerCase());
    return found ?? this.unknown(id);
  }

  unknown(id: string): never {
    return fail('not-found', {
      what: 'Nothing was done',
      why: `there is no alert ${id}`,
      next: '{root}alert list shows those that are open',
    });
  }

  /** The numbers of the guests that it is about. */
  guestsOf({ news }: Incident): readonly number[] {
    return [...new Set(news.flatMap((one) => badGuests(one)).map(({ vmid }) => vmid))];
  }

  /** The guests of a cluster as monitoring saw them last. */
  knownGuests(cluster: string): readonly KnownGuest[] {
    const { guests, marks } = this.#parts;
    return (guests?.(cluster) ?? []).map(({ vmid, name }) => ({ tags: [], ...marks?.(cluster, vmid), vmid, name }));
  }

  /** With an escalation, it is the card of that change alone. */
  card(incident: Incident, escalation?: Escalation) {
    return this.#messages.card(incident, escalation);
  }

  orders(cluster: string) {
    return this.#orders.of(cluster);
  }

  silences(cluster: string) {
    const { clock, store } = this.#parts;
    return silencesOf({ entries: (shelf) => store.keptRecords(shelf) }, cluster, clock.now());
  }

  systems(cluster: string) {
    return this.#parts.systems?.(cluster);
  }

  backupNights(cluster: string) {
    return this.#nights.of(cluster, this.#parts.clock.now());
  }

  /** Whether a button is one of ours, and its message still shows it. */
  async stands(offer: StoredOffer): Promise<boolean> {
    return offer.notice.startsWith(noticeOf('')) && (await this.#messages.stands(offer));
  }

  /** After a start: threads that had fallen behind when the process before ended. */
  async resume(): Promise<void> {
    const { store } = this.#parts;
    const open = await store.incidents({ states: ['open'], limit: 5000 });
    const over = await store.incidents({ states: ['resolved'], limit: 5000 });
    for await (const { id, cluster } of eachInSlices([
      ...open,
      ...over.filter((one) => replicasAtRisk(one).length > 0),
    ]))
      await this.#turns.run(cluster, async () => {
        // Somebody may have acknowledged it meanwhile.
        const incident = await this.get(id);
        await this.#messages.show(incident);
        if (incident.state === 'open') await this.#messages.thread(incident, incident.news);
      });
  }

  settled(): Promise<void> {
    return this.#turns.settled();
  }

  #save(incident: Incident): Promise<void> {
    return this.#parts.store.saveIncident(incident);
  }
}

function withHeld(incident: Incident, held: string | undefined): Incident {
  const { held: _, ...open } = incident;
  return held === undefined ? open : { ...open, held };
}

function refuse(what: string, why: string): never {
  fail('conflict', { what: `Alert not ${what}`, why, next: 'nothing to do' });
}
