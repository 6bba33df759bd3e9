import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { ButtonPress } from '../../core/chat/chat.ts';
import { type Clock, hasElapsed } from '../../core/clock.ts';

const STAYS_VALID_MS = toMs(15 * MINUTE);

type Press = Pick<ButtonPress, 'actor' | 'ref'>;

/**
 * An alert changes its buttons while somebody fills in the form of one, as when HA has fenced the node. What they have
 * typed still counts, since its command is judged and planned afresh.
 */
export class OpenForms {
  readonly #clock: Clock;
  readonly #openedAt = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The button must still be on its message. */
  noteOpened(press: Press): void {
    const now = this.#clock.now();
    for (const [key, at] of this.#openedAt) if (hasElapsed(STAYS_VALID_MS, at, now)) this.#openedAt.delete(key);
    this.#openedAt.set(keyOf(press), now);
  }

  /** Says whether this person has that form open, and closes it. */
  take(press: Press): boolean {
    const at = this.#openedAt.get(keyOf(press));
    this.#openedAt.delete(keyOf(press));
    return at !== undefined && !hasElapsed(STAYS_VALID_MS, at, this.#clock.now());
  }
}

const keyOf = ({ actor, ref }: Press): string => `${actor.platform} ${actor.id} ${ref}`;
