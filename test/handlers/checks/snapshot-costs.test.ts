import { test } from 'vitest';
import { snapshotCostsCheck } from '../../../handlers/checks/snapshot-costs.ts';
import { disks, guest, jointly, storage, unanswered } from '../../support/commands/scenario.ts';
import { san, vmOnSan } from '../snapshot/qcow2-guests.ts';
import { expectFindings, fact, NOTHING, type Row, refused, risk } from './findings.ts';
import { snapshot, start } from './sample-changes.ts';

const [first, second] = [snapshot({ vmid: 301 }), snapshot({ vmid: 302 })];
const deletion = snapshot({ vmid: 301, how: 'delete' });
const together = jointly(first, second);
const reserves = (...words: string[]) => fact('Reserved for snapshots', ...words);
const LITTLE_ROOM = risk('little-room', null, 'tenth of san');
const moreDisks = { scsi1: 'san:vm-301-disk-1.qcow2,size=50G', scsi2: 'local-zfs:vm-301-disk-0,size=9G' };
const leftOut = { unused0: 'san:vm-301-disk-1.qcow2,size=50G', ide2: 'san:vm-301-cloudinit.qcow2,media=cdrom,size=1G' };

// biome-ignore format: this is a table
test.each<Row>([
  ['names the size, without a danger while a tenth stays free', first, [reserves('200 GiB on san', '300 GiB free')], san(300)],
  ['warns if less stays free', first, [LITTLE_ROOM, reserves('200 GiB')], san(299)],
  ['refuses a snapshot that cannot fit', first, refused('conflict', '200 GiB on san', '199 GiB free'), san(199)],
  ['adds up the disks on that storage', first, [reserves('250 GiB')], vmOnSan(301, moreDisks)],
  ['leaves out what a snapshot does not hold', first, [reserves('200 GiB')], vmOnSan(301, leftOut)],
  ['adds up the snapshots of a plan, across nodes', [first, second], [LITTLE_ROOM, reserves('400 GiB on san')], san(450)],
  ['adds up the guests of a request for several', first, [LITTLE_ROOM, reserves('400 GiB on san')], san(450), together],
  ['lets the first of several guests go on if it fits', first, [LITTLE_ROOM, reserves('400 GiB')], san(399), together],
  ['refuses the one that no longer fits after it', second, refused('conflict', '400 GiB on san', '399 GiB free'), san(399), together],
  ['does not refuse the first for what it does after the second', first, [LITTLE_ROOM, reserves('400 GiB')], san(399), jointly(first, second, start({ vmid: 301 }))],
  ['counts the local storages of two nodes apart', [first, second], [reserves('200 GiB on san of ovh1'), reserves('200 GiB on san of ovh2')], san(450, { shared: false })],
  ['says so if the free space is unknown', first, [reserves('200 GiB', 'unknown')], san(undefined)],
  ['never stands in the way of a deletion', deletion, NOTHING, san(0)],
  ['says nothing of volume chains on NFS', first, NOTHING, san(1, { type: 'nfs' })],
  ['says nothing of a vendor’s storage', first, NOTHING, san(1, { type: 'drbd', hasVolumeChains: undefined })],
  ['lets a token that may not see storages go on', first, NOTHING, unanswered('storages')],
])('the check snapshot-costs %s', (_name, changes, finds, ...given) =>
  expectFindings(snapshotCostsCheck, changes, finds, san(800), vmOnSan(301), vmOnSan(302, {}, 'ovh2'), ...given),
);

const HALTS = [fact('VM 301', 'will not respond')];
const onNas = (vmid: number) => vmOnSan(vmid, { scsi0: 'local-zfs:vm-1-disk-0', scsi1: `nas:${vmid}/disk.qcow2` });

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of one qcow2 image among other disks', first, HALTS],
  ['warns of a deletion too', deletion, HALTS],
  ['names each VM once', [first, deletion, second], [fact(': VM 301 g301, VM 302 g302 will not')]],
  ['leaves out a VM that is off', [first, second], [fact(': VM 302 g302 will not')], guest(301, { status: 'stopped' })],
  ['leaves out an unused image', first, NOTHING, disks(301, { scsi0: 'local-zfs:vm-301-disk-0', unused0: 'nas:301/disk.qcow2' })],
])('the check snapshot-costs %s', (_name, changes, finds, ...given) =>
  expectFindings(snapshotCostsCheck, changes, finds, storage('nas', { type: 'nfs' }), onNas(301), onNas(302), ...given),
);
