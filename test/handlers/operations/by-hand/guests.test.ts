import { expect, test } from 'vitest';
import { recoverByHand } from '../../../../handlers/operations/by-hand/guests.ts';
import type { ByHandFacts } from '../../../../src/core/commands/by-hand.ts';

const DOWN = { vmid: 103, node: 'a', isNodeUp: false };
const UP = { ...DOWN, isNodeUp: true };
const jobTo = (target: string, more = {}) => ({ id: `103-${target}`, guest: 103, target, ...more }) as never;
const keptOn = (node: string, vmid = 103) => ({ vmid, node, digest: 'by-hand-1', volumes: ['local:subvol-0'] });
const REPLACED = { lastSeenWithReplacedDisks: true };

// biome-ignore format: one case on each line
test.each<[string, string | undefined, ByHandFacts, string | undefined]>([
  ['with a replica starts there', undefined, { guest: { ...DOWN, hasLocalDisks: true }, replicationJobs: [jobTo('b')] }, 'b'],
  ['that may be on shared storage starts on any node', undefined, { guest: DOWN, replicationJobs: [] }, 'another node, whose name replaces NODE'],
  ['with local disks and no replica gets no lines', undefined, { guest: { ...DOWN, hasLocalDisks: true }, replicationJobs: [] }, undefined],
  ['whose copy is from before an overwrite gets no lines', undefined, { guest: DOWN, replicationJobs: [jobTo('b', REPLACED)] }, undefined],
  ['gets none for that copy if its node is named', 'b', { guest: DOWN, replicationJobs: [jobTo('b', REPLACED), jobTo('c')] }, undefined],
  ['starts on the node that has a copy of its new disks', undefined, { guest: DOWN, replicationJobs: [jobTo('b', REPLACED), jobTo('c')] }, 'c'],
  ['on a node without its disks moves to them', 'b', { guest: UP, replicationJobs: [], setAside: [keptOn('b', 104), keptOn('c')] }, 'b'],
  ['goes back to kept disks from its present node, with their own config', 'b', { guest: UP, replicationJobs: [], setAside: [keptOn('b')] }, 'a'],
])('by hand, a guest %s', (_, target, facts, on) => {
  const way = recoverByHand('lxc')({ target }, facts);
  expect(way && 'on' in way ? way.on : undefined).toBe(on);
});
