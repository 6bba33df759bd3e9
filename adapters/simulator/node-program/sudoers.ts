import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { SudoersVerdict } from '../../../src/core/node-program/guest-logins.ts';
import type { RunningContainer } from './running-container.ts';

const FOLDER = '/etc/sudoers.d';

export const sudoFile = (user: string): string => `${FOLDER}/bascule-${user}`;

/** A simulated sudoers has only rules for one account or group on all hosts, and includes only its usual folder. */
export function sudoersVerdict(inside: RunningContainer, name: string, groups: readonly string[]): SudoersVerdict {
  const names = [name, ...groups.map((group) => `%${group}`)];
  const included = inside.stat(FOLDER) ? readdirSync(join(inside.root, FOLDER)).sort() : [];
  const files = ['/etc/sudoers', ...included.filter((file) => !/\.|~$/.test(file)).map((file) => `${FOLDER}/${file}`)];
  for (const file of files.filter((path) => path !== sudoFile(name))) {
    const rules = [...(inside.read(file) ?? '').matchAll(/^(\S+)\s+ALL\s*=.*/gm)];
    const rule = rules.find(([, who = '']) => names.includes(who));
    if (rule) return { allows: rule[0].endsWith('ALL') ? 'all' : 'some', file };
  }
  return { allows: 'none' };
}
