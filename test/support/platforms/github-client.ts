import { type CachedLogin, type GithubClient, type GithubOptions, openGithub } from '../../../adapters/github/index.ts';
import type { Clock } from '../../../src/core/clock.ts';
import type { AdapterEvent } from '../../../src/core/log.ts';
import { type GithubPlatform, githubPlatform } from './github.ts';

export const START = Date.UTC(2026, 2, 14, 9, 26);
export const MINUTE = 60_000;

/** A clock that stands still until a test turns it; who waits is woken when the time has come. */
export interface HandClock extends Clock {
  turn(ms: number): void;
  /** How many wait now. */
  readonly waiting: number;
}

function handClock(): HandClock {
  let now = START;
  const waiting = new Set<{ at: number; wake: () => void }>();
  return {
    now: () => now,
    wait: (ms, signal) =>
      new Promise((resolve) => {
        const one = {
          at: now + ms,
          wake: () => {
            waiting.delete(one);
            resolve();
          },
        };
        waiting.add(one);
        signal?.addEventListener('abort', one.wake, { once: true });
      }),
    turn(ms) {
      now += ms;
      for (const one of [...waiting]) if (one.at <= now) one.wake();
    },
    get waiting() {
      return waiting.size;
    },
  };
}

/** A GitHub on loopback, the adapter in front of it, what it stored and what it logged. */
export interface GithubDesk {
  readonly there: GithubPlatform;
  readonly clock: HandClock;
  readonly stored: Map<string, CachedLogin>;
  readonly logged: AdapterEvent[];
  /** A new adapter over the same store, as after a restart. */
  open(more?: Partial<GithubOptions>): GithubClient;
  /** Paths asked so far, as on api.github.com. */
  paths(): readonly string[];
  close(): Promise<void>;
}

export async function githubDesk(): Promise<GithubDesk> {
  const clock = handClock();
  const there = await githubPlatform(clock.now);
  const stored = new Map<string, CachedLogin>();
  const logged: AdapterEvent[] = [];
  const opened: GithubClient[] = [];
  return {
    there,
    clock,
    stored,
    logged,
    open(more = {}) {
      const github = openGithub({
        apiUrl: there.apiUrl,
        clock,
        // Through JSON, as the store keeps it.
        remember: {
          read: async (login) => structuredClone(stored.get(login)),
          write: async (login, what) => void stored.set(login, JSON.parse(JSON.stringify(what))),
        },
        log: (event) => logged.push(event),
        ...more,
      });
      opened.push(github);
      return github;
    },
    paths: () => there.asked.map((one) => one.path.replace('/api/v3', '')),
    async close() {
      await Promise.all(opened.map((one) => one.close()));
      await there.close();
    },
  };
}
