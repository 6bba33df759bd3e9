import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { ContainerAccount } from './accounts.ts';
import { alreadyOrAbsent, fault, refuse } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { chooseHome, hasUseradd } from './homes.ts';
import { RunningContainer } from './running-container.ts';
import { sudoersVerdict } from './sudoers.ts';

/**
 * A simulated guest has a program if its file is there. Of sshd_config only `Port`, `ChrootDirectory` and plain names in `AllowUsers` count,
 * and sshd runs unless the guest has Debian's file that keeps it from starting.
 */
const SWITCHED_OFF = '/etc/ssh/sshd_not_to_be_run';

const PROGRAMS = { accounts: '/usr/sbin/useradd', sshd: '/usr/sbin/sshd', sudo: '/usr/bin/sudo' };
type Need = keyof typeof PROGRAMS;

const MANAGERS = [
  { name: 'apt-get', accounts: 'passwd', sshd: 'openssh-server', sudo: 'sudo' },
  { name: 'dnf', accounts: 'shadow-utils', sshd: 'openssh-server', sudo: 'sudo' },
  { name: 'apk', accounts: 'shadow', sshd: 'openssh', sudo: 'sudo' },
];

const TROUBLES = {
  'no-network': ['it cannot reach its package sources', 'check its network, gateway and DNS'],
  locked: ['its package manager is locked by another program', 'wait until that has ended'],
  'disk-full': ['its disk is full', 'free space in it or make its disk larger'],
} as const;

function readSshd(inside: RunningContainer, names: readonly string[]) {
  const settings = inside.read('/etc/ssh/sshd_config') ?? '';
  const allowed = /^AllowUsers (.*)/m.exec(settings)?.[1];
  const missing: Need[] = [];
  if (!hasUseradd(inside)) missing.push('accounts');
  if (!inside.stat(PROGRAMS.sshd)) missing.push('sshd');
  if (!inside.stat('/etc/sudoers.d')) missing.push('sudo');
  return {
    missing,
    manager: MANAGERS.find(({ name }) => inside.stat(`/usr/bin/${name}`) ?? inside.stat(`/usr/sbin/${name}`)),
    port: Number(/^Port (\d+)/m.exec(settings)?.[1] ?? 22),
    runs: !missing.includes('sshd') && !inside.stat(SWITCHED_OFF),
    obstacles: names.flatMap((name) => {
      if (allowed === undefined || allowed.split(' ').includes(name)) return [];
      const next = `add ${name} to it in /etc/ssh/sshd_config, and restart sshd`;
      return { why: `its sshd has AllowUsers ${allowed}`, next, certain: true };
    }),
  };
}

/** A `ChrootDirectory` holds for everybody, or for the one account that a `Match User` before it names. */
export function hasChroot(inside: RunningContainer, name: string): boolean {
  const blocks = (inside.read('/etc/ssh/sshd_config') ?? '').split(/^Match User /m);
  return blocks.some(
    (block, index) => (index === 0 || block.startsWith(`${name}\n`)) && /^\s*ChrootDirectory (?!none)/m.test(block),
  );
}

export function loginFacts(inside: RunningContainer, name: string, users: readonly ContainerAccount[]) {
  const { missing, manager, port, runs, obstacles } = readSshd(inside, [name]);
  const { path, uid, taken } = chooseHome(inside, name, users);
  return {
    missing,
    manager: manager?.name ?? null,
    listens: runs ? ['0.0.0.0', '::'].map((address) => ({ address, port })) : [],
    futurePort: port,
    sudoIgnores: false,
    sudoers: sudoersVerdict(inside, name, users.find((user) => user.name === name)?.groups ?? []),
    obstacles,
    home: { path, former: uid !== undefined, taken },
  };
}

type PrepareArgs = VerbArgs<'ct.ssh.prepare'>;

function installNeeds(
  inside: RunningContainer,
  needs: readonly Need[],
  what: string,
  { program }: ProgramCall,
): string[] {
  const manager = readSshd(inside, []).manager ?? refuse('conflict', 'it has none of apt, dnf and apk');
  const packages = needs.map((need) => manager[need]);
  inside.run(() => {
    const trouble = program.world.guest(inside.vmid)?.installTrouble;
    if (trouble) {
      const [why, next] = TROUBLES[trouble];
      fault(
        'refused',
        what,
        `${packages.join(', ')} could not be installed, since ${why}`,
        `${next}, then ask for the access again`,
      );
    }
    // Rocky 9 has an sshd that reads the end of a key only in local time.
    const version = manager.name === 'dnf' ? 'OpenSSH_8.7p1\n' : 'OpenSSH_10.0p2\n';
    for (const need of needs) inside.write(PROGRAMS[need], need === 'sshd' ? version : '', 0o755);
    if (needs.includes('sudo')) inside.makeFolder('/etc/sudoers.d', 0o750);
  });
  return packages;
}

function prepare(args: PrepareArgs, call: ProgramCall) {
  const { vmid, install } = args;
  if (install.includes('sudo') && !call.config.sudo) refuse('forbidden', 'this node does not allow sudo for people');
  const inside = new RunningContainer(call, vmid, args.mac);
  const what = `${inside.label} is not ready for SSH access`;
  const { missing, port, runs, obstacles } = readSshd(inside, args.users);
  const needs = missing.filter((need) => install.includes(need));
  const installed = needs.length > 0 ? installNeeds(inside, needs, what, call) : [];
  if (!runs && !install.includes('sshd')) fault('conflict', what, 'its sshd does not run', 'ask for the access again');
  if (!runs) inside.run(() => inside.remove(SWITCHED_OFF));
  const changed = installed.length > 0 || !runs;
  if (changed) call.program.happened('ct.ssh.prepare', vmid);
  if (args.port !== undefined && args.port !== port)
    refuse('conflict', `its sshd listens on port ${port}, and port ${args.port} was approved`);
  for (const { why, next } of obstacles) fault('conflict', what, why, `inside the ${inside.noun}, ${next}`);
  return { vmid, installed, started: !runs, changed, port, doubts: [] };
}

function prepareProbe({ vmid, mac, install }: PrepareArgs, call: ProgramCall): object {
  const { missing, runs } = readSshd(new RunningContainer(call, vmid, mac), []);
  const isReady = runs && !missing.some((need) => install.includes(need));
  return alreadyOrAbsent(isReady, isReady ? 'nothing is missing, and sshd listens' : 'it is not ready');
}

export const sshdVerbs = { 'ct.ssh.prepare': { run: prepare, probe: prepareProbe } };
