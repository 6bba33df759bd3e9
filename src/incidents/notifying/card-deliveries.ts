import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { copyKeyOf } from '../../messages/outbox.ts';
import type { IncidentMessagesParts } from '../parts.ts';

/** A card that has waited for this long is stuck. When it arrives, monitoring needs as long to see what is over. */
const STUCK_AFTER_MS = toMs(MINUTE);

/**
 * Knows which cards cannot be delivered. Messages that follow a card are not queued behind it: after the bot's own
 * uplink was down they would all arrive at once, about a problem that is over.
 */
export class CardDeliveries {
  readonly #parts: Pick<IncidentMessagesParts, 'store' | 'clock'>;
  /** When each card was last seen stuck, by its key. */
  readonly #stuckAt = new Map<string, number>();

  constructor(parts: Pick<IncidentMessagesParts, 'store' | 'clock'>) {
    this.#parts = parts;
  }

  /** Whether the card is stuck, or has only just arrived after that. */
  async isLate(key: string): Promise<boolean> {
    const { clock, store } = this.#parts;
    const now = clock.now();
    const message = await store.message(key);
    if (message && !message.posted && now - message.at >= STUCK_AFTER_MS) {
      // Where its copy has reached another platform, what follows it goes the same way.
      if ((await store.message(copyKeyOf(key)))?.posted) return false;
      this.#stuckAt.set(key, now);
    }
    if (Math.abs(now - (this.#stuckAt.get(key) ?? 0)) < STUCK_AFTER_MS) return true;
    this.#stuckAt.delete(key);
    return false;
  }

  /** Whether some of these cards are queued, and none has arrived. */
  async areAllWaiting(keys: readonly string[]): Promise<boolean> {
    const messages = await Promise.all(keys.map((key) => this.#parts.store.message(key)));
    return messages.some(Boolean) && !messages.some((message) => message?.posted);
  }
}
