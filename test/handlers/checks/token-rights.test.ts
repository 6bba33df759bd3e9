import { expect, test } from 'vitest';
import { tokenRightsCheck } from '../../../handlers/checks/token-rights.ts';
import { makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { plainFailure } from '../../../src/core/failure.ts';
import { cloneVmStep, createVmStep } from '../../../src/core/operations/guest/create-vm.ts';
import { commandNamed, planContext, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

function without(privilege: string) {
  const world = fourNodes();
  world.permissions['/'] = world.permissions['/']!.filter((held) => held !== privilege);
  world.settings = { 103: { net0: { now: 'name=eth0,bridge=vmbr0,gw=10.1.0.1,ip=10.1.0.103/24' } } };
  return world;
}

test.each([
  ['ct resize', { memory: '6144' }, 'VM.Config.Memory', '/vms/103'],
  ['ct resize', { disk: '+1G' }, 'Datastore.AllocateSpace', '/storage/local-zfs'],
  ['set', { tags: 'a' }, 'VM.Config.Options', '/vms/103'],
  ['set', { notes: 'a' }, 'VM.Config.Options', '/vms/103'],
  ['set', { onboot: 'no' }, 'VM.Config.Options', '/vms/103'],
  ['set', { address: '10.1.0.240' }, 'VM.Config.Network', '/vms/103'],
  ['snapshot create', { snapshot: 'new' }, 'VM.Snapshot', '/vms/103'],
])('%s %j names %s, with the line that grants it', async (command, options, privilege, path) => {
  const { why, next } = await refusalOf(command, { vmid: '103', ...options }, without(privilege));
  expect(why).toBe(`The bot's token lacks ${privilege} on ${path}`);
  expect(String(next)).toMatch(new RegExp(`pveum role add .*${privilege}`));
});

test('a change of a replication job needs the right too', async () => {
  const { why } = await refusalOf('replication disable', { job: '103-0' }, without('VM.Replicate'));
  expect(why).toContain('lacks VM.Replicate on /vms/103');
});

test('a right that the calls do not use is not asked for', async () => {
  const { steps } = await planOf('ct resize', { vmid: '103', cores: '3' }, without('VM.Config.Memory'));
  expect(steps).toHaveLength(1);
});

test('a reboot that moves guests to the only other node names the right once', async () => {
  const four = without('VM.Migrate');
  const nodes = four.nodes.filter(({ name }) => ['ovh1', 'ovh3'].includes(name));
  const guests = four.guests.filter(({ node }) => node === 'ovh1');
  const { why } = await refusalOf('node reboot', { node: 'ovh1' }, { ...four, nodes, guests, services: [] });
  expect(why).toMatch(/^The bot's token lacks VM.Migrate on \/vms(\/\d+)?$/);
});

const vm = { node: 'ovh3', type: 'qemu', vmid: 250, name: 'new' } as const;

test.each([
  ['is given', createVmStep(vm, 'local-zfs', { cpu: 'custom-office' }, {})],
  ['is cloned', cloneVmStep(vm, { node: 'ovh3', vmid: 200 }, {}, {})],
])('a custom CPU type that %s needs a right on just that type, since 9.2', async (_, step) => {
  const world = fourNodes();
  world.permissions['/']!.push('VM.Clone');
  world.settings = { 200: { cpu: { now: 'cputype=custom-office,flags=+aes' } } };
  const draft = {
    ...(await planOf('snapshot create', { vmid: '103', snapshot: 'new' }, world)),
    steps: [step],
    locks: [],
  };
  const command = { ...(commandNamed('vm create') as ChangeCommand), plan: async () => draft };
  const adviceOn = (minor: number) =>
    makeCheckedPlan(command, {}, planContext({ ...world, version: { major: 9, minor, text: '' } }), [
      tokenRightsCheck,
    ]).then(
      () => 'planned',
      ({ failure }) => plainFailure(failure).next,
    );
  expect(await adviceOn(2)).toContain('--privs Mapping.Use; pveum acl modify /mapping/cpu/office ');
  expect(await adviceOn(1)).toBe('planned');
  world.permissions['/mapping/cpu/office'] = ['Mapping.Use'];
  expect(await adviceOn(2)).toBe('planned');
});

test('the missing right comes with the pveum line of its version', async () => {
  const world = fourNodes();
  world.permissions = { '/': ['Sys.Audit'] };
  const nine = await refusalOf('replication add', { vmid: '110', target: 'ovh3' }, world);
  expect(nine.next).toContain('pveum role add BasculeReplicate --privs VM.Audit,VM.Replicate; pveum acl modify /vms ');
  world.version = { major: 8, minor: 4, text: '8.4.21' };
  const eight = await refusalOf('replication add', { vmid: '110', target: 'ovh3' }, world);
  expect(eight.next).toContain('--privs Datastore.Allocate,Datastore.Audit; pveum acl modify /storage');
});

test('the pveum line keeps what the token has from above, which a first role on /vms would take away', async () => {
  const world = fourNodes();
  const everywhere = ['Sys.Audit', 'VM.Audit', 'VM.PowerMgmt'];
  world.permissions = { '/': everywhere, '/vms': everywhere };
  const { next } = await refusalOf('replication add', { vmid: '110', target: 'ovh3' }, world);
  expect(next).toContain('--privs VM.Audit,VM.PowerMgmt,VM.Replicate;');
});

test('a right on the pool of a guest counts', async () => {
  const world = fourNodes();
  world.guests[1] = { ...world.guests[1]!, pool: 'chatops' };
  world.permissions = { '/': ['Sys.Audit'], '/pool/chatops': ['VM.Replicate'] };
  await expect(planOf('replication add', { vmid: '110', target: 'ovh3' }, world)).resolves.toBeDefined();
});
