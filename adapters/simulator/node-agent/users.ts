import { type ContainerAccount, removeAccount, usersOf } from './accounts.ts';
import { badInput, fault, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { guestLabelOf } from './guest.ts';
import { addAccountWithHome, isPlaceholder, keepsUids, reserveUid, strayHomes } from './homes.ts';
import { expiryInUtc, mustSupportExpiry } from './key-expiry.ts';
import { keyFacts } from './key-lines.ts';
import { readKeyFileAsUser } from './keys.ts';
import { fixedScript, RunningContainer } from './running-container.ts';
import { loginFacts } from './sshd.ts';
import { strictTroubles } from './strict-modes.ts';

/** ct.users, ct.user.ensure and ct.user.remove work on the container's own passwd, shadow and group. */

/** GECOS cannot hold a colon. */
const gecosOf = (marker: string): string => marker.replaceAll(':', '=');
const sudoFile = (user: string): string => `/etc/sudoers.d/bascule-${user}`;
const isPerson = ({ uid }: ContainerAccount): boolean => uid >= 1000 && uid < 65_534;
const isOurs = ({ gecos }: ContainerAccount): boolean => gecos.startsWith('bascule=');
const ADMIN_GROUPS = ['sudo', 'wheel', 'admin', 'root'];

function ctUsers({ vmid, homes, login }: { vmid: number; homes?: boolean; login?: string }, call: AgentCall) {
  if ((homes || login) && !keepsUids(call)) badInput(`ct.users has no field named ${homes ? 'homes' : 'login'}`);
  const inside = new RunningContainer(call, vmid);
  const what = `the users of ${guestLabelOf(call, vmid)} are unknown`;
  const users = usersOf(inside, what, call.agent.now());
  if (users.length > 2000)
    fault('refused', what, 'its passwd names more than 2000', `check it inside the ${inside.noun}`);
  let reads = 0;
  const reported = [];
  for (const user of users) {
    const files = ['authorized_keys', 'authorized_keys2']
      .map((name) => `${user.home}/.ssh/${name}`)
      .filter((path) => inside.stat(path));
    if (files.length === 0 && (!isPerson(user) || (isPlaceholder(user) && keepsUids(call)))) continue;
    reads += files.length;
    if (reads > 100) fault('refused', what, 'more than 100 key files are in it', `check it inside the ${inside.noun}`);
    reported.push(userFacts(inside, user, files));
  }
  return {
    vmid,
    users: reported,
    ...(homes && { homes: strayHomes(inside, users) }),
    ...(login && { login: loginFacts(inside, login, users) }),
  };
}

function userFacts(inside: RunningContainer, user: ContainerAccount, files: readonly string[]) {
  const keys = [];
  const troubles = strictTroubles(inside, user, files);
  for (const file of files) {
    const read = readKeyFileAsUser(inside, user, file);
    if ('text' in read)
      keys.push(...keyFactsInUtc(inside, read.text).map((fact) => ({ ...fact, file: visibleBytes(file, 300) })));
    else troubles.push({ why: visibleBytes(`${file}: ${read.why}`, 500) });
  }
  const hasSudoLine = user.uid >= 1000 && inside.stat(sudoFile(user.name)) !== undefined;
  return {
    name: user.name,
    uid: user.uid,
    shell: visibleBytes(user.shell, 200),
    home: visibleBytes(user.home, 300),
    locked: user.locked,
    expired: user.expired,
    sudo: user.uid === 0 || hasSudoLine || user.groups.some((group) => ADMIN_GROUPS.includes(group)),
    groups: user.groups.map((group) => visibleBytes(group, 100)),
    ours: isOurs(user),
    note: visibleBytes(user.gecos, 200),
    keys,
    troubles: troubles.map(({ why }) => why),
    ...(troubles.length > 0 && troubles.every(({ wasRead }) => wasRead) && { reason: 'strict-modes' as const }),
  };
}

function keyFactsInUtc(inside: RunningContainer, text: string) {
  return keyFacts(text).map((fact) => {
    if (!fact['ours']) return fact;
    return { ...fact, options: expiryInUtc(inside, String(fact['options'])) };
  });
}

const namedUser = (inside: RunningContainer, name: string, call: AgentCall): ContainerAccount | undefined =>
  usersOf(inside, `the users of ${inside.label} are unknown`, call.agent.now()).find((user) => user.name === name);

function personOrFault({ label }: RunningContainer, user: ContainerAccount): void {
  if (!isPerson(user))
    fault(
      'forbidden',
      `${user.name} in ${label} was not changed`,
      `it is a system account (uid ${user.uid})`,
      'choose another name',
    );
}

interface EnsureArgs {
  readonly vmid: number;
  readonly mac?: string;
  readonly user: string;
  readonly marker: string;
  readonly sudo: boolean;
  readonly adopt?: boolean;
}

function ctUserEnsureProbe(args: EnsureArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid, args.mac);
  const user = namedUser(inside, args.user, call);
  const hasSudo = inside.stat(sudoFile(args.user)) !== undefined;
  if (!user) return { state: 'absent', evidence: `no account ${args.user}` };
  const hasMarker = user.gecos === gecosOf(args.marker);
  const markerText = hasMarker ? 'with the marker' : 'without the marker';
  const sudoText = hasSudo ? 'with our sudo line' : 'without our sudo line';
  const evidence = `account ${args.user}, uid ${user.uid}, ${markerText}, ${sudoText}`;
  if (hasSudo !== args.sudo) return { state: 'partial', evidence };
  if (hasMarker) return { state: 'done', evidence };
  return { state: 'already', evidence };
}

