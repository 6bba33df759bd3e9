import { test } from 'vitest';
import { mirroredDisksCheck } from '../../../handlers/checks/mirrored-disks.ts';
import { HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { ZfsSnapshot } from '../../../src/core/node-program/nodes.ts';
import type { RequestRecord, RequestState } from '../../../src/core/plans/request.ts';
import { zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import {
  disks,
  failure,
  type Given,
  guest,
  hidden,
  inContext,
  itsJob,
  planWith,
  ssh,
  storage,
  world,
} from '../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, refused } from './findings.ts';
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

/** 103 has no replica, and moves to ovh2, unless a row says otherwise. */
const [FIRST, SECOND] = ['local-zfs:subvol-103-disk-0', 'local-zfs:subvol-103-disk-1'];
const replicated = itsJob({ guest: 103 });
const asVm = [itsJob({ guest: 110 }), guest(103, { type: 'qemu' }), disks(103, { scsi0: FIRST, scsi1: SECOND })];
const lost = (...words: (string | RegExp)[]) => refused('conflict', ...words);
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
  ['refuses for a snapshot on one of two disks', move(), lost('(autosnap_daily)', 'replication add vmid:103 target:ovh2', 'vm shutdown vmid:103'), sanoid],
  ['names the newest, each once', move(), lost('(a, b and 2 more)'), nodeHas(on(0, 'a'), on(1, 'a'), on(0, 'b', 2), on(0, 'c', 3), on(0, 'd', 4))],
  ['finds none where there are none', move(), NOTHING, nodeHas()],
  ['leaves out those of Proxmox', move(), NOTHING, nodeHas(on(0, 'before'), on(0, '__replicate_103-0_1__'), on(0, '__migration__')), world({ snapshots: { 103: [ofProxmox] } })],
  ['lets a stopped VM take them along', move({ running: false }), NOTHING, sanoid],
  ['lets a container take them along', move(), NOTHING, sanoid, guest(103, { type: 'lxc' })],
  ['lets replication take them along', toReplica, NOTHING, sanoid, replicated],
  ['finds that replication among other jobs', toReplica, NOTHING, sanoid, replicated, alsoReplicatedTo('ovh4')],
  ['does not count the replication of another guest', toReplica, lost('(autosnap_daily)'), sanoid],
  ['leaves a shared pool alone', move(), NOTHING, sanoid, storage('local-zfs', { shared: true })],
  ['does not ask about a disk beside a ZFS pool', move(), NOTHING, ssh({}), storage('local-zfs', { type: 'lvmthin' }), storage('tank')],
  ['refuses for a snapshot of two disks, of which one is mirrored', toReplica, lost('(a)'), nodeHas(on(0, 'a'), on(1, 'a')), disks(103, { scsi0: FIRST, scsi1: `${SECOND},replicate=0` }), replicated],
  ['knows that HA moves it to its replica', move({ target: undefined }), NOTHING, sanoid, replicated],
  ['names a disk that replication leaves out', toReplica, lost('(autosnap_daily)', 'Skip replication for scsi1'), sanoid, disks(103, { scsi0: FIRST, scsi1: `${SECOND},replicate=0` }), replicated],
  ['does not mind the replicated disk beside it', toReplica, NOTHING, sanoid, disks(103, { scsi0: `${FIRST},replicate=0`, scsi1: SECOND }), replicated],
  ['knows that an unused disk is not mirrored', move(), NOTHING, sanoid, disks(103, { scsi0: FIRST, unused0: SECOND })],
  ['knows that the TPM state is not mirrored', move(), NOTHING, sanoid, disks(103, { scsi0: FIRST, tpmstate0: SECOND })],
  ['does not ask about other storages', move(), NOTHING, ssh({}), storage('local-zfs', { type: 'lvmthin' })],
  ['advises no replica that cannot be made', move(), lost(/^(?!.*replicat).*vm shutdown/), sanoid, storage('thin', { type: 'lvmthin' }), disks(103, { scsi0: 'thin:vm-103-disk-0', scsi1: SECOND })],
  ['refuses where HA chooses the node, and there is no replica', move({ target: undefined }), lost('(autosnap_daily)'), sanoid],
  ['says in one line that it cannot look without SSH', [move(), move()], [fact('Not checked', 'cannot be seen')]],
  ['needs no SSH for a move to the replica', toReplica, NOTHING, replicated],
  ['does not take no answer for no snapshots', move(), [fact('Not checked', 'cannot be seen')], ssh({ zfsSnapshots: async () => failure() })],
  ['names neither a hidden VM nor its snapshots', move(), lost(/^(?!.*(103|autosnap))/), sanoid, hidden(103)],
])('the check mirrored-disks %s', (_name, changes, finds, ...given) => expectFindings(mirroredDisksCheck, changes, finds, ...asVm, ...given));

/** It was asked for three hours ago, and approved two hours ago. */
const approved = (state: RequestState, withoutZfsSnapshots: number[]): Given =>
  inContext((context) => {
    const hoursAgo = (hours: number) => context.clock.now() - toMs(hours * HOUR);
    const request = {
      state,
      createdAt: hoursAgo(3),
      votes: [{ at: hoursAgo(2) }],
      plan: planWith({ withoutZfsSnapshots }),
    };
    return { approved: request as unknown as RequestRecord };
  });
const GOES = [fact('Deleted by the move')];

// biome-ignore format: this is a table
test.each<Row>([
  ['a timer’s snapshot since then is no obstacle', move(), GOES, nodeHas(on(0, 'autosnap_hourly', 1), on(0, 'zrepl_1', 1)), approved('approved', [103])],
  ['one made by hand since then is', move(), lost('(by-hand)'), nodeHas(on(0, 'autosnap_hourly', 1), on(0, 'by-hand', 1)), approved('running', [103])],
  ['a timer’s snapshot between the plan and the approval is', move(), lost('(autosnap_hourly)'), nodeHas(on(0, 'autosnap_hourly', 2.5)), approved('approved', [103])],
  ['older ones are, where the plan had relied on a replica or could not look', move(), lost('(autosnap_daily)'), nodeHas(on(0, 'autosnap_hourly', 1), on(0, 'autosnap_daily', 24)), approved('running', [])],
  ['one that the plan has not found is new, whatever the node’s clock says', move(), GOES, nodeHas(on(0, 'autosnap_hourly', 4)), approved('approved', [103])],
  ['so is one that the last check has not found', move(), GOES, nodeHas(on(0, 'autosnap_hourly', 2.5)), approved('running', [103])],
])('after an approval, %s', (_name, changes, finds, ...given) => expectFindings(mirroredDisksCheck, changes, finds, ...asVm, ...given));
