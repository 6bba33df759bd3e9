import { setTimeout as sleep } from 'node:timers/promises';
import { HOUR, MINUTE } from '../../src/core/basics/time-units.ts';
import { isTimeoutAnswer, isTimeoutError } from './error-kinds.ts';
import type { ApiResponse } from './http.ts';
import { measureHeldWorkers, type TimedLine } from './worker-count.ts';

/** Tests give the measurement a time of its own, so that its result does not depend on the machine's load. */
export type LineTimer = (node: string, line: TimedLine) => TimedLine;

/** How many workers wait at most, or why that is unknown. A read that `hung` may hold a worker itself. */
type Measurement = number | 'refused' | 'hung' | 'not-now';

const LONGEST_PAUSE = 10 * MINUTE;

/** Measures a node's workers, and does so less often the longer a hang lasts, since it costs seconds of CPU there. */
export class WorkerMeter {
  readonly #get: (path: string) => Promise<ApiResponse>;
  readonly #timer: LineTimer;
  readonly #last = new Map<string, { readonly at: number; readonly result: Measurement }>();

  constructor(get: (path: string) => Promise<ApiResponse>, timer: LineTimer = (_, line) => line) {
    this.#get = get;
    this.#timer = timer;
  }

  /** `hangAge` is the time since the node's last timeout, in seconds like `at`. With 0, there is no pause. */
  async measure(node: string, at: number, hangAge: number): Promise<Measurement> {
    const last = this.#last.get(node);
    // systemctl gives up on a systemd that does not answer, so that worker comes free, but only after many minutes.
    const pause = last?.result === 'hung' ? HOUR : Math.min(LONGEST_PAUSE, hangAge / 4);
    if (last && Math.abs(at - last.at) < pause) return 'not-now';
    let failure: Measurement = 'not-now';
    const read = async (name: string) => {
      const answer = await this.#get(`/nodes/${node}/${name}`);
      if (isTimeoutAnswer(answer)) failure = 'hung';
      else if ([403, 404, 501].includes(answer.status)) failure = 'refused';
      if (answer.status !== 200) throw new Error(`${answer.status} ${answer.reason}`);
    };
    const line = this.#timer(node, { read, sleep, now: () => performance.now() });
    const result = await measureHeldWorkers(line).catch((error: unknown) => (isTimeoutError(error) ? 'hung' : failure));
    this.#last.set(node, { at, result });
    return result;
  }

  /** The line was to blame for the last result. */
  forget(node: string): void {
    this.#last.delete(node);
  }
}