function ctUserEnsure(args: EnsureArgs, call: AgentCall) {
  const { vmid, user: name, marker, sudo } = args;
  const what = `${name} was not set up in ${guestLabelOf(call, vmid)}`;
  if (sudo && !call.config.sudo)
    fault('forbidden', what, 'this node does not allow sudo for people', 'set sudo to true in /etc/bascule-node.json');
  const inside = new RunningContainer(call, vmid, args.mac);
  const user = namedUser(inside, name, call);
  if (user) {
    personOrFault(inside, user);
    if (!isOurs(user) && !args.adopt)
      fault(
        'conflict',
        what,
        'an account of this name is there already and was not made by Bascule',
        'import it first (ssh import), or choose another name',
      );
  }
  if (sudo && !inside.stat('/etc/sudoers.d'))
    fault('conflict', what, `${guestLabelOf(call, vmid)} has no sudo`, 'install sudo in it, or grant without sudo');
  if (!user) {
    mustSupportExpiry(inside, what);
    const shell = inside.stat('/bin/bash') ? '/bin/bash' : '/bin/sh';
    addAccountWithHome(inside, { name, gecos: gecosOf(marker), shell }, what, call);
  }
  const changedSudo = setSudo(inside, name, sudo);
  const changed = !user || changedSudo;
  if (changed && !call.would) call.agent.happened('ct.user.ensure', `${vmid}/${name}`);
  return { vmid, user: name, made: !user, sudo, changed };
}

/** Writes or removes our own file in sudoers.d. Returns whether that changed anything. */
function setSudo(inside: RunningContainer, name: string, wanted: boolean): boolean {
  const file = sudoFile(name);
  const exists = inside.stat(file) !== undefined;
  if (wanted === exists) return false;
  if (!wanted) {
    inside.run(['rm', '-f', '--', file], '', () => inside.remove(file));
    return true;
  }
  const line = `${name} ALL=(ALL:ALL) NOPASSWD: ALL\n`;
  inside.run(fixedScript('replace', file, `${file}.new`, '0440'), line, () => inside.write(file, line, 0o440));
  return true;
}

interface RemoveArgs {
  readonly vmid: number;
  readonly mac?: string;
  readonly user: string;
  readonly home: string;
  readonly adopt?: boolean;
}

function ctUserRemoveProbe(args: RemoveArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid, args.mac);
  const user = namedUser(inside, args.user, call);
  if (user) return { state: 'absent', evidence: `account ${args.user}, uid ${user.uid}, is there` };
  if (inside.stat(sudoFile(args.user)))
    return { state: 'partial', evidence: `no account ${args.user}, but its sudo line is left` };
  return { state: 'already', evidence: `no account ${args.user}; who removed it is not recorded` };
}

function ctUserRemove(args: RemoveArgs, call: AgentCall) {
  const { vmid, user: name, home } = args;
  const what = `${name} was not removed from ${guestLabelOf(call, vmid)}`;
  const inside = new RunningContainer(call, vmid, args.mac);
  const user = namedUser(inside, name, call);
  if (user) {
    personOrFault(inside, user);
    if (!isOurs(user) && !args.adopt)
      fault(
        'conflict',
        what,
        'the account was not made by Bascule',
        'import it first (ssh import), or remove it by hand',
      );
  }
  const removedSudo = setSudo(inside, name, false);
  if (user) {
    inside.run(['usermod', '--expiredate', '1', '--', name], '', () => {});
    const argv = ['userdel'];
    if (home === 'remove') argv.push('--remove');
    argv.push('--', name);
    inside.run(argv, '', () => removeAccount(inside, user, home === 'remove'));
    if (keepsUids(call)) reserveUid(inside, user, what, call);
  }
  const changed = user !== undefined || removedSudo;
  if (changed && !call.would) call.agent.happened('ct.user.remove', `${vmid}/${name}`);
  return { vmid, user: name, removed: user !== undefined, home, changed };
}

const userFields = { vmid: field.aVmid, user: field.aUser };

export const userVerbs = {
  'ct.users': defineVerb({
    needs: { vmid: field.aVmid },
    may: { homes: field.aFlag, login: field.aUser },
    run: ctUsers,
  }),
  'ct.user.ensure': defineVerb({
    needs: { ...userFields, marker: field.aMarker, sudo: field.aFlag },
    may: { adopt: field.aFlag, mac: field.aMac },
    run: ctUserEnsure,
    probe: ctUserEnsureProbe,
  }),
  'ct.user.remove': defineVerb({
    needs: { ...userFields, home: field.keepOrRemove },
    may: { adopt: field.aFlag, mac: field.aMac },
    run: ctUserRemove,
    probe: ctUserRemoveProbe,
  }),
} satisfies Partial<AgentVerbs>;
