import { expect, test } from 'vitest';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { withOvh3Off } from './replicated-guests.ts';

test('without SSH access, recover gives a line for root that disables replication before it moves the guest', async () => {
  const given = { vmid: '200', seen: 'power is off in the panel' };
  const { next } = await refusalOf('vm recover', given, withOvh3Off(), { nodes: fakeNodes([], {}) });
  expect(next).toMatch(
    /pvesh set \/cluster\/replication\/200-0 --disable 1 && pvesh set .*200-1 --disable 1 && for .*pvesm import.*; done && mv .*200\.conf .* && qm start 200$/,
  );
});
