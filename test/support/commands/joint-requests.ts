import { checks } from '../../../handlers/checks/index.ts';
import { makeJointPlan } from '../../../src/core/changes/joint-plan.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { draftRequest } from '../../../src/requests/draft.ts';
import { alice, commandNamed, parse, planContext, planOf } from './call-command.ts';
import { access, around, grantEntry, granted, key, user } from './fake-access.ts';
import { card, type FakeWorld, fourNodes, NOW, zfs } from './fake-cluster-reader.ts';

/** Every command that takes several guests, with options that work. `*` stands for `ct` or `vm`. */
export const JOINT_CASES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '* start': {},
  '* shutdown': {},
  '* reboot': {},
  '* migrate': { target: 'ovh4' },
  '* resize': { cores: '6' },
  set: { tags: 'blue' },
  'snapshot create': { snapshot: 'before' },
  'backup run': { storage: 'backups' },
  'replication add': { target: 'ovh4' },
  'ssh grant': { person: '@alice', for: '2h', sudo: 'yes' },
  'ssh revoke': { person: '@alice' },
};

export type GuestTraits = Partial<FakeWorld['guests'][number]>;

/** Makes a cluster with these guests, numbered from 301, and asks for all of them together or for each alone. */
export function severalGuests(pattern: string, traits: readonly GuestTraits[], typed = JOINT_CASES[pattern]) {
  const guests = traits.map((own, n) => ({
    vmid: 301 + n,
    name: `web${n + 1}`,
    node: 'ovh1',
    status: pattern === '* start' ? ('stopped' as const) : ('running' as const),
    mac: `BC:24:11:00:03:${n.toString(16).padStart(2, '0')}`,
    networks: [card(`10.1.0.${n + 2}/24`)],
    memoryUsed: 2 ** 26,
    memoryTotal: 2 ** 27,
    ...own,
    type: pattern.startsWith('ssh') ? 'lxc' : (own.type ?? 'lxc'),
  }));
  const world = { ...fourNodes(), guests, jobs: [], states: [] };
  world.permissions = { '/': [...world.permissions['/']!, 'VM.Config.Options'] };
  world.storages['ovh4']![0] = zfs(2 ** 42);
  world.settings = Object.fromEntries(guests.map(({ vmid, tags = [] }) => [vmid, { tags: { now: tags.join(';') } }]));
  const logins = access();
  for (const { vmid, name, mac } of guests) {
    logins.users[vmid] = [];
    if (pattern !== 'ssh revoke') continue;
    logins.kept.push(grantEntry(granted({ vmid, guest: name, identity: mac })));
    logins.users[vmid].push(user('alice-hub', { keys: [key('alice', 'bascule:r-1')] }));
  }
  const rest = pattern.startsWith('ssh') ? around(logins) : {};
  const members = guests.map((guest) => {
    const command = commandNamed(pattern.replace('*', guest.type === 'lxc' ? 'ct' : 'vm')) as ChangeCommand;
    const options = { ...typed, vmid: String(guest.vmid) };
    return { command, guest, options, values: parse(command, options) };
  });
  const vmid = guests.map((guest) => guest.vmid).join();
  return {
    together: async () => requestOf(await makeJointPlan(members, planContext(world, rest), checks), { ...typed, vmid }),
    alone: () =>
      Promise.all(
        members.map(async ({ command, options }) =>
          requestOf(await planOf(command.name, options, world, rest), options),
        ),
      ),
  };
}

function requestOf(plan: Plan, options: Readonly<Record<string, string>>): RequestRecord {
  const actor = { platform: 'slack', id: 'U1', name: 'alice' } as const;
  const submitter = { person: alice, actor, place: { platform: 'slack', channel: 'C000OPS' } } as const;
  const times = { now: NOW, expiresAt: NOW + 3_600_000 };
  const draft = draftRequest(commandNamed(plan.command) as ChangeCommand, options, plan, submitter, times);
  return { ...draft, id: 'k3f2bqsj', fingerprint: 'f1' };
}
