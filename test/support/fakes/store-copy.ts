import { rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import pg from 'pg';
import { dumpStore, loadStore } from '../../../adapters/store/backup.ts';
import type { World } from './bot-world.ts';

/** With `isRunning`, the bot is stopped in the middle of its runs. */
type StartFromCopy = (between?: () => void, options?: { readonly isRunning?: boolean }) => Promise<void>;

/** Copies the store, and resolves a function that starts the bot from that copy. */
export async function copyStoreOf(world: World): Promise<StartFromCopy> {
  await world.bot.outbox.settled();
  const { store } = world.config;
  const lines: string[] = [];
  await dumpStore(store, async (line) => void lines.push(line));
  world.tasks.passes(10_000);
  world.clock.passes(10_000);
  return async (between, { isRunning } = {}) => {
    await (isRunning ? world.bot.outbox.settled() : world.settled());
    await world.restart(async () => {
      if ('url' in store) await emptyDatabase(store.url);
      else for (const end of ['', '-wal', '-shm']) rmSync(`${store.file}${end}`, { force: true });
      await loadStore(store, Readable.from(lines));
      between?.();
    });
  };
}

async function emptyDatabase(connectionString: string): Promise<void> {
  const client = new pg.Client({ connectionString });
  await client.connect();
  await client.query('drop schema public cascade; create schema public').finally(() => client.end());
}
