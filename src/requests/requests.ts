import type { People } from '../access/people.ts';
import type { RightCode } from '../access/second-factor.ts';
import type { Config } from '../config/schema.ts';
import type { Actor, Place, Reply } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { ChangeCommand } from '../core/command.ts';
import { Failed, type Failure, fail, failure } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import type { Plan } from '../core/plan.ts';
import { planned } from '../core/plan-title.ts';
import type { Verdict } from '../core/policy.ts';
import { type RequestRecord, stateInWords, type Vote } from '../core/request.ts';
import type { NewAudit, Store } from '../core/store.ts';
import { waitedInVain } from '../runs/queue.ts';
import { buttonsOf, draftOf, refusedEntry, type Submitter, submittedEntries } from './draft.ts';
import type { RequestMessages } from './messages.ts';
import type { Override } from './override.ts';
import { type Planning, provable } from './planning.ts';

export interface RequestsParts {
  readonly config: Config;
  readonly store: Store;
  readonly people: People;
  readonly planning: Planning;
  readonly messages: RequestMessages;
  readonly override: Override;
  readonly clock: Clock;
}

/** What somebody said to a request by a button or a proof. */
export interface Cast {
  readonly person: Person;
  readonly actor: Actor;
  readonly place: Place;
  readonly kind: Vote['kind'];
  readonly typed?: boolean;
  readonly reason?: string;
  /** Those that let them. */
  readonly policies?: readonly string[];
  /** Their second factor. */
  readonly code?: RightCode;
}

/** An approved run starts within five minutes of the last vote or asks again: what people saw must still hold. */
const APPROVAL_LASTS = 5 * 60_000;
const TOO_LATE = 'it was approved too long ago and needs its approvals again';

/** A change on its way from its plan to its approval: stored, voted on, cancelled, expired. */
export class Requests {
  readonly #parts: RequestsParts;
  /** Set by the bot once there is a runner. */
  onApproved: () => void = () => undefined;

  constructor(parts: RequestsParts) {
    this.#parts = parts;
  }

  /** Stores the request, reserves its names and shows its card. Returns a refusal or failure instead when it may not or cannot be. */
  async submit(
    command: ChangeCommand,
    options: Readonly<Record<string, string>>,
    plan: Plan,
    who: Submitter & { reply?: Reply },
  ): Promise<{ readonly request?: RequestRecord; readonly refused?: Verdict }> {
    const { clock, config, store, messages, planning } = this.#parts;
    const now = clock.now();
    const draft = draftOf(command, options, plan, who, { now, expiresAt: now + config.requestHours * 3_600_000 });
    const verdict = planning.judge(draft, [], who.person, who.place);
    if (verdict.answer === 'denied') {
      await store.audit([refusedEntry(draft, verdict)]);
      return { refused: verdict };
    }
    const record: RequestRecord =
      verdict.answer === 'allowed' ? { ...draft, state: 'approved', approvedAt: now } : draft;
    const { taken } = await store.createRequest({
      record,
      buttons: buttonsOf(record),
      ...(who.replaces ? { replaces: who.replaces.id } : {}),
      audit: submittedEntries(record, verdict, who.replaces),
    });
    if (taken) {
      const [kind = 'it', , value = ''] = taken.slot.split('/');
      fail('conflict', {
        what: `Not planned: ${planned(plan)}`,
        why: `${kind} ${value} belongs to request ${taken.by}, which has not ended yet`,
        next: `choose another one, or cancel that request: {root}run cancel id:${taken.by}`,
      });
    }
    await messages.show(record, [], undefined, who.reply);
    if (record.state === 'approved') this.onApproved();
    return { request: record };
  }

