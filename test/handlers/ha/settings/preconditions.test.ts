import { expect, test } from 'vitest';
import { Failed, failure } from '../../../../src/core/failure.ts';
import { refusalOf } from '../../../support/commands/call-command.ts';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { api } from '../managed-guests.ts';

test('a node with a program of an earlier release is named, with the way to update it', async () => {
  const world = api((it) => {
    it.permissions = { '/': ['Sys.Audit'] };
  });
  const dryRun = async () => {
    throw new Failed(failure('bad-input', { what: 'w', why: 'there is no verb ha.add', next: 'n' }));
  };
  const refusal = await refusalOf('ha add', { vmid: '103' }, world, { nodes: fakeNodes(['ovh3'], { dryRun }) });
  expect(refusal.why).toBe('The program bascule-node on ovh3 is too old for this');
  expect(refusal.next).toContain('bascule node update');
});

// biome-ignore format: this is a table
test.each<[string, (world: FakeWorld) => void, RegExp, RegExp]>([
  ['on two nodes without a QDevice', (world) => (world.nodes = [world.nodes[0]!, world.nodes[2]!]), /Without ovh1 the others have 1 of 2 needed votes/, /pvecm qdevice setup/],
  ['while groups become rules', (world) => (world.setup = { kind: 'migrating', rules: [] }), /turning the HA groups/, /update every node/],
  ['without the right and without SSH access', (world) => (world.permissions = { '/': ['Sys.Audit'] }), /Sys\.Console on \//, /ha-manager add ct:103 --state started/],
])('ha add is refused %s', async (_, change, why, next) => {
  const refusal = await refusalOf('ha add', { vmid: '103' }, api(change));
  expect(refusal).toMatchObject({ why: expect.stringMatching(why), next: expect.stringMatching(next) });
});
