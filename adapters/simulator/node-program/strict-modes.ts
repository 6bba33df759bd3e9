import type { ContainerAccount } from './accounts.ts';
import { visibleBytes } from './answer.ts';
import type { RunningContainer } from './running-container.ts';

/** Lists why sshd would refuse this user's keys. The simulator cannot give files away, so only their modes count. */
export function strictTroubles(inside: RunningContainer, user: ContainerAccount, files: readonly string[]) {
  const troubles: { why: string; wasRead?: true }[] = [];
  for (const path of [user.home, `${user.home}/.ssh`, ...files]) {
    const name = visibleBytes(path, 300);
    const stat = inside.stat(path);
    if (!stat && path === user.home) troubles.push({ why: `its home folder ${name} is missing` });
    if (stat?.isSymbolicLink()) troubles.push({ why: `${name} is a symbolic link` });
    else if (stat && (stat.mode & 0o022) !== 0) {
      const mode = (stat.mode & 0o7777).toString(8).padStart(4, '0');
      troubles.push({ why: `${name} can be written by others (mode ${mode}), so sshd takes no key`, wasRead: true });
    }
  }
  return troubles;
}
