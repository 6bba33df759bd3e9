import type { BasicParts } from '../config/basic-parts.ts';
import { hasElapsed } from '../core/clock.ts';

/** Repeats a check beside the bot's tick, one round at a time, since a cluster may be slow to answer. */
export abstract class Rounds<Parts extends Pick<BasicParts, 'clock' | 'onBroken'>> {
  protected readonly parts: Parts;
  protected readonly everyMs: number = 0;
  #round: Promise<void> | undefined;
  #begunAt = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts) {
    this.parts = parts;
  }

  protected abstract checkAll(): Promise<void>;

  tick(): void {
    const { clock, onBroken } = this.parts;
    if (this.#round || !hasElapsed(this.everyMs, this.#begunAt, clock.now())) return;
    this.#begunAt = clock.now();
    this.#round = this.checkAll()
      .catch(onBroken)
      .finally(() => {
        this.#round = undefined;
      });
  }

  async settled(): Promise<void> {
    await this.#round;
  }
}
