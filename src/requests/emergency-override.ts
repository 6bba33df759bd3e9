import { z } from 'zod';
import type { People } from '../access/people.ts';
import { overrideVote } from '../access/policy-questions.ts';
import type { BasicParts } from '../config/basic-parts.ts';
import type { Card } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import { Failed, type Failure, failure } from '../core/failure.ts';
import { describePolicyNeed } from '../core/people/policy.ts';
import { titleForApprovers, titleInSentence } from '../core/plans/plan-title.ts';
import { describeRequestState, type RequestRecord, type Vote } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { asCode, cardText, untyped } from '../core/text/card-text.ts';
import { NOT_ALLOWED } from '../core/text/common-words.ts';
import { formatDateAndTime } from '../core/text/format.ts';
import { verbatim } from '../core/text/parts.ts';
import { nextTimeOfDay } from '../incidents/daylight-saving.ts';
import { clusterAlertRoutes } from '../incidents/routes.ts';
import type { Outbox } from '../messages/outbox.ts';
import { announcementPlaces, mentionsOnPlatform, placeKey, sharedPlaces } from '../messages/places.ts';
import { buttonRef } from './cards/plan-card.ts';
import type { Planning } from './planning.ts';

export interface EmergencyOverrideParts extends Pick<BasicParts, 'config' | 'store' | 'clock'> {
  readonly people: People;
  readonly planning: Planning;
  readonly outbox: Outbox;
}

/** Reviews are stored as records of this kind. The name means "break glass", and stays since it is stored. */
const SHELF = 'glass';

/** The stored review of one emergency override. Times are epoch milliseconds. */
const reviewSchema = z.object({
  by: z.string(),
  at: z.number(),
  reason: z.string(),
  /** The approvals that were still missing, in words. */
  lacked: z.string(),
  /** When people are next asked for the review. */
  due: z.number(),
  /** On how many mornings they have been asked. */
  asked: z.number(),
  signed: z.object({ by: z.string(), at: z.number(), note: z.string() }).optional(),
});
type Review = z.infer<typeof reviewSchema>;

/**
 * With an emergency override, somebody runs what nobody was there to approve. An alarm is posted at once, as loud as the
 * bot can. From the next morning on, the others are asked each morning to review it, until one of them signs. All of this
 * is kept in the store. `policies/common.cedar` decides who may use it, and when that needs a second factor.
 */
export class EmergencyOverride {
  readonly #parts: EmergencyOverrideParts;

  constructor(parts: EmergencyOverrideParts) {
    this.#parts = parts;
  }

