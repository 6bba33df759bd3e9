import { hasOurLock } from '../../../src/core/node-program/guest-logins.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { type ContainerAccount, changeAccount, removeAccount, usersOf } from './accounts.ts';
import { refuse, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import {
  addAccountWithHome,
  hasUseradd,
  isPlaceholder,
  reserveUid,
  retireHomes,
  setKeysAside,
  strayHomes,
} from './homes.ts';
import { expiryInUtc, mustSupportExpiry } from './key-expiry.ts';
import { keyFacts } from './key-lines.ts';
import { RunningContainer } from './running-container.ts';
import { hasChroot, loginFacts } from './sshd.ts';
import { strictTroubles } from './strict-modes.ts';
import { sudoersVerdict, sudoFile } from './sudoers.ts';

/** ct.users, ct.user.ensure and ct.user.remove work on the container's own passwd, shadow and group. */

/** GECOS cannot hold a colon. */
const gecosOf = (marker: string): string => marker.replaceAll(':', '=');
const isPerson = ({ uid }: ContainerAccount): boolean => uid >= 1000 && uid < 65_534;
const isOurs = ({ gecos }: ContainerAccount): boolean => gecos.startsWith('bascule=');
const ADMIN_GROUPS = ['sudo', 'wheel', 'admin', 'root'];

function ctUsers({ vmid, homes, login }: VerbArgs<'ct.users'>, call: ProgramCall) {
  const inside = new RunningContainer(call, vmid);
  const users = usersOf(inside, call.program.now());
  const reported = users.flatMap((user) => {
    const files = ['authorized_keys', 'authorized_keys2']
      .map((name) => `${user.home}/.ssh/${name}`)
      .filter((path) => inside.stat(path));
    return files.length > 0 || (isPerson(user) && !isPlaceholder(user)) ? userFacts(inside, user, files) : [];
  });
  return {
    vmid,
    users: reported,
    ...(homes && { homes: strayHomes(inside, users) }),
    ...(login && { login: loginFacts(inside, login, users) }),
  };
}

function userFacts(inside: RunningContainer, user: ContainerAccount, files: readonly string[]) {
  const troubles = strictTroubles(inside, user, files);
  const keys = files.flatMap((file) =>
    keyFactsInUtc(inside, inside.read(file) ?? '').map((fact) => ({ ...fact, file: visibleBytes(file, 300) })),
  );
  const hasSudoLine = user.uid >= 1000 && inside.stat(sudoFile(user.name)) !== undefined;
  const sudoers = sudoersVerdict(inside, user.name, user.groups);
  return {
    name: user.name,
    uid: user.uid,
    shell: visibleBytes(user.shell, 200),
    home: visibleBytes(user.home, 300),
    locked: user.locked,
    expired: user.expired,
    sudo:
      user.uid === 0 || hasSudoLine || 'file' in sudoers || user.groups.some((group) => ADMIN_GROUPS.includes(group)),
    ourSudo: hasSudoLine,
    sudoers,
    groups: user.groups.map((group) => visibleBytes(group, 100)),
    ours: isOurs(user),
    note: visibleBytes(user.gecos, 200),
    keys,
    troubles: troubles.map(({ why }) => why),
    ...(hasOurLock(user) && keysBypassLock(inside, user) && { keysBypassLock: true as const }),
    ...(troubles.length > 0 && troubles.every(({ wasRead }) => wasRead) && { reason: 'strict-modes' as const }),
  };
}

const keysBypassLock = (inside: RunningContainer, { name, home }: ContainerAccount): boolean =>
  ['authorized_keys', 'authorized_keys2'].some((file) => inside.read(`${home}/.ssh/${file}`)) &&
  hasChroot(inside, name);

function keyFactsInUtc(inside: RunningContainer, text: string) {
  return keyFacts(text).map((fact) => {
    if (!fact['ours']) return fact;
    return { ...fact, options: expiryInUtc(inside, String(fact['options'])) };
  });
}

type AccountArgs = Pick<VerbArgs<'ct.user.ensure'>, 'vmid' | 'mac' | 'user' | 'adopt'>;

export function findAccount({ vmid, mac, user: name }: AccountArgs, call: ProgramCall) {
  const inside = new RunningContainer(call, vmid, mac);
  const users = usersOf(inside, call.program.now());
  return { inside, users, user: users.find((account) => account.name === name) };
}

function mustBeOursOrAdopted(user: ContainerAccount | undefined, { adopt }: AccountArgs): void {
  if (user && !isPerson(user)) refuse('forbidden', `it is a system account (uid ${user.uid})`);
  if (user && !isOurs(user) && !adopt) refuse('conflict', `the account ${user.name} was not made by Bascule`);
}

function ctUserEnsureProbe(args: VerbArgs<'ct.user.ensure'>, call: ProgramCall): object {
  const { inside, user } = findAccount(args, call);
  const hasSudo = inside.stat(sudoFile(args.user)) !== undefined;
  if (!user) return { state: args.lock && !hasSudo ? 'already' : 'absent', evidence: `no account ${args.user}` };
  const hasMarker = user.gecos === gecosOf(args.marker);
  const markerText = hasMarker ? 'with the marker' : 'without the marker';
  const sudoText = hasSudo ? 'with our sudo line' : 'without our sudo line';
  let evidence = `account ${args.user}, uid ${user.uid}, ${markerText}, ${sudoText}`;
  if (args.lock) evidence += hasOurLock(user) ? ', locked' : ', not locked';
  if (hasSudo !== args.sudo || (args.lock && !hasOurLock(user))) return { state: 'partial', evidence };
  if (args.lock && keysBypassLock(inside, user))
    return { state: 'partial', evidence: `${evidence}, with keys and a ChrootDirectory` };
  if (hasMarker) return { state: 'done', evidence };
  return { state: 'already', evidence };
}

function ctUserEnsure(args: VerbArgs<'ct.user.ensure'>, call: ProgramCall) {
  const { vmid, user: name, marker, sudo } = args;
  if (args.lock) return ctUserLock(args, call);
  if (sudo && !call.config.sudo) refuse('forbidden', 'this node does not allow sudo for people');
  const { inside, user } = findAccount(args, call);
  mustBeOursOrAdopted(user, args);
  if (sudo && !inside.stat('/etc/sudoers.d')) refuse('conflict', `${inside.label} has no sudo`);
  if (!user) {
    mustSupportExpiry(inside);
    const shell = inside.stat('/bin/bash') ? '/bin/bash' : '/bin/sh';
    const now = call.program.now();
    if (args.newHome) retireHomes(inside, name, now);
    addAccountWithHome(inside, { name, gecos: gecosOf(marker), shell }, usersOf(inside, now), now);
  }
  const changedSudo = setSudo(inside, name, sudo);
  const changed = !user || changedSudo;
  if (changed) call.program.happened('ct.user.ensure', `${vmid}/${name}`);
  return { vmid, user: name, made: !user, sudo, changed };
}

function ctUserLock(args: VerbArgs<'ct.user.ensure'>, call: ProgramCall) {
  const { vmid, user: name } = args;
  if (args.sudo) refuse('bad-input', 'a locked account has no sudo');
  const { inside, user } = findAccount(args, call);
  mustBeOursOrAdopted(user, { ...args, adopt: false });
  const removedSudo = setSudo(inside, name, false);
  const locks = user !== undefined && !hasOurLock(user);
  if (locks)
    inside.run(() => {
      if (!hasUseradd(inside)) refuse('unavailable', `${inside.label} has no usermod`);
      changeAccount(inside, name, { shell: `/bascule-locked${user.shell}/nologin` });
    });
  const moves = user !== undefined && keysBypassLock(inside, user);
  if (moves) inside.run(() => setKeysAside(inside, user.home));
  const changed = locks || removedSudo || moves;
  if (changed) call.program.happened('ct.user.ensure', `${vmid}/${name}`);
  return { vmid, user: name, made: false, sudo: false, changed };
}

/** Writes or removes our own file in sudoers.d. Returns whether that changed anything. */
function setSudo(inside: RunningContainer, name: string, wanted: boolean): boolean {
  const file = sudoFile(name);
  const exists = inside.stat(file) !== undefined;
  if (wanted === exists) return false;
  inside.run(() => (wanted ? inside.write(file, `${name} ALL=(ALL:ALL) NOPASSWD: ALL\n`, 0o440) : inside.remove(file)));
  return true;
}

function ctUserRemoveProbe(args: AccountArgs, call: ProgramCall): object {
  const { inside, user } = findAccount(args, call);
  if (user) return { state: 'absent', evidence: `account ${args.user}, uid ${user.uid}, is there` };
  if (inside.stat(sudoFile(args.user)))
    return { state: 'partial', evidence: `no account ${args.user}, but its sudo line is left` };
  return { state: 'already', evidence: `no account ${args.user}; who removed it is not recorded` };
}

function ctUserRemove(args: VerbArgs<'ct.user.remove'>, call: ProgramCall) {
  const { vmid, user: name, home } = args;
  const { inside, user } = findAccount(args, call);
  mustBeOursOrAdopted(user, args);
  const removedSudo = setSudo(inside, name, false);
  if (user) {
    inside.run(() => removeAccount(inside, user, home === 'remove'));
    reserveUid(inside, user, call.program.now());
  }
  const changed = user !== undefined || removedSudo;
  if (changed) call.program.happened('ct.user.remove', `${vmid}/${name}`);
  return { vmid, user: name, removed: user !== undefined, home, changed };
}

export const userVerbs = {
  'ct.users': { run: ctUsers },
  'ct.user.ensure': { run: ctUserEnsure, probe: ctUserEnsureProbe },
  'ct.user.remove': { run: ctUserRemove, probe: ctUserRemoveProbe },
};
