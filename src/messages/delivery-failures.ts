import type { ChatPlace } from '../core/chat/chat.ts';
import { type Failure, isLastingRefusal, plainFailure } from '../core/failure.ts';
import { placeKey } from './places.ts';

interface FailingMessage {
  readonly place: ChatPlace;
  readonly since: number;
  /** Why the last try failed. */
  readonly why: string;
  /** It outlasts later tries that fail earlier, as on looking the message up. */
  readonly refusal: Failure | undefined;
  /** A failing edit or reply says little about the channel. */
  readonly isNewPost: boolean;
  /** The channel has taken another message since, so the fault may lie in this one. */
  isOvertaken: boolean;
}

/** Remembers which messages cannot be delivered, and concludes from that which channels take none. */
export class DeliveryFailures {
  readonly #byKey = new Map<string, FailingMessage>();
  /** Why a message was given up, by its channel. The entry stays until a message arrives there. */
  readonly #givenUp = new Map<string, string>();

  note(
    key: string,
    { place, since, isNewPost }: Pick<FailingMessage, 'place' | 'since' | 'isNewPost'>,
    failure?: Failure,
  ) {
    const earlier = this.#byKey.get(key);
    const refusal = failure && isLastingRefusal(failure) ? failure : earlier?.refusal;
    const why = failure ? plainFailure(failure).why : 'an error in Bascule, see its log';
    this.#byKey.set(key, { place, since, isNewPost, why, refusal, isOvertaken: earlier?.isOvertaken ?? false });
  }

  noteGivenUp(place: ChatPlace, why: string): void {
    this.#givenUp.set(placeKey(place), `given up for ${place.platform} ${place.channel}: ${why}`);
  }

  hasGivenUpAt(place: ChatPlace): boolean {
    return this.#givenUp.has(placeKey(place));
  }

  describeGivenUp(): readonly string[] {
    return [...this.#givenUp.values()];
  }

  notePostAt(place: ChatPlace): void {
    this.#givenUp.delete(placeKey(place));
    for (const message of this.#at(place)) message.isOvertaken = true;
  }

  forget(key: string): void {
    this.#byKey.delete(key);
  }

  of(key: string): Readonly<FailingMessage> | undefined {
    return this.#byKey.get(key);
  }

  /** Lists the posts that fail in a channel which has taken none since. */
  blockedAt(place: ChatPlace): readonly Readonly<FailingMessage>[] {
    return this.#at(place).filter(({ isNewPost, isOvertaken }) => isNewPost && !isOvertaken);
  }

  refusalAt(place: ChatPlace): Failure | undefined {
    return this.blockedAt(place).find(({ refusal }) => refusal)?.refusal;
  }

  #at(place: ChatPlace): FailingMessage[] {
    return [...this.#byKey.values()].filter((message) => placeKey(message.place) === placeKey(place));
  }
}
