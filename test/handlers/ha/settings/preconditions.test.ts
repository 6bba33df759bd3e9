import { expect, test } from 'vitest';
import { Failed, failure } from '../../../../src/core/failure.ts';
import { refusalOf } from '../../../support/commands/call-command.ts';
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
