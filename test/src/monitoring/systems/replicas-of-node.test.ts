import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { withNamedReplicas } from '../../../../src/monitoring/systems/replicas-of-node.ts';

const guests = { 101: { vmid: 101, name: 'maps', node: 'pve1' }, 102: { vmid: 102, name: 'wiki', node: 'pve3' } };

test.each([
  ['has made a copy', {}, ['Replicas on pve2: 101 maps.']],
  ['was removed an hour ago', { at: 0 }, []],
  ['is of another node', { guest: 102 }, []],
  ['still leads to the node that the guest has moved to', { target: 'pve1' }, []],
])('damaged data names only the replicas that can help: the job %s', (_, job, lines) => {
  const syncs = { job: { guest: 101, target: 'pve2', at: 3300, ...job } };
  const { text } = withNamedReplicas({ ...worded('DAMAGED'), at: 3600 }, 'pve1', { guests, syncs } as never);
  expect(text.split('\n')).toEqual(['DAMAGED', ...lines]);
});
