import { test } from 'vitest';
import { replicaTargetEmptyCheck } from '../../../handlers/checks/replica-target-empty.ts';
import { disks, off, storage, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused } from './findings.ts';
import { create, ROOT_DISK, replication } from './sample-changes.ts';

const remove = replication({ how: 'remove', does: ['deletes', 'ends-failover'] });
const add = replication({ how: 'add', job: '103-1', target: 'ovh2' });

const left = (vmid: number, on = 'local-zfs') =>
  world({
    contents: {
      [`ovh2/${on}`]: [
        { volid: `${on}:subvol-${vmid}-disk-4`, content: 'rootdir', vmid, size: 1, at: 0, protected: false },
      ],
    },
  });
const addFor150 = replication({ how: 'add', vmid: 150, job: '150-0', target: 'ovh2' });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a target that has only disks of others', add, NOTHING, left(104)],
  ['refuses one that has a disk with the number', add, refused('conflict', 'ovh2 already has local-zfs:subvol-103-disk-4'), left(103)],
  ['lets a job be renewed', [replication({ how: 'remove', job: '103-1' }), add], NOTHING, left(103)],
  ['refuses although another job is removed', [remove, add], refused('conflict', 'already has'), left(103)],
  ['does not look on a storage whose disk is left out', add, NOTHING, storage('tank'), left(103, 'tank'), disks(103, { rootfs: ROOT_DISK, mp0: 'tank:subvol-103-disk-1,replicate=0' })],
  ['does not take an unread storage for an empty one', add, refused('unavailable', 'timeout'), unanswered('contents')],
])('the check replica-target-empty %s', (_name, ...row) => expectFindings(replicaTargetEmptyCheck, ...row));

test('the check replica-target-empty goes by the storages of a guest that is yet to be made', () =>
  expectFindings(
    replicaTargetEmptyCheck,
    [create({ vmid: 151 }), create({ given: { rootfs: 'tank:8' } }), addFor150],
    refused('conflict', 'tank:subvol-150-disk-4'),
    storage('tank'),
    left(150, 'tank'),
  ));

test('the check replica-target-empty leaves a guest on a node that is off to another check', () =>
  expectFindings(
    replicaTargetEmptyCheck,
    replication({ how: 'add', job: '103-1', target: 'ovh2' }),
    NOTHING,
    off('ovh1'),
    unanswered('contents'),
  ));
