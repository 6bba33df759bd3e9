import {
  addAccount,
  type ContainerAccount,
  changeAccount,
  HOME_OWNERS,
  type NewAccount,
  NO_HOME,
  removeAccount,
  usersOf,
} from './accounts.ts';
import { refuse } from './answer.ts';
import type { RunningContainer } from './running-container.ts';

/** A placeholder keeps the uid of a removed account, and a later account of that name gets uid and home back. */

export const isPlaceholder = ({ name }: ContainerAccount): boolean => /^bascule-former-\d+$/.test(name);

/** The comment of a placeholder whose home no account gets again. */
const RETIRED = 'retired';

/** Returns the uid of each home by its path. */
function readHomes(inside: RunningContainer): ReadonlyMap<string, number> {
  const rows = [...(inside.read(HOME_OWNERS) ?? '').matchAll(/^(\S+) (\d+)$/gm)];
  const homes = rows.map(([, path = '', uid]) => [path, Number(uid)] as const);
  return new Map(homes.filter(([path]) => inside.stat(path) && !path.includes('/bascule-former-')));
}

export function strayHomes(inside: RunningContainer, users: readonly ContainerAccount[]) {
  return [...readHomes(inside)].flatMap(([path, uid]) => {
    const owner = users.find((user) => user.uid === uid);
    if (owner && (isPlaceholder(owner) || owner.home === path)) return [];
    return { path, uid, owner: owner?.name ?? null };
  });
}

export function chooseHome(inside: RunningContainer, name: string, users: readonly ContainerAccount[]) {
  const homes = readHomes(inside);
  const holders = users.filter((user) => !isPlaceholder(user) || user.gecos === RETIRED);
  const claims = [...homes.values(), ...holders.map(({ uid }) => uid)];
  const usual = `/home/${name}`;
  let path = usual;
  for (let number = 2; inside.stat(path); number += 1) {
    const uid = homes.get(path);
    if (claims.filter((claim) => claim === uid).length === 1) return { path, uid, taken: null };
    path = `${usual}.${number}`;
  }
  return { path, uid: undefined, taken: path === usual ? null : usual };
}

/** Keeps the homes that accounts of this name have left from every later one. */
export function retireHomes(inside: RunningContainer, name: string, now: number): void {
  inside.run(() => {
    for (;;) {
      const users = usersOf(inside, now);
      const { uid } = chooseHome(inside, name, users);
      if (uid === undefined) return;
      if (!users.some((user) => user.uid === uid)) reserveUid(inside, { uid }, now);
      changeAccount(inside, `bascule-former-${uid}`, { gecos: RETIRED });
    }
  });
}

export function setKeysAside(inside: RunningContainer, home: string): void {
  for (const file of [`${home}/.ssh/authorized_keys`, `${home}/.ssh/authorized_keys2`]) {
    const text = inside.read(file);
    if (!text) continue;
    let aside = `${file}.former`;
    for (let number = 2; inside.stat(aside); number += 1) aside = `${file}.former.${number}`;
    inside.write(aside, text, 0o600);
    inside.remove(file);
  }
}

export function addAccountWithHome(
  inside: RunningContainer,
  account: Omit<NewAccount, 'home'>,
  users: readonly ContainerAccount[],
  now: number,
): void {
  const { path: home, uid } = chooseHome(inside, account.name, users);
  const above = Math.max(999, ...strayHomes(inside, users).flatMap((stray) => (stray.owner ? [] : stray.uid)));
  for (const placeholder of users.filter((user) => user.uid === uid))
    inside.run(() => removeAccount(inside, placeholder, false));
  inside.run(() => {
    if (!hasUseradd(inside)) refuse('unavailable', `${inside.label} has no useradd`);
    addAccount(inside, { ...account, home, uid, above }, now);
  });
  if (uid !== undefined) inside.run(() => setKeysAside(inside, home));
}

/** Only a system that is made of BusyBox lacks it. */
export const hasUseradd = (inside: RunningContainer): boolean =>
  inside.stat('/usr/sbin/useradd') !== undefined || !inside.stat('/usr/bin/busybox');

export function reserveUid(inside: RunningContainer, { uid }: Pick<ContainerAccount, 'uid'>, now: number): void {
  const placeholder = { name: `bascule-former-${uid}`, uid, gecos: '', home: NO_HOME, shell: '/bin/false' };
  inside.run(() => addAccount(inside, placeholder, now));
}
