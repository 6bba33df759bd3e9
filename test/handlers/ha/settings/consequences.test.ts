import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { api, calls, says } from '../managed-guests.ts';

test('ha add warns of nodes without its disks, and of a move at once', async () => {
  const any = await planOf('ha add', { vmid: '103', nodes: 'any' }, api());
  expect(says(any)).toContain(
    'HA may move the guest to ovh2 when a node fails, and there it does not start: ovh2 has no replica',
  );
  expect(calls(any)).toHaveLength(1);
  const other = await planOf('ha add', { vmid: '103', nodes: 'ovh3,ovh1' }, api());
  expect(says(other)).toContain('HA moves the guest to ovh3 at once. The container is offline during the move.');
});
