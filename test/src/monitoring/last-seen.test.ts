import { expect, test } from 'vitest';
import { blankDetectorMemory } from '../../../src/monitoring/all-detectors/index.ts';
import { haDetector } from '../../../src/monitoring/detectors/ha/index.ts';
import { lastSeenIn } from '../../../src/monitoring/last-seen.ts';

/** CT 103 is listed as stopped on ovh1. A row has what monitoring remembers of the nodes. */

const outage = (startedAt: number, vmid = 103) => ({ online: false, open: { startedAt, guests: [{ vmid }] } });
const shutDown = (backAt: number) => ({ online: false, stoppedAll: 50, lastOnline: 50, backAt, stoppedGuests: [103] });

// biome-ignore format: this is a table
test.each<[string, Record<string, object>, boolean, string | undefined]>([
  ['has not run if its node is up', { ovh1: { online: true } }, false, undefined],
  ['has run if the outage of its node has taken it down', { ovh1: outage(10) }, true, 'ovh1'],
  ['has not if that outage has taken only others', { ovh1: outage(10, 104) }, false, undefined],
  ['has run if the shutdown of its node has stopped it', { ovh1: shutDown(10) }, true, undefined],
  ['has not if the node was back after that shutdown', { ovh1: shutDown(90) }, false, undefined],
  ['is down with the node from which HA has moved it', { ovh1: { online: true }, ovh2: outage(10) }, false, 'ovh2'],
  ['is down with the first of two nodes, which has its disks', { ovh2: outage(10), ovh1: outage(20) }, true, 'ovh2'],
])('a guest that is listed as stopped %s', (_, nodes, wasRunning, downWith) => {
  const memory = blankDetectorMemory('off');
  const guest = { vmid: 103, type: 'lxc', node: 'ovh1', status: 'stopped', tags: [] };
  Object.assign(memory.world, { listedAt: 100, guests: { 103: guest } });
  Object.assign(memory.parts, { ha: { ...haDetector.initialMemory, nodes } });
  const [seen] = lastSeenIn(memory)?.guests ?? [];
  expect([seen?.wasRunning, seen?.downWith]).toEqual([wasRunning, downWith]);
});
