import { expect, test } from 'vitest';
import { mirroredDisksCheck } from '../../../handlers/checks/mirrored-disks.ts';
import type { ZfsSnapshot } from '../../../src/core/node-program/nodes.ts';
import { zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import {
  disks,
  failure,
  type Given,
  guest,
  hidden,
  itsJob,
  ssh,
  storage,
  world,
} from '../../support/commands/scenario.ts';
import { expectFindings, fact, findingsOf, NOTHING, type Row, risk } from './findings.ts';
import { move } from './sample-changes.ts';

const volumeOf = (disk: number) => ({
  dataset: `rpool/data/subvol-103-disk-${disk}`,
  volume: `subvol-103-disk-${disk}`,
});
const on = (disk: number, name: string, hours = 1) => zfsSnapshot(name, hours, { ...volumeOf(disk), role: '' });

function nodeHas(...snapshots: ZfsSnapshot[]) {
  const volumes = [0, 1].map((disk) => ({ ...volumeOf(disk), storage: 'local-zfs', role: '', used: 0 }));
  return ssh({ zfsSnapshots: async () => ({ vmid: 103, here: true, volumes, snapshots }) });
}

/** 103 is replicated to ovh3, and moves to ovh2 unless a row says otherwise. */
const [FIRST, SECOND] = ['local-zfs:subvol-103-disk-0', 'local-zfs:subvol-103-disk-1'];
const asVm = [guest(103, { type: 'qemu' }), disks(103, { scsi0: FIRST, scsi1: SECOND })];
const lost = (...words: (string | RegExp)[]) => [risk('zfs-snapshots-lost', 103, ...words)];
const sanoid = nodeHas(on(1, 'autosnap_daily'));
const toReplica = move({ target: 'ovh3' });
const alsoReplicatedTo =
  (target: string): Given =>
  ({ world }) => {
    world.jobs = [...world.jobs, { ...world.jobs[0]!, id: '103-1', target }];
  };
const ofProxmox = { name: 'before', description: '', taken: 1, usable: true, memory: false } as never;

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of a snapshot on one of two disks', move(), lost('VM 103', '(autosnap_daily)'), sanoid],
  ['names the newest, each once and without items', move(), lost(/\(a, b and 2 more\)[^[]*$/), nodeHas(on(0, 'a'), on(1, 'a'), on(0, 'b', 2), on(0, 'c', 3), on(0, 'd', 4))],
  ['finds none where there are none', move(), NOTHING, nodeHas()],
  ['leaves out those of Proxmox', move(), NOTHING, nodeHas(on(0, 'before'), on(0, '__replicate_103-0_1__')), world({ snapshots: { 103: [ofProxmox] } })],
  ['lets a stopped VM take them along', move({ running: false }), NOTHING, sanoid],
  ['lets a container take them along', move(), NOTHING, sanoid, guest(103, { type: 'lxc' })],
  ['lets replication take them along', toReplica, NOTHING, sanoid],
  ['finds that replication among other jobs', toReplica, NOTHING, sanoid, alsoReplicatedTo('ovh4')],
  ['does not count the replication of another guest', toReplica, lost('(autosnap_daily)'), sanoid, itsJob({ guest: 110 })],
  ['leaves a shared pool alone', move(), NOTHING, sanoid, storage('local-zfs', { shared: true })],
  ['does not ask about a disk beside a ZFS pool', move(), NOTHING, ssh({}), storage('local-zfs', { type: 'lvmthin' }), storage('tank')],
  ['warns of a snapshot of two disks, of which one is mirrored', toReplica, lost('(a)'), nodeHas(on(0, 'a'), on(1, 'a')), disks(103, { scsi0: FIRST, scsi1: `${SECOND},replicate=0` })],
  ['knows that HA moves it to its replica', move({ target: undefined }), NOTHING, sanoid],
  ['warns of a disk that replication leaves out', toReplica, lost('(autosnap_daily)'), sanoid, disks(103, { scsi0: FIRST, scsi1: `${SECOND},replicate=0` })],
  ['does not mind the replicated disk beside it', toReplica, NOTHING, sanoid, disks(103, { scsi0: `${FIRST},replicate=0`, scsi1: SECOND })],
  ['knows that an unused disk is not mirrored', move(), NOTHING, sanoid, disks(103, { scsi0: FIRST, unused0: SECOND })],
  ['knows that the TPM state is not mirrored', move(), NOTHING, sanoid, disks(103, { scsi0: FIRST, tpmstate0: SECOND })],
  ['does not ask about other storages', move(), NOTHING, ssh({}), storage('local-zfs', { type: 'lvmthin' })],
  ['is silent without SSH', move(), NOTHING],
  ['does not take no answer for no snapshots', move(), [fact('Not checked', 'if it has any')], ssh({ zfsSnapshots: async () => failure() })],
  ['names neither a hidden VM nor its snapshots', move(), lost(/^(?!.*(103|autosnap))/), sanoid, hidden(103)],
])('the check mirrored-disks %s', (_name, changes, finds, ...given) => expectFindings(mirroredDisksCheck, changes, finds, ...asVm, ...given));

test.each([
  [['autosnap_daily', 'zrepl_1'], true],
  [['autosnap_daily', 'by-hand'], false],
])('the loss of the snapshots %j leaves an earlier approval valid: %s', async (names, isForeseen) => {
  const snapshots = nodeHas(...names.map((name) => on(0, name)));
  expect(await findingsOf(mirroredDisksCheck, [move()], [...asVm, snapshots])).toMatchObject([
    { risks: [{ isForeseen }] },
  ]);
});
