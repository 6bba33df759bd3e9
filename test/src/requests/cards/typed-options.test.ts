import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { draw, planFor, planned } from './planned-cards.ts';

test.each<[string, Record<string, string>, string | undefined]>([
  ['leave out what the title names', { hostname: 'Web', node: 'ovh10', cluster: 'off' }, undefined],
  ['keep a part of a word in the title', { node: 'ovh1' }, 'node:ovh1'],
  ['keep a value that is in the title by chance', { disk: '100', docker: 'yes' }, 'disk:100 docker:yes'],
  ['keep all clusters', { cluster: 'all' }, 'cluster:all'],
  ['name a person who was mentioned', { person: '<@U1|n>,bob' }, 'person:@Nina,bob'],
  ['name the requester', { person: 'me,mel' }, 'person:@alice,mel'],
  ['keep a text as it was typed', { notes: 'see {run} <@U1>' }, 'notes:"see {run} <@U1>"'],
  ['hide a password', { notes: 'password=hunter2hunter2' }, expect.stringMatching(/^notes:(?!.*hunter2)/)],
])('the options %s', (_, options, shown) => {
  const { above } = draw({ ...planFor('ct create'), title: 'Create CT 100 web on ovh10' }, { options });
  expect(/^Options: (.*)/m.exec(above)?.[1]).toEqual(shown);
});

test.each<[string, Record<string, string>, string | undefined]>([
  ['ssh grant', { for: '120m', sudo: 'yes', github: 'alice-hub' }, undefined],
  ['ssh grant', { for: '3h', sudo: 'no', stopped: 'wait' }, 'for:3h sudo:no stopped:wait'],
  ['ct create', { memory: '4096', disk: '20', template: 'debian-13', replicate: 'ovh3' }, undefined],
  ['ct create', { memory: '8G', start: 'yes', template: 'ubuntu' }, 'memory:8G start:yes template:ubuntu'],
  [
    'ct create',
    { template: 'debian-1', replicate: 'ovh', address: '10.1.0.1' },
    'template:debian-1 replicate:ovh address:10.1.0.1',
  ],
  ['ssh grant', { github: 'alice' }, 'github:alice'],
  ['ct reboot', { timeout: '2m' }, undefined],
  ['replication add', { schedule: 'mon..fri 8..18:00', rate: '7' }, 'rate:7'],
  ['file restore', { overwrite: 'yes' }, undefined],
  ['ceph noout', { for: '120m' }, undefined],
  ['ceph noout', { for: '3h' }, 'for:3h'],
  ['disk add', { path: '/srv/data' }, undefined],
  ['disk add', { path: '/srv', backup: 'no' }, 'path:/srv backup:no'],
])('%s leaves out of %j exactly what its sentences say', (command, options, shown) => {
  expect(/^Options: (.*)/m.exec(draw(planFor(command), { options }).above)?.[1]).toEqual(shown);
});

test.each<[Record<string, string>, string | undefined]>([
  [{ memory: '4G', cores: '2' }, undefined],
  [{ memory: '4 gb', swap: '4G' }, 'swap:4G'],
  [{ memory: '4M', cores: '4' }, 'memory:4M cores:4'],
])('of the sizes %j, those that the title states are not repeated', (options, shown) => {
  const { above } = draw({ ...planFor('ct resize'), title: 'Resize CT 117 wiki: 2 cores, memory 4 GiB' }, { options });
  expect(/^Options: (.*)/m.exec(above)?.[1]).toEqual(shown);
});

test.each<[string, string, Record<string, string>, string | undefined]>([
  ['set', 'VLAN tag of', { vlan: '20' }, undefined],
  ['set', 'VLAN tag of', { vlan: '2', card: 'net1' }, 'vlan:2 card:net1'],
  ['set', 'Change pool', { pool: 'web' }, undefined],
  ['set', 'Change pool', { pool: 'none', onboot: 'no' }, 'pool:none onboot:no'],
  ['set', 'sockets', { sockets: '2', cpulimit: '1' }, 'cpulimit:1'],
  ['ct restore', 'a copy', { start: 'yes', network: 'yes' }, 'network:yes'],
  ['ct restore', 'Replace', { overwrite: 'yes', start: 'yes' }, undefined],
  ['vm restore', 'Replace', { overwrite: 'yes', start: 'yes' }, 'start:yes'],
])('the plan of %s that is titled “%s” leaves out of %j what it states', (command, words, options, shown) => {
  const fitting = planned.filter(({ plan }) => plan.command === command && plan.title.includes(words));
  expect(/^Options: (.*)/m.exec(draw(fitting.at(-1)!.plan, { options }).above)?.[1]).toEqual(shown);
});

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, Record<string, string>]>([
  ['ct resize', { memory: '8192', swap: '1024' }, { memory: '8191', swap: '512' }],
  ['backup add', { schedule: 'sat 03:00', storage: 'backups', keep: 'all', vmid: '103,110' }, { schedule: 'sun 03:00', storage: 'local', keep: '5 weekly', vmid: '103,110,117' }],
  ['disk attach', { path: '/mnt/old' }, { path: '/mnt', replicate: 'no' }],
  ['disk attach', { instead: 'rootfs' }, { instead: 'mp0', timeout: '5m' }],
  ['set', { address: '10.1.0.240' }, { address: '10.1.0.24', gateway: '10.1.0.1' }],
])('the plan of %s states %j, and shows any other value', async (name, typed, others) => {
  const ofCommand = planned.filter(({ command }) => command.name === name);
  const { around, options, world } = ofCommand.find((one) => 'address' in one.options) ?? ofCommand[0]!;
  const plan = await planOf(name, { ...(options['vmid'] && { vmid: options['vmid'] }), ...typed }, world(), around);
  const shownOf = (given: typeof typed) => /^Options: (.*)/m.exec(draw(plan, { options: given }).above)?.[1];
  expect(shownOf(typed)).toBeUndefined();
  expect(shownOf(others)?.match(/[a-z]+(?=:)/g)).toEqual(Object.keys(others));
});

test('a length that is only the beginning of the one in the title is kept', () => {
  const plan = { ...planFor('ceph noout'), title: 'Set Ceph noout for 2 h 30 min' };
  expect(draw(plan, { options: { for: '2h' } }).above).toContain('Options: for:2h');
});
