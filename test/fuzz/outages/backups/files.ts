import { hash } from 'node:crypto';
import {
  chmodSync,
  linkSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { assignOwner } from '../../../../adapters/simulator/disks/owners.ts';
import { hostPath, joinRelative, listFolderNames, lstatOf } from '../../../../adapters/simulator/disks/tree.ts';
import { simulatedOwnerOf } from '../../../../adapters/simulator/node-program/file-versions.ts';
import type { SeededRandom } from '../../requests/seeded-random.ts';

/** The files that a guest writes, and how two states of them are compared. Paths have no leading slash. */

export interface FileFacts {
  /** It is `folder`, the target of a symbolic link, or the size and hash of the bytes. */
  readonly content: string;
  readonly owner: string;
  readonly mode: string;
}

export type Files = ReadonlyMap<string, FileFacts>;

/** Proxmox packs a folder directly below the root in another way than a deeper one. */
export const FOLDERS = ['books', 'books/2026', 'opt/till', 'opt/till/spool'] as const;

const NAMES = ['.env', 'a.db', 'März 26.ods', `${'long-'.repeat(22)}name`, 'm.key', 'z.img'];
/** These lie around the block size of tar, and around the two blocks of zeros that end an archive. */
const SIZES = [0, 1, 511, 512, 1024, 1536, 10_240];

/** Writes the folders anew, so that no two backups have the same contents, owners and modes. */
export function writeDayOfWork(root: string, now: number, random: SeededRandom): void {
  const giveAway = (path: string) =>
    assignOwner(path, { uid: random.pick([0, 106, 1000, 65_534]), gid: random.pick([0, 8, 1001]) });
  const written: string[] = [];
  for (const folder of FOLDERS.map((relative) => join(root, relative))) {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, random.pick([0o755, 0o750, 0o2775, 0o1777]));
    giveAway(folder);
    for (const name of NAMES.filter((one) => one === 'm.key' || random.chance(0.4))) {
      const path = join(folder, name);
      writeFileSync(path, Buffer.alloc(random.pick(SIZES), random.chance(0.4) ? 0 : `${now} ${name}`));
      chmodSync(path, random.pick([0o600, 0o640, 0o664, 0o444, 0o2750]));
      utimesSync(path, now, now);
      giveAway(path);
      written.push(path);
    }
    if (random.chance(0.2)) linkSync(random.pick(written), join(folder, random.pick(['b.link', 'zz.link'])));
    if (random.chance(0.3)) symlinkSync(random.pick(['m.key', 'nowhere']), join(folder, 'current'));
    if (random.chance(0.2)) mkdirSync(join(folder, 'vacant'));
  }
}

export function readFiles(root: string, folder = '', files = new Map<string, FileFacts>()): Files {
  for (const name of listFolderNames(root, folder)) {
    const path = joinRelative(folder, name);
    const stat = lstatOf(root, path)!;
    const { uid, gid } = simulatedOwnerOf(root, path);
    let content = 'folder';
    if (stat.isSymbolicLink()) content = `link to ${readlinkSync(hostPath(root, path))}`;
    if (stat.isFile()) content = `${stat.size} bytes ${hash('sha1', readFileSync(hostPath(root, path))).slice(0, 8)}`;
    const mode = (stat.mode & 0o7777).toString(8);
    files.set(Buffer.from(path, 'latin1').toString(), { content, owner: `${uid}:${gid}`, mode });
    if (stat.isDirectory()) readFiles(root, path, files);
  }
  return files;
}

export const isWithin = (path: string, top: string): boolean => `${path}/`.startsWith(`${top}/`);

export function differences(expected: Files, found: Files): string[] {
  const describe = (facts?: FileFacts) => (facts ? `${facts.content}, ${facts.owner}, ${facts.mode}` : 'absent');
  return [...new Set([...expected.keys(), ...found.keys()])]
    .map((path) => [path, describe(found.get(path)), describe(expected.get(path))])
    .filter(([, is, shouldBe]) => is !== shouldBe)
    .map(([path, is, shouldBe]) => `/${path} is (${is}) instead of (${shouldBe})`);
}

export interface Restore {
  readonly path: string;
  readonly overwrites: boolean;
  readonly source: Files;
  readonly before: Files;
  readonly after: Files;
}

/** Returns the whole disk as it must be after a restore, with the extra copy that the manual promises. */
export function filesAfter({ path, overwrites, source, before, after }: Restore): Files {
  const expected = new Map(before);
  const put = (files: Files, at: string) => {
    for (const [name, facts] of files) if (isWithin(name, path)) expected.set(at + name.slice(path.length), facts);
  };
  const putAside = (files: Files, suffix: string) => {
    const prefix = `${path}.${suffix}-`;
    const at = [...after.keys()].find((name) => name.startsWith(prefix) && !before.has(name)) ?? `${prefix}TIME`;
    put(files, at);
    // The top of an extra copy is closed to all but root.
    const [top, made] = [expected.get(at), after.get(at)];
    if (top && made) expected.set(at, { ...made, content: top.content });
  };
  if (!overwrites) {
    putAside(source, 'restored');
    return expected;
  }
  for (const name of before.keys()) if (isWithin(name, path)) expected.delete(name);
  put(source, path);
  putAside(before, 'before-restore');
  return expected;
}
