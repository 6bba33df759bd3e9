import { DAY } from '../../../src/core/time-units.ts';
import type { RunningContainer } from './running-container.ts';

/** An account in a container's passwd, shadow and group, as useradd and userdel leave it. Its strings are bytes. */
export interface ContainerAccount {
  readonly name: string;
  readonly uid: number;
  readonly gecos: string;
  readonly home: string;
  readonly shell: string;
  readonly locked: boolean;
  readonly expired: boolean;
  readonly groups: readonly string[];
}

const FIELD_COUNT = { passwd: 7, shadow: 9, group: 4 };
const ACCOUNT_NAME = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}\$?$/;

const parseRows = (text: string): string[][] => text.split('\n').map((line) => line.split(':'));

/** `now` is in epoch seconds. */
export function usersOf(inside: RunningContainer, what: string, now: number): ContainerAccount[] {
  const files = ['/etc/passwd', '/etc/shadow', '/etc/group'].map((path) => inside.mustRead(path, what));
  // The real program reads the three files at once, and tells their rows apart by the number of fields.
  const allRows = parseRows(files.join('\n'));
  const rowsOf = (file: keyof typeof FIELD_COUNT) => allRows.filter((row) => row.length === FIELD_COUNT[file]);
  const shadowByName = new Map(rowsOf('shadow').map((row) => [row[0], row]));
  const groups = rowsOf('group').map(([name = '', , , members = '']) => ({ name, members: members.split(',') }));

  const accounts: ContainerAccount[] = [];
  for (const [name = '', , uid = '', , gecos = '', home = '', shell = ''] of rowsOf('passwd')) {
    if (!ACCOUNT_NAME.test(name)) continue;
    const [, password = '', , , , , , expiryDay = ''] = shadowByName.get(name) ?? [];
    const ownGroups = groups.filter(({ members }) => members.includes(name));
    accounts.push({
      name,
      uid: /^[0-9]{1,10}$/.test(uid) ? Number(uid) : -1,
      gecos,
      home: /^\/[^\0]{0,1000}$/.test(home) ? home : '/',
      shell,
      locked: /^[!*]/.test(password),
      expired: /^[0-9]{1,9}$/.test(expiryDay) && Number(expiryDay) * DAY < now,
      groups: ownGroups.map((group) => group.name).sort(),
    });
  }
  return accounts;
}

const withoutRow = (text: string, name: string): string =>
  text.replace(/[^\n]*\n/g, (line) => (line.startsWith(`${name}:`) ? '' : line));

export interface NewAccount extends Pick<ContainerAccount, 'name' | 'gecos' | 'shell' | 'home'> {
  readonly uid?: number | undefined;
  /** Without `uid`, it gets one above this and above all that are in use. */
  readonly above?: number;
}

export const NO_HOME = '/nonexistent';

/** The simulator cannot give files away, so this file in the guest says who owns each home that useradd has made. */
export const HOME_OWNERS = '/var/lib/home-owners';

/** Simulates `useradd --create-home --password '*'`. `what` says what did not happen if it refuses. */
export function addAccount(
  inside: RunningContainer,
  { name, gecos, shell, home, uid, above = 999 }: NewAccount,
  what: string,
  now: number,
): void {
  const passwd = inside.mustRead('/etc/passwd', what);
  const shadow = inside.mustRead('/etc/shadow', what);
  const group = inside.mustRead('/etc/group', what);
  if (parseRows(group).some((row) => row[0] === name))
    inside.failAsProgram(
      what,
      'useradd',
      `useradd: group ${name} exists - if you want to add this user to that group, use -g.`,
      9,
    );
  const takenIds = [...parseRows(passwd), ...parseRows(group)].map((row) => Number(row[2]));
  const id = uid ?? Math.max(above, ...takenIds.filter((takenId) => takenId >= 1000 && takenId < 60_000)) + 1;
  inside.write('/etc/passwd', `${passwd}${name}:x:${id}:${id}:${gecos}:${home}:${shell}\n`);
  inside.write('/etc/shadow', `${shadow}${name}:*:${Math.floor(now / DAY)}:0:99999:7:::\n`, 0o640);
  inside.write('/etc/group', `${group}${name}:x:${id}:\n`);
  if (home !== NO_HOME && !inside.stat(home)) {
    inside.write(HOME_OWNERS, `${inside.read(HOME_OWNERS) ?? ''}${home} ${id}\n`);
    inside.makeFolder(home, 0o700);
    inside.write(`${home}/.bashrc`, '# ~/.bashrc\n');
  }
}

/** Simulates `userdel`, or `userdel --remove` if the home is to go too. */
export function removeAccount(inside: RunningContainer, { name, home }: ContainerAccount, removesHome: boolean): void {
  const what = `${name} was not removed`;
  inside.write('/etc/passwd', withoutRow(inside.mustRead('/etc/passwd', what), name));
  inside.write('/etc/shadow', withoutRow(inside.mustRead('/etc/shadow', what), name), 0o640);
  const group = withoutRow(inside.mustRead('/etc/group', what), name).replace(/[^\n]*\n/g, (line) => {
    const row = line.trimEnd().split(':');
    if (!row[3]?.split(',').includes(name)) return line;
    row[3] = row[3]
      .split(',')
      .filter((member) => member !== name)
      .join(',');
    return `${row.join(':')}\n`;
  });
  inside.write('/etc/group', group);
  if (removesHome) inside.remove(home);
}
