import type { Bot } from '../../../src/bot.ts';
import type { RequestRecord, RequestState } from '../../../src/core/plans/request.ts';

/** A request that waits for people does not move by itself. */
const MOVING: readonly RequestState[] = ['approved', 'running', 'undoing', 'in-doubt'];

/** They take little more than a second. One round may hand work to the next. */
export const QUIET_ROUNDS = 12;

/** Called at each look of a wait. Throws if no card can appear or change any more. */
export type GiveUp = () => Promise<void>;

interface StandstillParts {
  /** Grows with everything that happens on a wire or in the log. */
  events(): number;
  /** The newest first. */
  requests(): Promise<readonly RequestRecord[]>;
}

/**
 * Finds out that a wait is hopeless. Cards come from answers, runs, polls, schedules and selftests, and all of them must
 * be at rest, with nothing left in the outbox. The bot's own rounds are counted instead of time, so a busy machine
 * delays the verdict. A test that waits for the clock has to turn it.
 */
export class Standstill {
  readonly #parts: StandstillParts;
  #underWay = 0;
  #disturbances = 0;
  #rounds = 0;
  #hasSelftest = false;

  constructor(parts: StandstillParts) {
    this.#parts = parts;
  }

  watch({ incidents, offerChecks, outbox, poller, receiver, runner, schedules, selftests }: Bot): void {
    this.disturb();
    this.#follow(receiver, 'command', 'click', 'prompt', 'form', 'check');
    this.#follow(poller, 'poll', 'hear');
    const pressed = selftests.pressed.bind(selftests);
    selftests.pressed = (...given) => {
      this.#hasSelftest = true;
      return pressed(...given);
    };
    const tick = schedules.tick.bind(schedules);
    let isInRound = false;
    schedules.tick = () => {
      tick();
      if (isInRound) return;
      isInRound = true;
      const workers = [schedules, runner, incidents, offerChecks, outbox];
      void Promise.allSettled(workers.map((worker) => worker.settled())).then((ends) => {
        // The checks of offers give up waiting after a second, and say so.
        if (ends.some((end) => 'value' in end && end.value === false)) this.disturb();
        this.#rounds += 1;
        isInRound = false;
      });
    };
  }

  /** The quiet rounds are counted anew, as after a turn of the clock. */
  disturb(): void {
    this.#disturbances += 1;
  }

  /** Each wait needs one of its own. */
  giveUp(): GiveUp {
    let quiet = { events: -1, since: 0 };
    return async () => {
      const events = this.#disturbances + this.#parts.events();
      if (events !== quiet.events || this.#underWay > 0 || this.#hasSelftest) quiet = { events, since: this.#rounds };
      if (this.#rounds - quiet.since < QUIET_ROUNDS) return;
      const requests = await this.#parts.requests();
      if (requests.some(({ state }) => MOVING.includes(state))) return this.disturb();
      const [newest] = requests;
      const last = newest
        ? `the newest request, ${newest.id} (${newest.command}), is ${newest.state}`
        : 'no request was made';
      throw new Error(`nothing more happens unless the clock is turned, and ${last}`);
    };
  }

  #follow<Name extends string>(part: Record<Name, (...given: never[]) => Promise<unknown>>, ...names: Name[]): void {
    for (const name of names) {
      const work = part[name].bind(part);
      part[name] = async (...given) => {
        this.#underWay += 1;
        try {
          return await work(...given);
        } finally {
          this.#underWay -= 1;
          this.disturb();
        }
      };
    }
  }
}
