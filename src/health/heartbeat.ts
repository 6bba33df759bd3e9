import type { Clock } from '../core/clock.ts';
import { requestStatus } from '../core/http.ts';
import type { Log } from '../core/log.ts';

export interface HeartbeatParts {
  /** Of an outside monitor that raises the alarm when nothing comes. Its path may be a secret: it is never logged. */
  readonly url: string;
  readonly clock: Clock;
  readonly log: Log;
  /** Whether this process leads and is connected to its chats, and no other bot has stopped monitoring its clusters. */
  readonly leading: () => boolean;
  /** Checks of clusters since the start; undefined: none is monitored. */
  readonly looks: () => number | undefined;
}

const EVERY = 60_000;
const TIMEOUT = 10_000;

/** Calls every minute while the bot leads, monitors and can be reached in chat; otherwise it is silent, so that the outside raises the alarm. */
export class Heartbeat {
  readonly #parts: HeartbeatParts;
  readonly #stop = new AbortController();
  #looks = -1;
  #loop: Promise<void> = Promise.resolve();

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#loop = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
  }

  /** One call, if all is well; whether it arrived. */
  async ping(): Promise<boolean> {
    const { url, log, leading, looks } = this.#parts;
    const now = looks();
    const idle = now !== undefined && now === this.#looks;
    this.#looks = now ?? -1;
    if (!leading() || idle) return false;
    try {
      const status = await requestStatus(url, {
        signal: AbortSignal.any([this.#stop.signal, AbortSignal.timeout(TIMEOUT)]),
      });
      if (status < 400) return true;
      log.warn({ status }, 'the heartbeat service refused the call; check deadMan.url in the config');
    } catch (error) {
      const { code, name } = error as { code?: string; name?: string };
      if (!this.#stop.signal.aborted)
        log.warn({ error: code ?? name }, 'the heartbeat service cannot be reached; it is called again in a minute');
    }
    return false;
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await this.ping();
      await this.#parts.clock.wait(EVERY, this.#stop.signal);
    }
  }
}
