import { test } from 'vitest';
import { roomForAllCheck } from '../../../handlers/checks/room-for-all.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';
import { all, disks, guest, jointly, node, ssh, storage, unanswered } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { recover, resize, resizeDisk, start } from './sample-changes.ts';

/** CT 301 and 302 are stopped on ovh1, which has 44 of its 64 GiB free. Each has 30 GiB, and a disk of 10 GiB on `tank`. */

const sized = (vmid: number) =>
  all(guest(vmid, { memoryTotal: 30 * GIB }), disks(vmid, { rootfs: `tank:subvol-${vmid}-disk-0,size=10G` }));
const [start1, start2] = [start({ vmid: 301 }), start({ vmid: 302 })];
const starts = jointly(start1, start2);
const [grow1, grow2] = [resizeDisk({ vmid: 301, bytes: 70 * GIB }), resizeDisk({ vmid: 302, bytes: 70 * GIB })];
const grows = jointly(grow1, grow2);
const [resize1, resize2] = [resize(301, { memory: 40_960 }), resize(302, { memory: 40_960 })];
const [recover1, recover2] = [recover({ vmid: 301 }), recover({ vmid: 302 })];
const lost = ssh({ lostGuest: async () => ({ quorate: true, member: false, config: { memory: '30720' } }) });
const secondOnOvh2 = guest(302, { node: 'ovh2' });

// biome-ignore format: this is a table
test.each<Row>([
  ['warns already the first of two guests that do not fit together', start1, [risk('node-memory', 301, '60 GiB of memory', 'ovh1 has 44 GiB free')], starts],
  ['only warns the second too', start2, [risk('node-memory', 302, '60 GiB')], starts],
  ['says nothing where they just fit', start2, NOTHING, starts, guest(301, { memoryTotal: 14 * GIB })],
  ['leaves a guest that is alone on its node to its own check', start1, NOTHING, starts, secondOnOvh2, guest(301, { memoryTotal: 50 * GIB })],
  ['does not count a guest that cannot be read', start2, NOTHING, starts, unanswered('guestDetail', 301)],
  ['does not take unknown memory for none', start2, NOTHING, starts, node('ovh1', { memoryTotal: 0 })],
  ['refuses more memory than the node has in all', resize2, refused('conflict', '80 GiB of memory', '64 GiB in all'), jointly(resize1, resize2)],
  ['lets the first disk grow', grow1, NOTHING, grows],
  ['refuses the disk that no longer fits', grow2, refused('conflict', '120 GiB of space', 'tank of ovh1 has 100 GiB free'), grows],
  ['counts the local storages of two nodes apart', grow2, NOTHING, grows, secondOnOvh2],
  ['adds up a shared storage across nodes', grow2, refused('conflict', '120 GiB', 'storage tank has'), grows, secondOnOvh2, storage('tank', { shared: true })],
  ['counts recovered guests once, on their new node', recover1, [risk('memory-tight', 301, '60 GiB', 'ovh3 has 34 GiB free')], lost, jointly(recover1, start1, recover2, start2)],
])('the check room-for-all %s', (_name, changes, finds, ...given) =>
  expectFindings(roomForAllCheck, changes, finds, storage('tank'), sized(301), sized(302), ...given),
);
