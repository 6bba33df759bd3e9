import { z } from 'zod';
import type { People } from '../access/people.ts';
import { overrideVote } from '../access/questions.ts';
import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import { Failed, type Failure, failure } from '../core/failure.ts';
import { planned, toDecide } from '../core/plan-title.ts';
import { needLine } from '../core/policy.ts';
import { type RequestRecord, stateInWords, type Vote } from '../core/request.ts';
import type { Store } from '../core/store.ts';
import { dateAndTime } from '../core/text/format.ts';
import { nextTime } from '../incidents/quiet-hours.ts';
import { routesOf } from '../incidents/routes.ts';
import type { Outbox } from '../messages/outbox.ts';
import { loudPlaces, onPlatform, placeKey, sharedPlaces } from '../messages/places.ts';
import { buttonRef } from './plan-card.ts';
import type { Planning } from './planning.ts';

export interface OverrideParts {
  readonly config: Config;
  readonly store: Store;
  readonly people: People;
  readonly planning: Planning;
  readonly outbox: Outbox;
  readonly clock: Clock;
}

const SHELF = 'glass';

/** What is to be reviewed: who did without the approvals, and when somebody is asked about it next. */
const review = z.object({
  by: z.string(),
  at: z.number(),
  reason: z.string(),
  /** What policy still wanted, in words. */
  lacked: z.string(),
  due: z.number(),
  /** How many mornings somebody was asked. */
  asked: z.number(),
  signed: z.object({ by: z.string(), at: z.number(), note: z.string() }).optional(),
});
type Review = z.infer<typeof review>;

/**
 * Emergencies: somebody ran what nobody was there to approve. It is posted at once, as loud as the bot can, and from the
 * next morning on somebody else is asked to review it, each morning, until one signs. All of it is rows.
 */
export class Override {
  readonly #parts: OverrideParts;

  constructor(parts: OverrideParts) {
    this.#parts = parts;
  }

