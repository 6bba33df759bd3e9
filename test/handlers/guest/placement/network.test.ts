import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { CT, having, ON_7, says, VM, withBridge } from './configured-guests.ts';

test('a bridge that only some nodes have decides where a guest goes, even against its replica', async () => {
  const world = withBridge(having(103, ON_7), 'ovh1', 'ovh4');
  expect((await planOf('ct migrate', { vmid: '103' }, world)).title).toContain('to ovh4');
  expect(await refusalOf('ct migrate', CT, world)).toMatchObject({
    why: "ovh2 has no bridge vmbr7, which the guest's eth1 needs",
    next: expect.stringContaining('choose target:ovh4'),
  });
});

test('a bridge that the token may not see is unknown and not missing', async () => {
  const world = having(103, {});
  for (const { name } of world.nodes) world.bridges[name] = [];
  expect(says(await planOf('ct migrate', CT, world))).toContain('the bot cannot see it on any node');
});

test('a bridge that is pending counts for a container, which is started anew, and only later for a running VM', async () => {
  expect((await refusalOf('ct migrate', CT, withBridge(having(103, {}, ON_7), 'ovh1'))).why).toContain('vmbr7');
  const given = withBridge(having(103, ON_7, { net1: 'name=eth1,bridge=vmbr0' }), 'ovh1');
  expect(says(await planOf('ct migrate', CT, given))).toBe('');
  const machine = withBridge(having(200, {}, { net1: 'virtio,bridge=vmbr7' }), 'ovh3');
  expect(says(await planOf('vm migrate', VM, machine))).toContain(
    'the guest will fail to start there: ovh2 has no bridge',
  );
});
