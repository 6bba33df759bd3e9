import { randomUUID } from 'node:crypto';
import { open, readFile, rename, rm } from 'node:fs/promises';
import type { Store } from '../../src/core/store/store.ts';
import type { StoreLocation } from './location.ts';
import { openPostgres } from './postgres.ts';
import { readSetting, saveSetting } from './settings.ts';
import { openSqliteReadOnly } from './sqlite.ts';

/**
 * Through this a terminal asks a running bot for a selftest. It reads the bot's settings and writes one short text, the
 * request. Only the bot may write an embedded store, so there the request is a file beside it.
 */
export interface SelftestChannel extends Pick<Store, 'setting'> {
  readonly readRequest: () => Promise<string | undefined>;
  /** An empty text cancels the request. */
  writeRequest(text: string): Promise<void>;
  close(): Promise<void>;
}

type Settings = Pick<Store, 'setting' | 'saveSetting'>;

/** `bascule readmit` reaches the bot in the same way. */
type Topic = 'selftest' | 'readmit';

/** Uses a store that this process has open, and leaves it open. */
export function selftestChannelOver(
  location: StoreLocation,
  store: Settings,
  topic: Topic = 'selftest',
): SelftestChannel {
  const shared = { setting: (name: string) => store.setting(name), close: async () => undefined };
  if ('url' in location || location.file === ':memory:')
    return {
      ...shared,
      readRequest: () => store.setting(`${topic}/wish`),
      writeRequest: (text) => store.saveSetting(`${topic}/wish`, text),
    };
  const file = `${location.file}.${topic}`;
  return {
    ...shared,
    // An unreadable file counts as no request, and is no reason for the bot to end.
    readRequest: () => readFile(file, 'utf8').catch(() => undefined),
    writeRequest(text) {
      if (text === '') return rm(file, { force: true });
      return replaceFile(file, text);
    },
  };
}

/** Opens the store of a running bot. Nothing is locked or migrated. */
export function openSelftestChannel(location: StoreLocation, topic?: Topic): SelftestChannel {
  const db = 'url' in location ? openPostgres(location.url).db : openSqliteReadOnly(location.file);
  const settings: Settings = {
    setting: (name) => readSetting(db, name),
    saveSetting: (name, value) => saveSetting(db, name, value),
  };
  return { ...selftestChannelOver(location, settings, topic), close: () => db.destroy() };
}

/**
 * Root may be the writer, in a folder that the bot's account owns. So the file is never written through a link, and is
 * made readable whatever the umask.
 */
async function replaceFile(file: string, text: string): Promise<void> {
  const temporaryFile = `${file}.${randomUUID()}`;
  const handle = await open(temporaryFile, 'wx');
  try {
    await handle.chmod(0o644);
    await handle.writeFile(text);
  } finally {
    await handle.close();
  }
  await rename(temporaryFile, file);
}