  /** Why nobody else would see the alarm, if so: a direct message, or a channel of one's own, is no place for it. */
  unheard(cluster: string): Failure | undefined {
    if (sharedPlaces(this.#parts.config, cluster).length > 0) return undefined;
    return failure('forbidden', {
      what: 'Emergency override NOT ALLOWED: nobody else would see it',
      why: `The config names no alert channel for ${cluster}`,
      next: 'ask somebody to approve it; for the next time, an admin adds a channel under alerts: in the config',
    });
  }

  /** Raises the alarm and notes the review, once, however often it is called; nothing runs before it. */
  async broken(request: RequestRecord): Promise<void> {
    const vote = overrideVote(request);
    const { outbox } = this.#parts;
    const known = vote && (await this.#review(request.id));
    if (!vote || known?.at === vote.at) return;
    const lacked = await this.#lacked(request);
    // First the alarm, then the note that it was raised: a crash in between repeats neither.
    for (const place of loudPlaces(this.#parts.config, request))
      await outbox.show(
        `glass/${request.id}/${vote.at}/${placeKey(place)}`,
        place,
        this.#alarm(request, vote, lacked, place),
      );
    const { at, person: by, reason = '' } = vote;
    await this.#write(request.id, { by, at, reason, lacked, due: this.#morning(request, at), asked: 0 });
  }

  /** Asks for the reviews that are due. */
  async tick(): Promise<void> {
    const { clock, outbox, store } = this.#parts;
    for (const { key, value } of await store.keptRecords(SHELF)) {
      const { data } = review.safeParse(value);
      if (!data || data.signed || data.due > clock.now()) continue;
      const request = await store.request(key);
      if (!request) continue;
      for (const place of loudPlaces(this.#parts.config, request)) {
        const message = reviewKey(request, place, data.asked);
        await outbox.show(message, place, {
          ...this.#card(request, data),
          mentions: this.#called(request, place, data.by),
        });
      }
      await this.#write(key, { ...data, asked: data.asked + 1, due: this.#morning(request, clock.now()) });
    }
  }

  /** Why this person cannot sign the review of it, if so. */
  async unsignable(request: RequestRecord, person: string): Promise<Failure | undefined> {
    const { people } = this.#parts;
    const data = await this.#review(request.id);
    const because = (kind: Failure['kind'], why: string, next = '') =>
      failure(kind, { what: `Review not signed: ${planned(request.plan)}`, why, next });
    if (!data) return because('not-found', 'There is nothing to review');
    if (data.signed) return because('conflict', `${people.nameOf(data.signed.by)} has signed it already`);
    if (people.surelyTwo(person, data.by)) return undefined;
    const why = `${people.nameOf(data.by)} used the emergency override, so somebody else has to review it`;
    return because('forbidden', why, `ask ${people.whoHas('operator', [person, data.by])}`);
  }

  /** Somebody else has reviewed it. Throws Failed when it cannot be theirs to sign. */
  async sign(request: RequestRecord, person: string, note: string): Promise<void> {
    const { clock, outbox } = this.#parts;
    const refused = await this.unsignable(request, person);
    if (refused) throw new Failed(refused);
    const data = (await this.#review(request.id))!;
    const at = clock.now();
    const signed = { ...data, signed: { by: person, at, note } };
    await this.#write(request.id, signed, {
      at,
      id: request.id,
      kind: 'review',
      who: person,
      body: { note, of: data.by },
    });
    for (const place of loudPlaces(this.#parts.config, request))
      for (let n = 0; n < data.asked; n += 1)
        await outbox.show(reviewKey(request, place, n), place, this.#card(request, signed));
  }

  async #review(id: string): Promise<Review | undefined> {
    return review.safeParse((await this.#parts.store.keptRecord(SHELF, id))?.value).data;
  }

  async #lacked(request: RequestRecord): Promise<string> {
    const { people, planning } = this.#parts;
    const { person } = await people.identify(request.actor);
    const others = request.votes.filter(({ kind }) => kind !== 'break-glass');
    const { needs } = planning.judge(request, others, person, request.place);
    const approvals = needs.filter(({ kind }) => kind === 'approvals');
    return approvals.map((need) => needLine(need)).join('; ');
  }

  #alarm(request: RequestRecord, { person, reason = '' }: Vote, lacked: string, place: Place): Card {
    const name = this.#parts.people.nameOf(person);
    return {
      title: `EMERGENCY OVERRIDE by ${name}: ${toDecide(request.plan)}`,
      tone: 'bad',
      lines: [
        `It runs without approval. Reason: ${reason}`,
        `If that is wrong, stop it: {root}run cancel id:${request.id}`,
        'Somebody else reviews it next morning.',
      ],
      details: [`It had ${lacked || 'not the approvals it needs'}`],
      footer: `${request.id} · ${request.cluster}`,
      mentions: this.#called(request, place, person),
    };
  }

  #card(request: RequestRecord, { at, by, lacked, reason, signed }: Review): Card {
    const { config, people } = this.#parts;
    const zone = config.clusters[request.cluster]?.zone ?? 'UTC';
    const time = dateAndTime(at, zone);
    const note = signed?.note ? `: ${signed.note}` : '';
    return {
      title: `${signed ? 'Reviewed' : 'REVIEW needed'}: emergency override by ${people.nameOf(by)}, ${planned(request.plan)}`,
      tone: signed ? 'good' : 'warning',
      lines: [
        `Reason: ${reason}`,
        `The request is ${stateInWords(request.state)}${request.note ? `: ${request.note.split('\n')[0]!}` : ''}`,
        signed
          ? `Reviewed by ${people.nameOf(signed.by)}${note}`
          : `Next: {root}run show id:${request.id} shows what it did, then sign the review.`,
      ],
      details: [`${time}, with ${lacked || 'fewer approvals than it needs'}`],
      ...(signed
        ? {}
        : {
            actions: [
              { ref: buttonRef(request.id, 'review', request.fingerprint), label: 'Sign review…', style: 'primary' },
            ],
          }),
      footer: `${request.id} · ${request.cluster}`,
    };
  }

  /** Everybody the config calls for the worst there, and for requests nobody answers; else those who could approve. */
  #called({ cluster }: RequestRecord, place: Place, by: string): readonly string[] {
    const { config, people } = this.#parts;
    const routes = routesOf(config, cluster).filter((route) => placeKey(route.place) === placeKey(place));
    const named = [
      ...routes.flatMap(({ mentions }) => mentions),
      ...(config.clusters[cluster]?.approvals.escalateTo ?? []),
    ];
    const there = onPlatform([...new Set(named)], place.platform);
    return there.length > 0 ? there : people.holders('operator', place.platform, [by]);
  }

  #morning({ cluster }: RequestRecord, now: number): number {
    const { digest, zone } = this.#parts.config.clusters[cluster] ?? { digest: { at: '08:00' }, zone: 'UTC' };
    return nextTime(digest.at, zone, now);
  }

  #write(key: string, value: Review, ...audit: Parameters<Store['audit']>[0]): Promise<void> {
    const plain = JSON.parse(JSON.stringify(value));
    return this.#parts.store.keepRecord(
      { shelf: SHELF, key, value: plain, run: key, at: this.#parts.clock.now() },
      audit,
    );
  }
}

const reviewKey = ({ id }: RequestRecord, place: Place, n: number): string => `review/${id}/${placeKey(place)}/${n}`;