  /** Says why nobody else would see the alarm, if so: a direct message, or a channel of one's own, is no place for it. */
  refusalWithoutAlertChannel(cluster: string): Failure | undefined {
    if (sharedPlaces(this.#parts.config, cluster).length > 0) return undefined;
    return failure('forbidden', {
      what: `Emergency override ${NOT_ALLOWED}: nobody else would see it`,
      why: `The config names no alert channel for ${cluster}`,
      next: 'ask somebody to approve it; for the next time, an admin adds a channel under alerts: in the config',
    });
  }

  /** If the request has an override, raises the alarm and stores the review: once, however often it is called, and before the run. */
  async raiseAlarm(request: RequestRecord): Promise<void> {
    const vote = overrideVote(request);
    if (!vote) return;
    const stored = await this.#readReview(request.id);
    if (stored?.at === vote.at) return;
    const { outbox } = this.#parts;
    const lacked = await this.#describeMissingApprovals(request);
    // The alarm comes before the record that it was raised. After a crash in between, its key keeps it from being repeated.
    for (const place of announcementPlaces(this.#parts.config, request))
      await outbox.show(
        `glass/${request.id}/${vote.at}/${placeKey(place)}`,
        place,
        this.#alarmCard(request, vote, lacked, place),
      );
    const { at, person: by, reason = '' } = vote;
    await this.#write(request.id, { by, at, reason, lacked, due: this.#nextMorning(request, at), asked: 0 });
  }

  /** Asks for the reviews that are due. */
  async tick(): Promise<void> {
    const { clock, outbox, store } = this.#parts;
    for (const { key, value } of await store.keptRecords(SHELF)) {
      const review = reviewSchema.safeParse(value).data;
      if (!review || review.signed || review.due > clock.now()) continue;
      const request = await store.request(key);
      if (!request) continue;
      for (const place of announcementPlaces(this.#parts.config, request)) {
        const message = reviewKey(request, place, review.asked);
        await outbox.show(message, place, {
          ...this.#reviewCard(request, review),
          mentions: this.#accountsToMention(request, place, review.by),
        });
      }
      await this.#write(key, { ...review, asked: review.asked + 1, due: this.#nextMorning(request, clock.now()) });
    }
  }

  /** Says why this person cannot sign the review, if so. */
  async refusalToSign(request: RequestRecord, person: string): Promise<Failure | undefined> {
    const { people } = this.#parts;
    const review = await this.#readReview(request.id);
    const refusal = (kind: Failure['kind'], why: string, next = '') =>
      failure(kind, { what: `Review not signed: ${titleInSentence(request.plan)}`, why, next });
    if (!review) return refusal('not-found', 'There is nothing to review');
    if (review.signed) return refusal('conflict', `${people.nameOf(review.signed.by)} has signed it already`);
    if (people.areDifferentHumans(person, review.by)) return undefined;
    const why = `${people.nameOf(review.by)} used the emergency override, so somebody else has to review it`;
    return refusal('forbidden', why, `ask ${people.describeRoleHolders('operator', [person, review.by])}`);
  }

  /** Records that this person has reviewed the override. Throws Failed when it is not theirs to sign. */
  async sign(request: RequestRecord, person: string, note: string): Promise<void> {
    const { clock, outbox } = this.#parts;
    const refused = await this.refusalToSign(request, person);
    if (refused) throw new Failed(refused);
    const review = await this.#readReview(request.id);
    if (!review) throw new Error(`the review of request ${request.id} is gone`);
    const at = clock.now();
    const signed = { ...review, signed: { by: person, at, note } };
    await this.#write(request.id, signed, {
      at,
      id: request.id,
      kind: 'review',
      who: person,
      body: { note, of: review.by },
    });
    for (const place of announcementPlaces(this.#parts.config, request))
      for (let n = 0; n < review.asked; n += 1)
        await outbox.show(reviewKey(request, place, n), place, this.#reviewCard(request, signed));
  }

  async #readReview(id: string): Promise<Review | undefined> {
    return reviewSchema.safeParse((await this.#parts.store.keptRecord(SHELF, id))?.value).data;
  }

  async #describeMissingApprovals(request: RequestRecord): Promise<string> {
    const { people, planning } = this.#parts;
    const { person } = await people.identify(request.actor);
    const otherVotes = request.votes.filter(({ kind }) => kind !== 'break-glass');
    const { needs } = await planning.judge(request, otherVotes, person, request.place);
    const approvals = needs.filter(({ kind }) => kind === 'approvals');
    return approvals.map((need) => describePolicyNeed(need)).join('; ');
  }

  #alarmCard(request: RequestRecord, { person, reason = '' }: Vote, lacked: string, place: ChatPlace): Card {
    const name = this.#parts.people.nameOf(person);
    return {
      title: `EMERGENCY OVERRIDE by ${name}: ${titleForApprovers(request.plan)}`,
      tone: 'bad',
      lines: [
        cardText`The request runs without approval. Reason: ${reason && verbatim(reason)}`,
        cardText`If that is wrong, stop it: ${asCode(`{root}run cancel id:${request.id}`)}`,
        'Somebody else will be asked to review it in the morning.',
      ],
      details: [`The request had ${lacked || 'fewer approvals than it needs'}`],
      footer: `${request.id} · ${request.cluster}`,
      mentions: this.#accountsToMention(request, place, person),
    };
  }

  #reviewCard(request: RequestRecord, { at, by, lacked, reason, signed }: Review): Card {
    const { config, people } = this.#parts;
    const zone = config.clusters[request.cluster]?.zone ?? 'UTC';
    const time = formatDateAndTime(at, zone);
    const subject = `emergency override by ${people.nameOf(by)}, ${titleInSentence(request.plan)}`;
    let stateLine = `The request is ${describeRequestState(request)}`;
    if (request.note) stateLine += `: ${request.note.split('\n')[0]!}`;
    const lines = [cardText`Reason: ${reason && verbatim(reason)}`, untyped(stateLine)];
    const details = [`${time}, with ${lacked || 'fewer approvals than it needs'}`];
    const footer = `${request.id} · ${request.cluster}`;
    if (signed) {
      const signedLine = cardText`Reviewed by ${people.nameOf(signed.by)}${signed.note ? verbatim(`: ${signed.note}`) : ''}`;
      return { title: `Reviewed: ${subject}`, tone: 'good', lines: [...lines, signedLine], details, footer };
    }
    return {
      title: `REVIEW needed: ${subject}`,
      tone: 'warning',
      lines: [
        ...lines,
        cardText`Next: ${asCode(`{root}run show id:${request.id}`)} shows what it did, then sign the review.`,
      ],
      details,
      actions: [{ ref: buttonRef(request.id, 'review', request.fingerprint), label: 'Sign review…', style: 'primary' }],
      footer,
    };
  }

  /** Lists everybody whom the config mentions there for the worst alerts or for unanswered requests, or else the operators. */
  #accountsToMention({ cluster }: RequestRecord, place: ChatPlace, by: string): readonly string[] {
    const { config, people } = this.#parts;
    const routes = clusterAlertRoutes(config, cluster).filter((route) => placeKey(route.place) === placeKey(place));
    const configured = [
      ...routes.flatMap(({ mentions }) => mentions),
      ...(config.clusters[cluster]?.approvals.escalateTo ?? []),
    ];
    const onThisPlatform = people.withoutDeparted(
      mentionsOnPlatform([...new Set(configured)], place.platform),
      place.platform,
    );
    if (onThisPlatform.length > 0) return onThisPlatform;
    return people.mentionsForRole('operator', place.platform, [by]);
  }

  #nextMorning({ cluster }: RequestRecord, now: number): number {
    const { digest, zone } = this.#parts.config.clusters[cluster] ?? { digest: { at: '08:00' }, zone: 'UTC' };
    return nextTimeOfDay(digest.at, zone, now);
  }

  #write(key: string, value: Review, ...audit: Parameters<Store['audit']>[0]): Promise<void> {
    const plain = JSON.parse(JSON.stringify(value));
    return this.#parts.store.writeRecord(
      { shelf: SHELF, key, value: plain, run: key, at: this.#parts.clock.now() },
      audit,
    );
  }
}

const reviewKey = ({ id }: RequestRecord, place: ChatPlace, n: number): string =>
  `review/${id}/${placeKey(place)}/${n}`;