  /** Counts one vote; the verdict after it decides what the card says next. Resolves what to tell the person who clicked, or nothing. */
  async vote(request: RequestRecord, cast: Cast): Promise<Failure | undefined> {
    const { person, actor, place, kind, typed = false, reason = '', policies = [], code } = cast;
    const { store, clock } = this.#parts;
    const now = clock.now();
    if (request.expiresAt <= now) {
      await this.#expireOne(request, now);
      return overNow(await store.request(request.id));
    }
    const vote: Vote = {
      person: person.id,
      kind,
      actor,
      place,
      roles: person.roles,
      fingerprint: request.fingerprint,
      typed,
      factor: code !== undefined,
      ...(reason ? { reason } : {}),
      at: now,
    };
    const audit: NewAudit = {
      at: now,
      id: request.id,
      kind: kind === 'break-glass' ? kind : 'vote',
      who: person.id,
      body: {
        vote: kind,
        fingerprint: request.fingerprint,
        actor: { ...actor },
        place: { ...place },
        roles: person.roles,
        typed,
        factor: vote.factor,
        ...(reason ? { reason } : {}),
        policies,
      },
    };
    const denied =
      kind === 'deny' ? { endedAt: now, note: `denied by ${this.#parts.people.nameOf(person.id)}` } : undefined;
    const outcome: NewAudit = { at: now, id: request.id, kind: 'outcome', who: person.id, body: { state: 'denied' } };
    const more = { ...(denied ? { denied } : {}), ...(code ? { code } : {}) };
    if (!(await store.vote(request.id, vote, denied ? [audit, outcome] : [audit], more))) {
      const fresh = await store.request(request.id);
      return fresh?.state === 'waiting'
        ? failure('conflict', {
            what: `Already counted: your ${kind}`,
            why: `One ${kind} per person and plan counts`,
            next: '',
          })
        : overNow(fresh);
    }
    if (!denied) await this.reassess(request.id);
    await this.#parts.messages.changed(request.id);
    return undefined;
  }

  /**
   * Counts the requester's own proof for their request as it waits now. Throws Failed when it is over, somebody else's,
   * not about an account of theirs, or counted already.
   */
  async prove(id: string, person: Person, { actor, place }: Pick<Cast, 'actor' | 'place'>): Promise<void> {
    const request = await this.#parts.store.request(id);
    const wrong = (kind: 'forbidden' | 'conflict', why: string, next: string) =>
      fail(kind, { what: 'The proof was not counted', why, next });
    if (!request) return wrong('conflict', `there is no request ${id}`, 'ask for it again');
    if (request.requester !== person.id)
      return wrong('forbidden', `only ${this.#parts.people.nameOf(request.requester)} can prove it`, '');
    if (!provable(request))
      return wrong(
        'forbidden',
        'a signature shows that an account is yours, and this is about something else',
        'let somebody approve it',
      );
    if (request.state !== 'waiting')
      return wrong(
        'conflict',
        `request ${id} is ${stateInWords(request.state)}`,
        'ask for it again if it is still needed',
      );
    const failed = await this.vote(request, { person, actor, place, kind: 'proof' });
    if (failed) throw new Failed(failed);
  }

