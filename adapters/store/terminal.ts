import { randomUUID } from 'node:crypto';
import { open, readFile, rename, rm } from 'node:fs/promises';
import type { Store } from '../../src/core/store.ts';
import { openPostgres } from './postgres.ts';
import { saveSetting, setting } from './settings.ts';
import { readSqlite } from './sqlite.ts';

/**
 * How a terminal asks a running bot for a selftest. It reads the bot's settings and writes one short text, its wish. Only
 * the bot may write an embedded store, so there the wish is a file beside it.
 */
export interface TerminalLine extends Pick<Store, 'setting'> {
  readonly wished: () => Promise<string | undefined>;
  /** An empty text takes it back. */
  wish(text: string): Promise<void>;
  close(): Promise<void>;
}

type Where = { readonly file: string } | { readonly url: string };
type Settings = Pick<Store, 'setting' | 'saveSetting'>;

const WISH = 'selftest/wish';

/** Over a store that this process has open, and that stays open. */
export function lineOver(where: Where, store: Settings): TerminalLine {
  const reading = { setting: (name: string) => store.setting(name), close: async () => undefined };
  if ('url' in where || where.file === ':memory:')
    return { ...reading, wished: () => store.setting(WISH), wish: (text) => store.saveSetting(WISH, text) };
  const file = `${where.file}.selftest`;
  return {
    ...reading,
    // A file that cannot be read is no wish, and no reason for the bot to end.
    wished: () => readFile(file, 'utf8').catch(() => undefined),
    wish: (text) => (text === '' ? rm(file, { force: true }) : replace(file, text)),
  };
}

/** Beside a bot that runs: nothing is locked or migrated. */
export function openLine(where: Where): TerminalLine {
  const db = 'url' in where ? openPostgres(where.url).db : readSqlite(where.file);
  const settings: Settings = {
    setting: (name) => setting(db, name),
    saveSetting: (name, value) => saveSetting(db, name, value),
  };
  return { ...lineOver(where, settings), close: () => db.destroy() };
}

/** Root may write here, and the bot's account owns the folder: so never through a link, and readable whatever the umask. */
async function replace(file: string, text: string): Promise<void> {
  const fresh = `${file}.${randomUUID()}`;
  const handle = await open(fresh, 'wx');
  try {
    await handle.chmod(0o644);
    await handle.writeFile(text);
  } finally {
    await handle.close();
  }
  await rename(fresh, file);
}
