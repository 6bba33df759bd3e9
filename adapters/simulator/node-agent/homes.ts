import {
  addAccount,
  type ContainerAccount,
  HOME_OWNERS,
  type NewAccount,
  NO_HOME,
  removeAccount,
  usersOf,
} from './accounts.ts';
import { fault } from './answer.ts';
import { type AgentCall, isBefore190 } from './call.ts';
import { fixedScript, type RunningContainer } from './running-container.ts';

/** A placeholder keeps the uid of a removed account, and a later account of that name gets uid and home back. */

/** A program from before 1.9.0 frees the uid, and does not look at homes. */
export const keepsUids = (call: AgentCall): boolean => !isBefore190(call);

export const isPlaceholder = ({ name }: ContainerAccount): boolean => /^bascule-former-\d+$/.test(name);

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
  const claims = [...homes.values(), ...users.filter((user) => !isPlaceholder(user)).map(({ uid }) => uid)];
  const usual = `/home/${name}`;
  let path = usual;
  for (let number = 2; inside.stat(path); number += 1) {
    const uid = homes.get(path);
    if (claims.filter((claim) => claim === uid).length === 1) return { path, uid, taken: null };
    path = `${usual}.${number}`;
  }
  return { path, uid: undefined, taken: path === usual ? null : usual };
}

export function addAccountWithHome(
  inside: RunningContainer,
  account: Omit<NewAccount, 'home'>,
  what: string,
  call: AgentCall,
): void {
  const { name, gecos, shell } = account;
  const now = call.agent.now();
  function add(home: string, options: readonly string[] = [], ids: Pick<NewAccount, 'uid' | 'above'> = {}): void {
    const argv = ['useradd', '--create-home', '--password', '*', '--comment', gecos, '--shell', shell];
    inside.run([...argv, '--home-dir', home, ...options, '--', name], '', () => {
      if (!hasUseradd(inside)) fault('unavailable', what, `${inside.label} has no useradd`, 'install useradd in it');
      addAccount(inside, { ...account, home, ...ids }, what, now);
    });
  }
  const users = usersOf(inside, what, now);
  const { path, uid } = chooseHome(inside, name, users);
  if (!keepsUids(call)) {
    add(`/home/${name}`);
  } else if (uid === undefined) {
    const above = Math.max(999, ...strayHomes(inside, users).flatMap((home) => (home.owner ? [] : home.uid)));
    add(path, above > 999 ? ['--key', `UID_MIN=${above + 1}`] : [], { above });
  } else {
    for (const placeholder of users.filter((user) => user.uid === uid))
      inside.run(['userdel', '--', placeholder.name], '', () => removeAccount(inside, placeholder, false));
    add(path, ['--uid', String(uid)], { uid });
    const file = `${path}/.ssh/authorized_keys`;
    inside.run(fixedScript('as', name, ...fixedScript('retire', file, `${file}2`)), '', () => inside.remove(file));
  }
}

/** Only a system that is made of BusyBox lacks it. */
export const hasUseradd = (inside: RunningContainer): boolean =>
  inside.stat('/usr/sbin/useradd') !== undefined || !inside.stat('/usr/bin/busybox');

export function reserveUid(inside: RunningContainer, { uid }: ContainerAccount, what: string, call: AgentCall): void {
  const placeholder = { name: `bascule-former-${uid}`, uid, gecos: '', home: NO_HOME, shell: '/bin/false' };
  const locked = ['--no-create-home', '--no-log-init', '--home-dir', NO_HOME, '--shell', placeholder.shell];
  inside.run(['useradd', '--non-unique', '--uid', String(uid), ...locked, '--', placeholder.name], '', () =>
    addAccount(inside, placeholder, what, call.agent.now()),
  );
}
