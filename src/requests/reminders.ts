import { DAY, toSeconds } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { PolicyNeed } from '../core/people/policy.ts';
import { titleForApprovers } from '../core/plans/plan-title.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { isDirectMessage, mentionsOnPlatform } from '../messages/places.ts';
import {
  type CountingParts,
  describeApprovers,
  lacksApprovers,
  lacksOtherAdmin,
  peopleNotToMention,
} from './approvers.ts';
import { statusLine } from './missing-votes.ts';
import { personLosingAccess } from './removal-rules.ts';
import type { RequestsParts } from './requests.ts';

export type RemindersParts = Pick<
  RequestsParts,
  'config' | 'store' | 'clock' | 'people' | 'planning' | 'messages' | 'isUnchecked'
> &
  CountingParts;

type Stage = 'reminder' | 'escalate' | `reminder-${number}`;

/**
 * A request that nobody answers gets one reminder below its card, and is later posted again in the alerts channel. The stored
 * request says when each is due, and the stored message that it was posted, so a restart neither forgets nor repeats one.
 */
export class Reminders {
  readonly #parts: RemindersParts;
  /** The stage that each request has reached, so that a tick need not ask the store again. */
  #reached = new Map<string, Stage>();

  constructor(parts: RemindersParts) {
    this.#parts = parts;
  }

  async tick(): Promise<void> {
    const waiting = await this.#parts.store.requests({ states: ['waiting'] });
    const reached = new Map<string, Stage>();
    for (const request of waiting) {
      let stage = this.#reached.get(request.id);
      const due = this.#dueStage(request);
      if (due !== undefined && due !== stage && (await this.#post(request, due))) stage = due;
      if (stage) reached.set(request.id, stage);
    }
    this.#reached = reached;
  }

  #dueStage({ cluster, createdAt, plan }: RequestRecord): Stage | undefined {
    const { clock, config } = this.#parts;
    const rules = config.clusters[cluster]?.approvals;
    const waited = toSeconds(clock.now() - createdAt);
    if (!rules || waited < Math.min(rules.remind, rules.escalate)) return undefined;
    if (!plan.at) return waited >= rules.escalate ? 'escalate' : 'reminder';
    // A request with a set time may wait for a week, and gets one of these a day.
    const first = Math.min(rules.remind, rules.escalate);
    const day = Math.floor((waited - first) / DAY);
    if (day === Math.ceil((rules.escalate - first) / DAY)) return 'escalate';
    return day === 0 ? 'reminder' : `reminder-${day}`;
  }

  /** Resolves false if the stage cannot be dealt with now, so that a later tick tries again. */
  async #post(request: RequestRecord, stage: Stage): Promise<boolean> {
    const { config, people, planning, messages } = this.#parts;
    if (await this.#parts.isUnchecked?.(request.id)) return false;
    // Nobody could answer while the cluster is read-only.
    if (planning.isReadOnly(request.cluster, personLosingAccess(request), request.action)) return false;
    const { person, doubt } = await people.identify(request.actor);
    if (doubt) return false;
    const { needs } = planning.judge(request, request.votes, person, request.place);
    const role = needs.find((need) => need.kind === 'approvals')?.role;
    // A plan that only its requester has to confirm is nobody else's business.
    if (role === undefined && !request.votes.some(({ kind }) => kind === 'approve')) return true;
    // There is nobody to remind, and the card says so.
    if (stage !== 'escalate' && lacksOtherAdmin(request, needs, people)) return true;
    if (stage !== 'escalate' && (await lacksApprovers(request, needs, this.#parts)))
      return messages.draw(request.id).then(() => true);
    const mentionsIn = (place: ChatPlace) => this.#accountsToMention(request, role, place);
    if (stage !== 'escalate')
      return messages.postBelow(request, stage, (place) => this.#reminderCard(request, needs, mentionsIn(place)));
    if (role === undefined) return true;
    const escalateTo = config.clusters[request.cluster]?.approvals.escalateTo ?? [];
    await messages.escalate(request, (place) => {
      const onThisPlatform = people.withoutDeparted(mentionsOnPlatform(escalateTo, place.platform), place.platform);
      return onThisPlatform.length > 0 ? onThisPlatform : mentionsIn(place);
    });
    return true;
  }

  /** Lists the accounts of those who could approve there, or the requester's own once no approval is missing. */
  #accountsToMention(request: RequestRecord, role: string | undefined, place: ChatPlace): readonly string[] {
    const { platform } = place;
    if (role === undefined) return request.actor.platform === platform ? [request.actor.id] : [];
    if (isDirectMessage(place)) return [];
    return this.#parts.people.mentionsForRole(role, platform, peopleNotToMention(request, role, this.#parts));
  }

  #reminderCard(request: RequestRecord, needs: readonly PolicyNeed[], mentions: readonly string[]): Card {
    const { clock, config, people } = this.#parts;
    const isAtOnce = config.clusters[request.cluster]?.approvals.remind === 0;
    const status = statusLine(request, {
      now: clock.now(),
      zone: config.clusters[request.cluster]?.zone ?? 'UTC',
      verdict: { needs, why: '' },
      nameOf: (id) => people.nameOf(id),
      approvers: (role) => describeApprovers(request, role, this.#parts),
    });
    return {
      title: `${isAtOnce ? 'Please decide' : 'Still waiting, nobody answered'}: ${titleForApprovers(request.plan)}`,
      tone: 'warning',
      lines: [status, 'Next: decide with the buttons on the card above.'],
      mentions,
    };
  }
}
