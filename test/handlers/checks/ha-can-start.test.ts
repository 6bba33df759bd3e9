import { test } from 'vitest';
import { haCanStartCheck } from '../../../handlers/checks/ha-can-start.ts';
import { switchReplicationStep } from '../../../src/core/operations/replication.ts';
import { job } from '../../support/commands/fake-cluster-reader.ts';
import {
  arm,
  disks,
  hidden,
  inContext,
  itsJob,
  mayUseNetworks,
  noBridge,
  off,
  planWith,
  preferring,
  ruled,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { ha, haRule } from './sample-changes.ts';

const add = ha({ how: 'add' });
const rule = (priorities: Record<string, number>, strict = true) => haRule({ home: preferring(priorities, strict) });
const withReplica = { ovh1: 2, ovh3: 1 };
const alone = world({ jobs: [] });
const NO_DISKS = [risk('ha-no-disks', 103, 'to ovh2', 'does not start')];
const paused = itsJob({ disabled: true });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a guest that HA may move only to its replica', [add, rule(withReplica)], NOTHING],
  ['warns where HA may choose a node without its disks', add, NO_DISKS],
  ['warns where HA does so once the others have failed', [add, rule(withReplica, false)], NO_DISKS],
  ['refuses a guest without a replica', add, refused('conflict', 'only on ovh1', 'replication add', 'target:ovh2'), alone],
  ['proposes a node that is up for that', add, refused('conflict', 'target:ovh3'), alone, off('ovh2')],
  ['proposes a node of its architecture for that', add, refused('conflict', 'target:ovh3'), alone, arm('ovh2')],
  ['proposes no replica where all others are of another architecture', add, refused('conflict', 'aarch64', 'use Proxmox'), alone, arm('ovh1')],
  ['warns where HA may choose a replica of another architecture', rule(withReplica), [risk('ha-no-disks', 103, 'to ovh3', 'aarch64')], arm('ovh3'), underHa(103)],
  ['refuses one whose job is paused', add, refused('conflict', 'only ovh3 may still have', 'replication enable'), paused],
  ['says what the node of its replica lacks', add, refused('conflict', 'ovh3 has no bridge vmbr0'), noBridge('ovh3')],
  ['only warns of a guest that is under HA already', ha({ state: 'started' }), NO_DISKS, alone, underHa(103)],
  ['says nothing where only the failback is switched off', ha({ failback: false }), NOTHING, paused, underHa(103)],
  ['says that a paused replica starts with old data', rule(withReplica), [risk('ha-no-disks', 103, 'to ovh3', /there it (?!does not)/)], paused, underHa(103)],
  ['says nothing of a rule that stays as it is', rule({ ovh2: 1 }), NOTHING, ruled(103, { ovh2: 1 }, true)],
  ['says nothing of a guest that leaves HA', [haRule({ vmids: [] }), ha({ how: 'remove' })], NOTHING, ruled(103, withReplica, true)],
  ['says nothing of one that HA is to ignore', [haRule({ vmids: [] }), ha({ state: 'ignored' })], NOTHING, ruled(103, withReplica, true)],
  ['says nothing of one that it ignores already', ha({ failback: true }), NOTHING, underHa(103, { requested: 'ignored' })],
  ['warns where it is to manage that one again', ha({ state: 'started' }), NO_DISKS, underHa(103, { requested: 'ignored' })],
  ['counts a strict rule of one node as leaving HA', rule({ ovh1: 1 }), [risk('ha-one-node', 103), action('ha.remove', 'disruptive', 103)], ruled(103, withReplica, true)],
  ['does not where it had one node before', rule({ ovh3: 1 }), NOTHING, ruled(103, { ovh1: 1 }, true)],
  ['does not for a guest that is new to HA', [add, rule({ ovh1: 1 })], NOTHING],
  ['does not for a rule that is not strict', rule({ ovh1: 1 }, false), NO_DISKS, ruled(103, withReplica, true)],
  ['follows a guest into a group', [haRule({ home: preferring(withReplica, true), vmids: undefined }), ha({ group: 'web' })], NOTHING, underHa(103)],
  ['shows no details of a hidden guest', add, [risk('ha-no-disks', 103, /^A guest that you may not see/)], hidden(103)],
  ['does not take the job of another guest for its own', add, refused('conflict', 'target:ovh2'), world({ jobs: [job('110-0', 'ovh1', 'ovh4')] })],
  ['proposes no replication where that is not what lacks', add, refused('conflict', /^(?!.*replication add)/), noBridge('ovh3')],
  ['refuses only the guest that is new to HA', [ha({ state: 'started' }), ha({ how: 'add', vmid: 110 })], refused('conflict', 'vmid:110'), alone, underHa(103)],
  ['ends no failover of a guest that HA has ignored', [rule({ ovh1: 1 }), ha({ state: 'started' })], NOTHING, underHa(110), underHa(103, { requested: 'ignored' })],
])('the check ha-can-start %s', (_name, changes, finds, ...given) =>
  expectFindings(haCanStartCheck, changes, finds, mayUseNetworks, ...given),
);

test('the check ha-can-start prefers a paused job to another for its advice', () =>
  expectFindings(
    haCanStartCheck,
    add,
    refused('conflict', 'only ovh4 may still have'),
    mayUseNetworks,
    world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4', { disabled: true })] }),
    noBridge('ovh3'),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['proposes the first node where all others are off', ha({ how: 'add' }), refused('conflict', 'target:ovh2'), off('ovh2', 'ovh3', 'ovh4')],
  ['goes by the last of two orders to HA', [ha({ state: 'ignored' }), ha({ state: 'started' })], [risk('ha-no-disks', 103)], underHa(103)],
  ['has no node to propose in a cluster of one', ha({ how: 'add' }), NOTHING, ({ world }) => world.nodes.splice(1)],
])('the check ha-can-start %s', (_name, changes, finds, ...given) =>
  expectFindings(haCanStartCheck, changes, finds, mayUseNetworks, world({ jobs: [] }), ...given),
);

test('the check ha-can-start passes on the advice for a disk that no replication copies', () =>
  expectFindings(
    haCanStartCheck,
    ha({ how: 'add' }),
    refused('conflict', 'the number 999', 'Next: move that disk'),
    mayUseNetworks,
    world({ jobs: [] }),
    disks(103, { rootfs: 'local-zfs:subvol-999-disk-0' }),
  ));

// biome-ignore format: this is a table
test.each([
  ['nothing of a failback whose run has replicated the guest', switchReplicationStep('103-0', false), NOTHING],
  ['what a failback risks if its run has replicated another guest', switchReplicationStep('110-0', false), NO_DISKS],
  ['what a failback risks if its run has disabled the job', switchReplicationStep('103-0', true), NO_DISKS],
])('the check ha-can-start says %s', (_name, step, finds) =>
  expectFindings(haCanStartCheck, ha({ failback: true }), finds, mayUseNetworks, underHa(103), inContext(() => ({ previous: planWith({ steps: [step] }) }))),
);

test('the check ha-can-start advises no replica for a guest that a bind mount ties to its node', () =>
  expectFindings(
    haCanStartCheck,
    add,
    refused('conflict', 'mp0 is /mnt/photos of ovh1, which does not move along', 'shared=1'),
    mayUseNetworks,
    alone,
    disks(103, { rootfs: 'local-zfs:subvol-103-disk-0', mp0: '/mnt/photos' }),
  ));
