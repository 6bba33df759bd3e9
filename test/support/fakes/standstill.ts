import type { Bot } from '../../../src/bot.ts';
import type { RequestRecord, RequestState } from '../../../src/core/plans/request.ts';

const OPEN: readonly RequestState[] = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'];

/** The first round may have begun earlier, and the second may be the one in which a finished run triggers a schedule. */
const ROUNDS = 3;

/** Called at each look of a wait for a request. Throws if no request can appear or change any more. */
export type GiveUp = () => Promise<void>;

interface StandstillParts {
  /** How many lines, clicks and forms the chat has handed to the bot. */
  delivered(): number;
  /** The newest first. */
  requests(): Promise<readonly RequestRecord[]>;
}

/**
 * Finds out that a wait for a request, its button or a refusal is hopeless. Requests come from people, open requests, schedules and selftests,
 * and all four must be at rest. Only the bot's own progress is counted and never time, so a busy machine delays the
 * verdict but cannot change it. In case of doubt there is no verdict, and the wait takes its usual time.
 */
export class Standstill {
  readonly #parts: StandstillParts;
  /** A delivery that only opens a form is never counted here, which leaves the rest of that test without a verdict. */
  #answered = 0;
  #rounds = 0;
  #isAnswerLast = false;
  #hasSelftest = false;

  constructor(parts: StandstillParts) {
    this.#parts = parts;
  }

  watch({ outbox, receiver, schedules, selftests }: Bot): void {
    this.disturb();
    receiver.command = this.#counted(receiver.command.bind(receiver));
    receiver.click = this.#counted(receiver.click.bind(receiver));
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
      void Promise.all([schedules.settled(), outbox.settled()]).then(() => {
        this.#rounds += 1;
        isInRound = false;
      });
    };
  }

  /** After a start or a turn of the clock the bot may act by itself. There is no verdict until it has answered again. */
  disturb(): void {
    this.#isAnswerLast = false;
  }

  /** Each wait needs one of its own. */
  giveUp(): GiveUp {
    let since: { readonly rest: string | undefined; readonly round: number } | undefined;
    let lookedIn: number | undefined;
    return async () => {
      const round = this.#rounds;
      // Only a further round can bring the verdict, and a look reads every request.
      if (round === lookedIn) return;
      lookedIn = round;
      const rest = await this.#rest();
      if (rest === undefined || rest !== since?.rest) since = { rest, round: this.#rounds };
      else if (round - since.round >= ROUNDS) throw new Error(`nothing is under way any more: ${rest}`);
    };
  }

  #counted<T>(answer: (input: T) => Promise<void>): (input: T) => Promise<void> {
    return (input) =>
      answer(input).finally(() => {
        this.#answered += 1;
        this.#isAnswerLast = true;
      });
  }

  /** Describes how things have come to rest, or is undefined if they have not. */
  async #rest(): Promise<string | undefined> {
    const answered = this.#answered;
    if (!this.#isAnswerLast || this.#hasSelftest) return undefined;
    const requests = await this.#parts.requests();
    if (answered !== this.#parts.delivered() || requests.some(({ state }) => OPEN.includes(state))) return undefined;
    const [newest] = requests;
    const last = newest
      ? `the newest request, ${newest.id} (${newest.command}), is ${newest.state}`
      : 'no request was made';
    return `every line and click is answered (${answered}), and ${last}`;
  }
}
