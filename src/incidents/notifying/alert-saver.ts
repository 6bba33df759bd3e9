import { isDeepStrictEqual } from 'node:util';
import type { Exception } from '../../core/alerts/exceptions.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { KeyedQueue } from '../../core/waiting/keyed-queue.ts';
import { mayShareCard, type SharedAlerts } from '../across-clusters/shared-alerts.ts';
import { resolveIfOver } from '../grouping/grouping.ts';
import { currentPoints } from '../grouping/points.ts';
import { reviewMutes } from '../muting/mutes.ts';
import { findHold } from '../muting/stages.ts';
import { followOutage } from '../open-outages.ts';
import type { IncidentParts } from '../parts.ts';
import { type AlertChange, addEscalation, changeOf } from './escalation.ts';
import type { IncidentMessages } from './messages.ts';
import { isReminderDue } from './reminders.ts';

/** Stores an alert together with what other alerts mean for it: whose card it shares, and who has told its news. */
export class AlertSaver {
  readonly #parts: IncidentParts;
  readonly #shared: SharedAlerts;
  readonly #messages: IncidentMessages;
  /** Of two clusters that report one cause at the same moment, the second must see the first. */
  readonly #queue = new KeyedQueue();

  constructor(parts: IncidentParts, shared: SharedAlerts, messages: IncidentMessages) {
    this.#parts = parts;
    this.#shared = shared;
    this.#messages = messages;
  }

  async save(incident: Incident): Promise<void> {
    await this.#parts.store.saveIncident(incident);
    this.#shared.noteSaved(incident, this.#parts.clock.now());
  }

  /** `before` is undefined for a new alert. `change` is what must notify again. Returns the alert as it was stored. */
  saveChange(
    before: Incident | undefined,
    after: Incident,
    change: AlertChange | undefined,
    at: number,
  ): Promise<Incident> {
    const save = async () => {
      const sharesCardOf = await this.#findCardToJoin(before, after);
      let next = sharesCardOf === undefined ? after : { ...after, sharesCardOf };
      // To a card that is posted, an alert that joins it is a change like any other.
      const toTell =
        sharesCardOf === undefined
          ? (change ?? (await this.#changeAfterSilence(before, next)))
          : changeOf(currentPoints(next), 'new');
      if (toTell) next = await this.#escalate(before, next, toTell, at);
      await this.#showOnEarlierCard(next);
      await this.save(next);
      const { id: alert, cluster, kind } = next;
      this.#parts.log.debug({ alert, cluster, kind, ...describeDecision(before, next, at) }, 'alert judged');
      return next;
    };
    return mayShareCard(after) ? this.#queue.run('all', save) : save();
  }

  /** Applies to an open alert what depends on time alone, and shows it. */
  async review(
    before: Incident,
    outage: Incident | undefined,
    exceptions: readonly Exception[],
    at: number,
  ): Promise<void> {
    const follows = before.follows && followOutage(before, outage, at);
    const hold = findHold({ ...before, follows }, { isExisting: before.heldFor === 'existing', exceptions, at });
    let incident: Incident = { ...resolveIfOver(before, at, hold.heldFor), ...hold, follows };
    const { due, muted } = reviewMutes(incident, this.#shared.mutesOf(incident), at);
    const change = changeOf(due, 'stays');
    const isHeldDifferently = !isDeepStrictEqual(
      [hold.held, follows, muted],
      [before.held, before.follows, before.muted ?? []],
    );
    if (change || isHeldDifferently || incident.state !== 'open')
      incident = await this.saveChange(before, { ...incident, muted }, change, at);
    incident = await this.#remindIfDue(incident, at);
    await this.#messages.show(incident);
    await this.#messages.postInThread(incident, []);
  }

  async #remindIfDue(incident: Incident, at: number): Promise<Incident> {
    if (!isReminderDue(incident, at)) return incident;
    const reminded = { ...incident, reminders: incident.reminders + 1, remindedAt: at };
    const outcome = await this.#messages.remind(reminded);
    if (outcome === 'later') return incident;
    // An alert that nobody can read yet is posted once when the platform is back, and not together with its reminder.
    const next = outcome === 'sent' ? reminded : { ...incident, remindedAt: at };
    await this.save(next);
    return next;
  }

  /** An alert that was posted before its silence has a card already, and an edit of that notifies nobody. */
  async #changeAfterSilence(before: Incident | undefined, after: Incident): Promise<AlertChange | undefined> {
    if (before?.heldFor !== 'silenced' || after.heldFor || after.state !== 'open') return undefined;
    const isPosted = (await this.#messages.postedPlaceKeys(after)).length > 0;
    return isPosted ? changeOf(currentPoints(after), 'stays') : undefined;
  }

  /** The last card that people got must not be green while its problem is back. */
  async #showOnEarlierCard({ repeatOf, key, state, repeats }: Incident): Promise<void> {
    const earlier = repeatOf && (await this.#parts.store.incident(repeatOf));
    if (!earlier) return;
    const others = earlier.returned?.filter((other) => other !== key) ?? [];
    const returned = state === 'open' ? [...others, key] : others;
    const next = { ...earlier, returned, repeats: repeats && { count: repeats.count } };
    await this.save(next);
    await this.#messages.show(next);
  }

  /** Only an alert that is about to be posted for the first time can join the card of another. */
  async #findCardToJoin(before: Incident | undefined, after: Incident): Promise<string | undefined> {
    const isReleased =
      after.state === 'open' && after.heldFor === undefined && (!before || before.heldFor !== undefined);
    const cardId = isReleased ? this.#shared.findCard(after) : undefined;
    if (cardId === undefined || (await this.#messages.postedPlaceKeys(after)).length > 0) return undefined;
    return cardId;
  }

  async #escalate(before: Incident | undefined, after: Incident, change: AlertChange, at: number): Promise<Incident> {
    const told = this.#shared.withTellers(change, before, after, at);
    // What nobody has said yet gets reminders of its own, which follow those that the card has had.
    const reminders = Math.max(after.reminders, told.toldBy ? 0 : this.#shared.remindersOnCardOf(after));
    const places = await this.#messages.postedPlaceKeys(after);
    return addEscalation(before ?? after, { ...after, reminders }, told, places, at);
  }
}

function describeDecision(before: Incident | undefined, after: Incident, at: number) {
  const escalation = after.escalations === before?.escalations ? undefined : after.escalations?.at(-1);
  const mute = after.muted?.findLast((one) => !before?.muted?.includes(one));
  if (after.heldFor) return { decision: 'hold', reason: after.heldFor, until: after.repeats?.usualUntil };
  if (escalation?.toldBy?.length) return { decision: 'hold', reason: 'shared-card', by: escalation.toldBy };
  if (escalation) return { decision: 'post', reason: escalation.why, afterMs: escalation.at - at };
  if (after.state === 'resolved') return { decision: 'edit', reason: 'ended' };
  if (!before || before.heldFor) return { decision: 'post', reason: before ? 'released' : 'opened' };
  if (mute) return { decision: 'hold', reason: mute.reason, by: mute.by, until: mute.until };
  return { decision: 'edit', reason: 'nothing-new' };
}
