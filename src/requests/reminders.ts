import type { People } from '../access/people.ts';
import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import { toDecide } from '../core/plan-title.ts';
import type { Need } from '../core/policy.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Store } from '../core/store.ts';
import { isDirect, onPlatform } from '../messages/places.ts';
import { approversOf, notToCall } from './approvers.ts';
import type { RequestMessages } from './messages.ts';
import type { Planning } from './planning.ts';
import { waitsFor } from './waiting.ts';

export interface RemindersParts {
  readonly config: Config;
  readonly store: Store;
  readonly people: People;
  readonly planning: Planning;
  readonly messages: RequestMessages;
  readonly clock: Clock;
}

type Stage = 'remind' | 'escalate';

/**
 * Requests that nobody answers: once a line below the card, and later the card itself where alerts go. When that is due
 * follows from the request's row, and that it was said from the message's, so a restart neither forgets nor repeats it.
 */
export class Reminders {
  readonly #parts: RemindersParts;
  /** Said before, so that a tick asks nothing of the store for them. */
  #said = new Map<string, Stage>();

  constructor(parts: RemindersParts) {
    this.#parts = parts;
  }

  async tick(): Promise<void> {
    const waiting = await this.#parts.store.requests({ states: ['waiting'], limit: 500 });
    const said = new Map<string, Stage>();
    for (const request of waiting) {
      const before = this.#said.get(request.id);
      const due = this.#due(request);
      const stage = due === undefined || due === before || !(await this.#say(request, due)) ? before : due;
      if (stage) said.set(request.id, stage);
    }
    this.#said = said;
  }

  #due({ cluster, createdAt }: RequestRecord): Stage | undefined {
    const { clock, config } = this.#parts;
    const rules = config.clusters[cluster]?.approvals;
    const waited = (clock.now() - createdAt) / 1000;
    if (!rules || waited < Math.min(rules.remind, rules.escalate)) return undefined;
    return waited >= rules.escalate ? 'escalate' : 'remind';
  }

  /** False: not now, perhaps later. */
  async #say(request: RequestRecord, stage: Stage): Promise<boolean> {
    const { config, people, planning, messages } = this.#parts;
    // Nobody could answer just now.
    if (planning.holds(request.cluster)) return false;
    const { person, doubt } = await people.identify(request.actor);
    if (doubt) return false;
    const { needs } = planning.judge(request, request.votes, person, request.place);
    const role = needs.find((need) => need.kind === 'approvals')?.role;
    // A plan that only its requester has to confirm is nobody else's business.
    if (role === undefined && !request.votes.some(({ kind }) => kind === 'approve')) return true;
    const called = (place: Place) => this.#called(request, role, place);
    if (stage === 'remind')
      return messages.below(request, 'reminder', (place) => this.#reminder(request, needs, called(place)));
    if (role === undefined) return true;
    const named = config.clusters[request.cluster]?.approvals.escalateTo ?? [];
    await messages.callFor(request, (place) => {
      const there = onPlatform(named, place.platform);
      return there.length > 0 ? there : called(place);
    });
    return true;
  }

  /** Accounts of those who could answer there; the requester's own, once only they have something left to do. */
  #called(request: RequestRecord, role: string | undefined, place: Place): readonly string[] {
    const { platform } = place;
    if (role === undefined) return request.actor.platform === platform ? [request.actor.id] : [];
    if (isDirect(place)) return [];
    return this.#parts.people.holders(role, platform, notToCall(request, role, this.#parts));
  }

  #reminder(request: RequestRecord, needs: readonly Need[], mentions: readonly string[]): Card {
    const { people } = this.#parts;
    const missing = waitsFor(request, {
      verdict: { needs, why: '' },
      nameOf: (id) => people.nameOf(id),
      approvers: (role) => approversOf(request, role, this.#parts),
    });
    return {
      title: `Still waiting, nobody answered: ${toDecide(request.plan)}`,
      tone: 'warning',
      lines: [`Waiting for ${missing.join(', and for ')}`, 'Next: decide with the buttons on the card above.'],
      mentions,
    };
  }
}
