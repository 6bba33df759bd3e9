import { onTestFinished } from 'vitest';
import { type NodeProgramTransport, openSsh, type SshAccessOptions } from '../../../adapters/ssh/index.ts';
import type { Clock } from '../../../src/core/clock.ts';
import { newKey, type ShellServer, type ShellServerOptions, startSshServer } from './ssh-server.ts';

/** Time stands still until a test lets it pass. */
export interface TurnedClock extends Clock {
  /** Milliseconds until each sleeper wakes, soonest first. */
  pending(): number[];
  pass(ms: number): void;
}

export function turnedClock(): TurnedClock {
  let now = 1_000_000;
  const sleepers = new Set<{ at: number; wake: () => void }>();
  return {
    now: () => now,
    wait: (ms, signal) =>
      new Promise((resolve) => {
        if (signal?.aborted) return resolve();
        const wake = () => {
          sleepers.delete(sleeper);
          resolve();
        };
        const sleeper = { at: now + ms, wake };
        sleepers.add(sleeper);
        signal?.addEventListener('abort', wake, { once: true });
      }),
    pending: () => [...sleepers].map(({ at }) => at - now).sort((a, b) => a - b),
    pass(ms) {
      now += ms;
      for (const { at, wake } of [...sleepers].sort((a, b) => a.at - b.at)) if (at <= now) wake();
    },
  };
}

export const botKey = newKey();

export interface Opened {
  readonly shell: NodeProgramTransport;
  readonly clock: TurnedClock;
  readonly logged: { level: string; fields: Record<string, unknown>; text: string }[];
}

/** A shell to one node, `ovh1`, on this server. */
export function openTo(server: Pick<ShellServer, 'port' | 'hostKey'>, more: Partial<SshAccessOptions> = {}): Opened {
  const clock = turnedClock();
  const logged: Opened['logged'] = [];
  const note = (level: string) => (fields: object, text: string) => {
    logged.push({ level, fields: fields as Record<string, unknown>, text });
  };
  const shell = openSsh({
    nodes: { ovh1: { host: '127.0.0.1', port: server.port, hostKeys: [server.hostKey] } },
    user: 'bascule',
    ...('agent' in more ? {} : { key: botKey.private }),
    clock,
    log: { info: note('info'), warn: note('warn'), error: note('error') },
    ...more,
  });
  return { shell, clock, logged };
}

/** Starts an SSH server that knows the bot's key and closes when the test ends. */
export async function startNode(more: Partial<ShellServerOptions> = {}): Promise<ShellServer> {
  const server = await startSshServer({ authorized: botKey.public, ...more });
  onTestFinished(() => server.close());
  return server;
}

/** Opens a shell that closes when the test ends. */
export function connectTo(...how: Parameters<typeof openTo>): Opened {
  const opened = openTo(...how);
  onTestFinished(() => opened.shell.close());
  return opened;
}

export const run = (args = {}, id = 'r1') => ({ verb: 'user.create', mode: 'run', id, args }) as const;
export const probe = (args = {}, id = 'p1') => ({ verb: 'user.create', mode: 'probe', id, args }) as const;
