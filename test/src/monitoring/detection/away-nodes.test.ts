import { expect, test } from 'vitest';
import { isNodeAway } from '../../../../src/monitoring/detection/away-nodes.ts';

test.each([
  ['is healthy', { online: true }, false, false],
  ['is online in maintenance', { online: true, state: 'node-maintenance' }, true, false],
  ['is off in maintenance', { online: false, state: 'node-maintenance' }, true, true],
  ['is lost, although Proxmox still lists it', { online: true, state: 'node-lost' }, true, true],
  ['is off without an alert yet', { online: false }, false, true],
])('a node that %s', (_, node, isInTrouble, isAway) => {
  expect(isNodeAway({ nodes: { pve1: node }, trouble: isInTrouble ? { pve1: 1 } : {} } as never, 'pve1')).toBe(isAway);
});
