import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { describeConnectionError } from '../core/network/explain.ts';
import { requestStatus } from '../core/network/http.ts';

export interface HeartbeatParts extends Pick<BasicParts, 'clock' | 'log'> {
  /** The outside monitor at this URL raises the alarm when no call comes. Its path may be a secret, so it is never logged. */
  readonly url: string;
  /** Whether this process leads, is connected to its chats and can post alerts, and no other bot has stopped monitoring its clusters. */
  readonly leading: () => boolean;
  /** Counts the checks of clusters since the start. It returns undefined if no cluster is monitored. */
  readonly checkCount: () => number | undefined;
}

const INTERVAL_MS = toMs(MINUTE);
const TIMEOUT_MS = toMs(10);

/**
 * Calls the heartbeat monitor at `deadMan.url` every minute while the bot leads, monitors and can deliver alerts
 * (see chat-health.ts). Otherwise it stays silent, so that the monitor raises the alarm.
 */
export class Heartbeat {
  readonly #parts: HeartbeatParts;
  readonly #stop = new AbortController();
  #checksAtLastPing = -1;
  #loop: Promise<void> = Promise.resolve();

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
  }

  /** After a crash the first call waits a minute, so that a bot which crashes soon after each start makes none. */
  start({ isAfterCrash }: { readonly isAfterCrash: boolean }): void {
    this.#loop = this.#run(isAfterCrash);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
  }

  /** Makes one call if the bot is healthy, and says whether it arrived. */
  async ping(): Promise<boolean> {
    const { url, log, leading, checkCount } = this.#parts;
    const checks = checkCount();
    const isMonitoringStalled = checks !== undefined && checks === this.#checksAtLastPing;
    this.#checksAtLastPing = checks ?? -1;
    if (!leading() || isMonitoringStalled) return false;
    try {
      const status = await requestStatus(url, {
        signal: AbortSignal.any([this.#stop.signal, AbortSignal.timeout(TIMEOUT_MS)]),
      });
      if (status < 400) return true;
      log.warn({ status }, 'the heartbeat service refused the call; check deadMan.url in the config');
    } catch (error) {
      const { code, name } = error as { code?: string; name?: string };
      if (!this.#stop.signal.aborted)
        log.warn(
          { error: describeConnectionError(error) ?? code ?? name },
          'the heartbeat service cannot be reached; it is called again in a minute',
        );
    }
    return false;
  }

  async #run(waitsFirst: boolean): Promise<void> {
    if (waitsFirst) await this.#parts.clock.wait(INTERVAL_MS, this.#stop.signal);
    while (!this.#stop.signal.aborted) {
      await this.ping();
      await this.#parts.clock.wait(INTERVAL_MS, this.#stop.signal);
    }
  }
}
