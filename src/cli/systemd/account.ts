import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  closeSync,
  constants,
  existsSync,
  fchownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { envFileOf } from '../../config/env-file.ts';
import { fail } from '../../core/failure.ts';
import type { InstalledService } from './installed.ts';
import { isInHomeFolder, isInside, isInTemporaryFolder, SERVICE_ACCOUNT, servicePlaces } from './places.ts';
import { secretFilesNamedIn } from './secret-files.ts';
import { runSystemCommand, trySystemCommand } from './system-commands.ts';

/** The service has an account of its own. It owns the store and the keys, and may read the config but not change it. */

export interface ServiceAccount {
  readonly uid: number;
  readonly gid: number;
}

export function ensureServiceAccount(): ServiceAccount {
  if (!trySystemCommand('id', '-u', SERVICE_ACCOUNT).isOk) {
    const home = ['--no-create-home', '--home-dir', '/nonexistent', '--shell', '/usr/sbin/nologin'];
    runSystemCommand('useradd', '--system', '--user-group', ...home, SERVICE_ACCOUNT);
  }
  const idOf = (option: string) => Number(runSystemCommand('id', option, SERVICE_ACCOUNT));
  return { uid: idOf('-u'), gid: idOf('-g') };
}

/** Lists a folder with all that is in it. Links are left out, since root must not follow them. */
export function treeOf(path: string): readonly string[] {
  const stat = lstatSync(path);
  if (stat.isSymbolicLink()) return [];
  if (!stat.isDirectory()) return [path];
  return [path, ...readdirSync(path).flatMap((name) => treeOf(join(path, name)))];
}

/** Call it only before the first start: a bot that was taken over could lead root to other files while this walks. */
export function giveStateToService({ uid, gid }: ServiceAccount): void {
  for (const path of treeOf(servicePlaces().stateFolder)) lchownSync(path, uid, gid);
}

/** With the setgid bit, a file that root puts there later has the group of the service too. */
const SHARED_FOLDER = 0o2750;
const SHARED_FILE = 0o640;

/** Lets the service read all files in `/etc/bascule`, also those that were added since the last `init --service`. */
export function shareConfigFolder({ gid }: ServiceAccount): void {
  for (const path of treeOf(servicePlaces().configFolder)) {
    lchownSync(path, 0, gid);
    chmodSync(path, lstatSync(path).isDirectory() ? SHARED_FOLDER : SHARED_FILE);
  }
}

/** Lets the service read what `init` has just written as root. */
export function shareNewFiles(service: InstalledService): void {
  if (process.getuid?.() !== 0) return;
  if (service.isWrittenByInit) shareConfigFolder(ensureServiceAccount());
  else shareWithHandMadeUnit(service);
}

const GROUP_OR_OTHERS_READ = 0o044;

/** Such a unit may have another account at each start (`DynamicUser`), so it gets our group in a drop-in. */
function shareWithHandMadeUnit({ config, environmentFiles }: InstalledService): void {
  const folder = dirname(config);
  const certificates = readdirSync(folder).filter((name) => /^pve-root-ca.*\.pem$/.test(name));
  const candidates = [
    envFileOf(config),
    ...secretFilesNamedIn(config),
    ...certificates.map((name) => join(folder, name)),
  ];
  const closed = candidates.filter((path) => {
    if (!isInside(path, folder) || environmentFiles.includes(path) || !existsSync(path)) return false;
    const stat = lstatSync(path);
    return stat.isFile() && stat.uid === 0 && (stat.mode & GROUP_OR_OTHERS_READ) === 0;
  });
  if (closed.length === 0) return;
  const { gid } = ensureServiceAccount();
  const { dropIns } = servicePlaces();
  mkdirSync(dropIns, { recursive: true });
  writeFileSync(
    join(dropIns, 'bascule-init.conf'),
    `# With this group the bot can read the secrets that bascule init has written.\n[Service]\nSupplementaryGroups=${SERVICE_ACCOUNT}\n`,
  );
  for (const path of closed) {
    lchownSync(path, 0, gid);
    chmodSync(path, SHARED_FILE);
  }
}

/** Gives the service the file of the anchor, and not its folder, which may be that of all logs. Throws Failed. */
export function giveAnchorToService(anchor: string, { uid, gid }: ServiceAccount): void {
  let problem = 'a folder above it is closed to that account';
  try {
    const file = openSync(anchor, constants.O_RDONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
    try {
      fchownSync(file, uid, gid);
    } finally {
      closeSync(file);
    }
    // The unit puts the file itself there, whatever the folders above it allow.
    if (isInHomeFolder(anchor) || isInTemporaryFolder(anchor)) return;
  } catch (error) {
    // A file server may refuse root and let the account write all the same, which is tried next.
    problem = (error as Error).message;
  }
  if (spawnSync('test', ['-w', anchor], { uid, gid }).status === 0) return;
  fail('bad-input', {
    what: 'The service is not set up yet',
    why: `its account ${SERVICE_ACCOUNT} (uid ${uid}) cannot write the audit anchor ${anchor}: ${problem}`,
    next: 'let it write there, or change audit.anchor.file in the config, then type the same again',
  });
}