  /** Asks policy again with the votes there are now; approves the request once nothing is missing. */
  async reassess(id: string): Promise<void> {
    const { store, people, clock } = this.#parts;
    const request = await store.request(id);
    if (request?.state !== 'waiting') return;
    await this.#parts.override.broken(request);
    if (request.expiresAt <= clock.now()) return this.#expireOne(request, clock.now());
    // It waits on, and its card says for what.
    if (this.#parts.planning.holds(request.cluster)) return this.#parts.messages.draw(id);
    const { person, doubt } = await people.identify(request.actor);
    if (doubt) return this.#parts.messages.draw(id);
    const verdict = this.#parts.planning.judge(request, request.votes, person, request.place);
    if (verdict.answer === 'needs') return this.#parts.messages.draw(id);
    const at = clock.now();
    if (verdict.answer === 'allowed' && this.tooLate(request, at))
      return this.sendBack(request, request.votes, TOO_LATE);
    if (verdict.answer === 'allowed') {
      const moved = await store.move(id, ['waiting'], 'approved', { approvedAt: at, note: '' }, [
        {
          at,
          id,
          kind: 'approved',
          who: 'bot',
          body: { fingerprint: request.fingerprint, policies: verdict.policies, votes: request.votes },
        },
      ]);
      if (moved) this.onApproved();
    } else {
      await store.move(id, ['waiting'], 'denied', { endedAt: at, note: verdict.why }, [
        {
          at,
          id,
          kind: 'outcome',
          who: 'bot',
          body: { state: 'denied', why: verdict.why, policies: verdict.policies },
        },
      ]);
    }
    await this.#parts.messages.changed(id);
  }

  /**
   * Counts votes again where no verdict followed: the process may have died in between, or a membership could not
   * be looked up at that moment, which its card then says.
   */
  async recount(): Promise<void> {
    const { people, store, messages } = this.#parts;
    for (const request of await store.requests({ states: ['waiting'], limit: 500 })) {
      if (request.votes.length === 0 && !messages.unsure.has(request.id)) continue;
      const who = await Promise.all([request, ...request.votes].map(({ actor }) => people.identify(actor)));
      // While somebody's roles are unknown, the last check would only send it back again.
      if (who.every(({ doubt }) => doubt === undefined)) await this.reassess(request.id);
    }
  }

  /** Cancels, stops, or closes; see ControlContext.cancel. */
  async cancel(
    id: string,
    by: string,
    policies: readonly string[] = [],
  ): Promise<'withdrawn' | 'stopping' | 'closed' | 'already-over'> {
    const { store, clock, people } = this.#parts;
    const at = clock.now();
    const entry = (kind: string, state: string): NewAudit => ({ at, id, kind, who: by, body: { state, policies } });
    const name = people.nameOf(by);
    if (
      await store.move(id, ['waiting', 'approved'], 'withdrawn', { endedAt: at, note: `cancelled by ${name}` }, [
        entry('outcome', 'withdrawn'),
      ])
    ) {
      await this.#parts.messages.changed(id);
      return 'withdrawn';
    }
    if (
      await store.move(id, ['in-doubt'], 'failed', { note: `its result was unknown; ${name} checked and closed it` }, [
        entry('outcome', 'closed'),
      ])
    ) {
      await this.#parts.messages.changed(id);
      this.onApproved();
      return 'closed';
    }
    if (await store.askToStop(id, [entry('stop', 'running')])) {
      await this.#parts.messages.changed(id);
      return 'stopping';
    }
    return (await store.request(id))?.state === 'undoing' ? 'stopping' : 'already-over';
  }

  /** Ends what nobody decided in time, and sends approvals that came too late back to waiting. */
  async expire(): Promise<void> {
    const { store, clock } = this.#parts;
    const at = clock.now();
    // Held back by another run for so long that nobody remembers what they approved.
    for (const request of await store.requests({ states: ['approved'], limit: 500 }))
      if (this.tooLate(request, at)) await this.outdated(request);
    for (const request of await store.requests({ states: ['waiting'], limit: 500 }))
      if (request.expiresAt <= at) await this.#expireOne(request, at);
  }

  async #expireOne({ id }: RequestRecord, at: number): Promise<void> {
    const note = 'nobody decided in time';
    await this.#parts.store.move(id, ['waiting'], 'expired', { endedAt: at, note }, [
      { at, id, kind: 'outcome', who: 'bot', body: { state: 'expired' } },
    ]);
    await this.#parts.messages.changed(id);
  }

  /** The last vote counts, not when votes were counted: that may have had to wait for the bot or for a platform. */
  tooLate(request: RequestRecord, at: number): boolean {
    const votes = request.votes.filter((vote) => vote.fingerprint === request.fingerprint);
    const last = votes.length > 0 ? Math.max(...votes.map((vote) => vote.at)) : request.approvedAt;
    return last !== undefined && at - last > APPROVAL_LASTS;
  }

  /**
   * Approved too long ago: whoever approved is asked again. What a schedule asked for by itself ends: nobody could approve
   * it, and it would hold its names for nothing.
   */
  async outdated(request: RequestRecord): Promise<void> {
    if (request.actor.platform !== 'bot' || request.votes.length > 0)
      return this.sendBack(request, request.votes, request.note === '' ? TOO_LATE : waitedInVain(request.note));
    const endedAt = this.#parts.clock.now();
    const note = 'another run was in its way for too long; the schedule asks again when it is due';
    await this.#parts.store.move(request.id, ['approved'], 'expired', { endedAt, note }, [
      { at: endedAt, id: request.id, kind: 'outcome', who: 'bot', body: { state: 'expired', note } },
    ]);
    await this.#parts.messages.changed(request.id);
  }

  /** Back to waiting, without the votes that count no more. */
  async sendBack({ id }: RequestRecord, dropped: readonly Vote[], note: string): Promise<void> {
    const at = this.#parts.clock.now();
    const persons = [...new Set(dropped.map((vote) => vote.person))];
    const entry = (kind: string): NewAudit => ({ at, id, kind, who: 'bot', body: { persons, why: note } });
    const entries = [...(persons.length > 0 ? [entry('votes-dropped')] : []), entry('asks-again')];
    await this.#parts.store.move(id, ['approved', 'waiting'], 'waiting', { note, dropVotes: persons }, entries);
    await this.#parts.messages.changed(id);
  }
}

function overNow(request: RequestRecord | undefined): Failure {
  return failure('conflict', {
    what: request ? `Not counted: the request is ${stateInWords(request.state)}` : 'Not counted: the request is gone',
    why: request?.plan.title ?? '',
    next: '',
  });
}
