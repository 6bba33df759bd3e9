import { existsSync, lstatSync, realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Config } from '../config/schema.ts';
import { isInside, servicePlaces } from './systemd/places.ts';

/**
 * The bot can write the folder of its store and keys. If it was taken over, it can put a link there at any moment, and
 * root would follow it to any file of the machine. So root works on these files as the account that owns them.
 */

interface Account {
  readonly uid: number;
  readonly gid: number;
}

const NO_GROUP = 65_534;

export async function asOwnerOfStore<T>({ store, keys }: Pick<Config, 'keys' | 'store'>, work: () => Promise<T> | T) {
  if ('file' in store) return asOwnerOf(store.file, work);
  // The package may lie in root's home, from where the bot's account could not load the driver.
  (await import('../../adapters/store/postgres.ts')).loadPg();
  return asOwnerOf(keys, work);
}

/**
 * The ids are those of the whole process, so nothing else may run meanwhile. Root's come back afterwards, for files that
 * the admin has named and for systemd.
 */
export async function asOwnerOf<T>(path: string, work: () => Promise<T> | T): Promise<T> {
  const account = process.geteuid?.() === 0 ? findAccount(resolve(path)) : undefined;
  if (!account) return work();
  // A system that has geteuid has the others too.
  const ids = process as Required<NodeJS.Process>;
  const [gid, groups] = [ids.getegid(), ids.getgroups()];
  try {
    ids.setgroups([]);
    ids.setegid(account.gid);
    ids.seteuid(account.uid);
    return await work();
  } finally {
    ids.seteuid(0);
    ids.setegid(gid);
    ids.setgroups(groups);
  }
}

/**
 * The bot of the service, started by hand under sudo, becomes the service's account for good. Any other installation may
 * need root for its own files, which the bot reads again while it runs.
 */
export function becomeServiceAccount({ store, keys }: Pick<Config, 'keys' | 'store'>): void {
  const path = resolve('file' in store ? store.file : keys);
  const account = process.geteuid?.() === 0 && isInside(path, servicePlaces().stateFolder) && findAccount(path);
  if (!account) return;
  const ids = process as Required<NodeJS.Process>;
  ids.setgroups([]);
  ids.setgid(account.gid);
  ids.setuid(account.uid);
}

/** There is none where the files are root's, or where the account cannot reach them, as with systemd's `DynamicUser`. */
function findAccount(path: string): Account | undefined {
  const owned = pathThatShowsOwner(path);
  const { uid, gid } = lstatSync(owned);
  const account = { uid, gid: gid || NO_GROUP };
  const isReachable = pathsDownTo(realpathSync(dirname(owned))).every((folder) => mayEnter(account, folder));
  return uid !== 0 && isReachable ? account : undefined;
}

/** The bot cannot replace the folder of the service. Elsewhere, a link of its own counts, and not what it leads to. */
function pathThatShowsOwner(path: string): string {
  const { stateFolder } = servicePlaces();
  if (isInside(path, stateFolder) && statSync(stateFolder, { throwIfNoEntry: false })?.uid)
    return realpathSync(stateFolder);
  let deepest = '/';
  for (const step of pathsDownTo(path)) {
    if (!statSync(deepest).isDirectory()) break;
    const stat = lstatSync(step, { throwIfNoEntry: false });
    if (stat?.isSymbolicLink() && stat.uid !== 0) return step;
    if (!existsSync(step)) break;
    deepest = step;
  }
  return realpathSync(deepest);
}

const pathsDownTo = (path: string): string[] => (dirname(path) === path ? [] : [...pathsDownTo(dirname(path)), path]);

/** A folder of its own always counts, or the bot could close one to have root do the work. */
function mayEnter(account: Account, folder: string): boolean {
  const { uid, gid, mode } = statSync(folder);
  return uid === account.uid || (mode & (gid === account.gid ? 0o010 : 0o001)) !== 0;
}
