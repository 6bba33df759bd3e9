import type { ContainerAccount } from './accounts.ts';
import { visibleBytes } from './answer.ts';
import { type RunningContainer, statTypeName } from './running-container.ts';

/**
 * Lists why sshd would refuse this user's keys. StrictModes wants the home, .ssh and the file to belong to the user or
 * root, and to be writable by nobody else. The simulator cannot give files away, so its own count as the user's.
 */
export function strictTroubles(inside: RunningContainer, user: ContainerAccount, files: readonly string[]) {
  const allowedOwners = [0, user.uid, process.getuid?.()];
  const troubles: { why: string; wasRead?: true }[] = [];
  for (const path of [user.home, `${user.home}/.ssh`, ...files]) {
    const name = visibleBytes(path, 300);
    const stat = inside.stat(path);
    if (!stat) {
      if (path === user.home) troubles.push({ why: `its home folder ${name} is missing` });
      continue;
    }
    const hasRightType = files.includes(path) ? stat.isFile() : stat.isDirectory();
    if (!hasRightType) {
      troubles.push({ why: `${name} is a ${statTypeName(stat)}` });
      continue;
    }
    if (!allowedOwners.includes(stat.uid))
      troubles.push({ why: `${name} belongs to uid ${stat.uid}, so sshd takes no key`, wasRead: true });
    if ((stat.mode & 0o022) !== 0) {
      const mode = (stat.mode & 0o7777).toString(8).padStart(4, '0');
      troubles.push({ why: `${name} can be written by others (mode ${mode}), so sshd takes no key`, wasRead: true });
    }
  }
  return troubles;
}
