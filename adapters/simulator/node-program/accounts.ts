import { DAY } from '../../../src/core/basics/time-units.ts';
import { refuse } from './answer.ts';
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

const parseRows = (text: string): string[][] => text.split('\n').map((line) => line.split(':'));

/** `now` is in epoch seconds. */
export function usersOf(inside: RunningContainer, now: number): ContainerAccount[] {
  const rowsOf = (file: string) => parseRows(inside.mustRead(`/etc/${file}`)).filter((row) => row.length > 1);
  const shadowByName = new Map(rowsOf('shadow').map((row) => [row[0], row]));
  const groups = rowsOf('group').map(([name = '', , , members = '']) => ({ name, members: members.split(',') }));
  return rowsOf('passwd').map(([name = '', , uid, , gecos = '', home = '', shell = '']) => {
    const [, password = '', , , , , , expiryDay = ''] = shadowByName.get(name) ?? [];
    const ownGroups = groups.filter(({ members }) => members.includes(name));
    return {
      name,
      uid: Number(uid),
      gecos,
      home,
      shell,
      locked: /^[!*]/.test(password),
      expired: expiryDay !== '' && Number(expiryDay) * DAY < now,
      groups: ownGroups.map((group) => group.name).sort(),
    };
  });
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

/** Simulates `useradd --create-home --password '*'`. */
export function addAccount(inside: RunningContainer, account: NewAccount, now: number): void {
  const { name, gecos, shell, home, uid, above = 999 } = account;
  const passwd = inside.mustRead('/etc/passwd');
  const shadow = inside.mustRead('/etc/shadow');
  const group = inside.mustRead('/etc/group');
  if (parseRows(group).some((row) => row[0] === name)) refuse('refused', `useradd: group ${name} exists`);
  const takenIds = [...parseRows(passwd), ...parseRows(group)].map((row) => Number(row[2]));
  const id = uid ?? Math.max(above, ...takenIds.filter((takenId) => takenId >= 1000 && takenId < 60_000)) + 1;
  inside.write('/etc/passwd', `${passwd}${name}:x:${id}:${id}:${gecos}:${home}:${shell}\n`);
  inside.write('/etc/shadow', `${shadow}${name}:*:${Math.floor(now / DAY)}:0::7:::\n`, 0o640);
  inside.write('/etc/group', `${group}${name}:x:${id}:\n`);
  if (home !== NO_HOME && !inside.stat(home)) {
    inside.write(HOME_OWNERS, `${inside.read(HOME_OWNERS) ?? ''}${home} ${id}\n`);
    inside.makeFolder(home, 0o700);
    inside.write(`${home}/.bashrc`, '# ~/.bashrc\n');
  }
}

/** Simulates `usermod --comment` and `usermod --shell`. */
export function changeAccount(
  inside: RunningContainer,
  name: string,
  { gecos, shell }: Partial<Pick<ContainerAccount, 'gecos' | 'shell'>>,
): void {
  const rows = parseRows(inside.mustRead('/etc/passwd'));
  for (const row of rows.filter(([user]) => user === name)) {
    if (gecos !== undefined) row[4] = gecos;
    if (shell !== undefined) row[6] = shell;
  }
  inside.write('/etc/passwd', rows.map((row) => row.join(':')).join('\n'));
}

/** Simulates `userdel`, or `userdel --remove` if the home is to go too. */
export function removeAccount(inside: RunningContainer, { name, home }: ContainerAccount, removesHome: boolean): void {
  inside.write('/etc/passwd', withoutRow(inside.mustRead('/etc/passwd'), name));
  inside.write('/etc/shadow', withoutRow(inside.mustRead('/etc/shadow'), name), 0o640);
  inside.write('/etc/group', withoutRow(inside.mustRead('/etc/group'), name));
  if (removesHome) inside.remove(home);
}
