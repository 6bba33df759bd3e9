import { test } from 'vitest';
import { canRunThereCheck } from '../../../../handlers/checks/can-run-there.ts';
import { haCanStartCheck } from '../../../../handlers/checks/ha-can-start.ts';
import { stopStep } from '../../../../src/core/operations/guest/power.ts';
import { GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import {
  BACKUP_OF_110,
  create,
  empty,
  giveBack,
  ha,
  haRule,
  maintenance,
  move,
  ROOT_DISK,
  reboot,
  recover,
  replace,
  restore,
  start,
} from '../sample-changes.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from '../findings.ts';
import {
  aboutCluster,
  disks,
  failure,
  type Given,
  guest,
  hidden,
  itsJob,
  node,
  off,
  plan,
  preferring,
  ruled,
  ssh,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

const mayUseNetworks: Given = ({ world }) => world.permissions['/']!.push('SDN.Audit', 'SDN.Use');
const noBridge =
  (...nodes: string[]): Given =>
  ({ world }) => {
    for (const name of nodes) world.bridges[name] = ['vmbr9'];
  };
const NO_BRIDGE = refused('conflict', 'ovh2 has no bridge vmbr0');
const withBindMount = disks(103, { rootfs: `${ROOT_DISK},size=8G`, mp0: '/tank,mp=/a' });
const anyStep = stopStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: '' });
const byHa = (vmid = 103, target = 'ovh2') =>
  plan({ steps: [{ ...anyStep, causes: [{ kind: 'move', vmid, target, running: true }] }] });
const card = { net0: 'name=eth0,bridge=vmbr0' };
const lost = (config: Record<string, string> = {}, isCurrent = true) =>
  ssh({
    lostGuest: async () => ({ quorate: true, member: false, config: { ...card, ...config } }),
    reportsNodeTies: async () => isCurrent,
  });
const on2 = { node: 'ovh2' };
const everywhere = noBridge('ovh1', 'ovh2', 'ovh3', 'ovh4');
/** ovh2 has 64 GiB, and CT 103 brings 4 GiB. */
const promised = (bytes: number) => guest(117, { memoryTotal: bytes });
const nearlyFull = node('ovh2', { memoryUsed: 62 * GIB });
const in2Maintenance = node('ovh2', { hastate: 'maintenance' });
const fourGiB = { memory: '4096' };
const newVm = create({ ...on2, type: 'qemu', given: fourGiB });
const start150 = start({ ...on2, vmid: 150 });
const snippets = [{ key: 'hookscript', volid: 'local:snippets/a', storage: 'local' }] as const;
const backupWithScript = world({ archived: { [BACKUP_OF_110]: { setup: { snippets } } } });

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a guest move to a like node', move(), NOTHING],
  ['refuses a node without its bridge', move(), NO_BRIDGE, noBridge('ovh2')],
  ['gives no reasons about a hidden guest', move(), refused('conflict', /^Not done: The guest cannot run on the node that/), noBridge('ovh2'), hidden(103)],
  ['does not judge the node that it is on', move({ target: 'ovh1' }), NOTHING, noBridge('ovh1')],
  ['leaves a guest on a node that is off to another check', move(), NOTHING, noBridge('ovh2'), off('ovh1')],
  ['leaves a node in maintenance to another check', move(), NOTHING, node('ovh2', { hastate: 'maintenance' })],
  ['warns of little memory', move(), [risk('memory-tight', 103, /^(?!CT 103)/)], nearlyFull],
  ['names the guest in a larger plan', move(), [risk('memory-tight', 103, /^CT 103 robotoff: /)], nearlyFull, aboutCluster],
  ['shows no details of a hidden guest', move(), [risk('memory-tight', 103, /^A guest that you may not see\D*$/)], nearlyFull, hidden(103)],
  ['does not judge memory guest by guest when a node returns', [giveBack(on2), move()], NOTHING, nearlyFull],
  ['does not at the end of a maintenance either', [maintenance({ ...on2, enable: false }), move()], NOTHING, nearlyFull],
  ['lets the guests of an emptied node fill another exactly', [empty(), move()], NOTHING, promised(60 * GIB), nearlyFull],
  ['warns of a byte more', [empty(), move()], [risk('memory:ovh2', null)], promised(60 * GIB + 1)],
  ['does not for a target that gets only stopped guests', [empty(), move({ vmid: 110, running: false })], NOTHING, promised(65 * GIB)],
  ['does not add up for a single move', move(), NOTHING, promised(65 * GIB)],
  ['refuses to move a bind mount', move(), refused('conflict', 'mp0'), withBindMount],
  ['only warns where that fails a move by HA', move(), [risk('move-may-fail', 103, 'to ovh2', 'mp0')], withBindMount, byHa()],
  ['refuses where HA moves another guest', move(), refused('conflict', 'mp0'), withBindMount, byHa(110)],
  ['refuses where HA moves it elsewhere', move(), refused('conflict', 'mp0'), withBindMount, byHa(103, 'ovh3')],
  ['refuses a move by HA that leaves the guest down', move(), NO_BRIDGE, noBridge('ovh2'), byHa()],
  ['recovers a guest that can run there', recover(), NOTHING, lost()],
  ['only warns of a recovery without its bridge', recover(), [risk('may-not-start', 103, 'no bridge vmbr0')], lost(), noBridge('ovh3')],
  ['says that a recovered guest is tied to its node', recover(), [risk('tied-to-node', 103, 'mp0')], lost({ mp0: '/tank,mp=/a' })],
  ['does not take unread settings for harmless', recover(), [risk('may-not-start', 103, 'cannot be checked: timeout')], ssh({ lostGuest: async () => failure() })],
  ['says what an old node program does not report', recover(), [risk('ties-unread', 103, 'lxc.mount.entry')], lost({}, false)],
  ['creates a guest where its bridge is', create({ ...on2, given: card }), NOTHING],
  ['refuses to create one without it, on any node', create({ ...on2, given: card }), NO_BRIDGE, everywhere],
  ['calls a missing right by that name', create({ ...on2, given: card }), refused('no-privilege', 'SDN.Use'), world({ permissions: { '/': ['Sys.Audit', 'SDN.Audit'] } })],
  ['refuses a restore where another node could run it', restore(on2), NO_BRIDGE, noBridge('ovh2')],
  ['restores the data of a guest that no node can run', restore(on2), [risk('may-not-start', null, 'no bridge vmbr0')], everywhere],
  ['does not where it is to be started', [restore(on2), start({ ...on2, vmid: 150 })], NO_BRIDGE, everywhere],
  ['does not in the place of a guest', replace(), refused('conflict', 'ovh1 has no bridge'), everywhere],
  ['passes on the advice of the obstacle', move(), refused('conflict', 'Next: free memory on ovh2'), node('ovh2', { memoryUsed: 64 * GIB })],
  ['counts a node as back that the plan returns', [giveBack(on2), move()], NOTHING, underHa(103), in2Maintenance],
  ['counts one as back whose maintenance it ends', [maintenance({ ...on2, enable: false }), move()], NOTHING, underHa(103), in2Maintenance],
  ['counts a node as away whose maintenance the plan begins', [maintenance(on2), move()], refused('conflict', 'HA starts nothing on ovh2'), underHa(103)],
  ['leaves the rules of HA to HA where that moves it', move(), NOTHING, underHa(103), in2Maintenance, byHa()],
  ['warns that HA moves it back', move(), [risk('ha-failback', 103, 'ovh4')], ruled(103, { ovh4: 2, ovh1: 1, ovh2: 1 }), off('ovh4')],
  ['does not in a plan for a whole node', [empty(), move()], NOTHING, ruled(103, { ovh4: 2, ovh1: 1, ovh2: 1 }), off('ovh4')],
  ['keeps other warnings in such a plan', [empty(), move()], [risk('snippet', 103)], guest(103, { snippets }), unanswered('contents')],
  ['adds up the memory only of its targets', [empty(), move({ target: 'ovh4' })], NOTHING, promised(65 * GIB)],
  ['says that a recovered container needs a device', recover(), [risk('tied-to-node', 103, 'dev0')], lost({ dev0: '/dev/ttyUSB0' })],
  ['keeps the code of another warning of a recovery', recover(), [risk('memory-tight', 103)], lost(), node('ovh3', { memoryUsed: 62 * GIB })],
  ['starts no new VM without free memory', [newVm, start150], refused('conflict', 'has 2 GiB free'), nearlyFull],
  ['makes one that is not started', [newVm, start()], NOTHING, nearlyFull],
  ['starts a new container all the same', [create({ ...on2, given: fourGiB }), start150], NOTHING, nearlyFull],
  ['warns where a restored one is started', [restore({ ...on2, given: fourGiB }), start150], [risk('memory-tight', null)], nearlyFull],
  ['counts the memory that a replaced VM gives back', [replace({ ...on2, vmid: 117, type: 'qemu', given: fourGiB }), start({ ...on2, vmid: 117 })], NOTHING, nearlyFull],
  ['restores nothing without a right, on whichever node', restore({ ...on2, given: card }), refused('no-privilege'), world({ permissions: { '/': ['Sys.Audit', 'SDN.Audit'] } })],
  ['restores a new guest without its hook script', restore(), NOTHING, backupWithScript, unanswered('contents')],
  ['does not where the guest uses it there today', replace(), NOTHING, backupWithScript, unanswered('contents'), guest(110, { snippets })],
  ['leaves an unknown target to another check', move({ target: 'ovh9' }), NOTHING],
  ['says nothing of guests that are not listed', [move({ vmid: 999 }), recover({ vmid: 999 })], NOTHING],
  ['counts a node as away that the plan empties', [empty(on2), move()], refused('conflict', 'HA starts nothing on ovh2'), underHa(103)],
  ['counts one as away that it reboots', [reboot(on2), move()], refused('conflict', 'HA starts nothing on ovh2'), underHa(103)],
  ['keeps the warnings of a move by HA', move(), [risk('memory-tight', 103)], nearlyFull, byHa()],
])('the check can-run-there %s', (_name, changes, finds, ...given) =>
  expectFindings(canRunThereCheck, changes, finds, mayUseNetworks, ...given),
);

test('the check can-run-there does not for the return of another node', () =>
  expectFindings(
    canRunThereCheck,
    [giveBack({ node: 'ovh4' }), maintenance({ node: 'ovh4', enable: false }), move()],
    refused('conflict', 'HA starts nothing on ovh2'),
    mayUseNetworks,
    underHa(103),
    in2Maintenance,
  ));

test('the check can-run-there says that a recovered VM needs a card of its node', () =>
  expectFindings(
    canRunThereCheck,
    recover({ vmid: 200, from: 'ovh3', target: 'ovh4' }),
    [risk('tied-to-node', 200, 'hostpci0')],
    mayUseNetworks,
    lost({ hostpci0: '01:00.0', net0: 'virtio,bridge=vmbr0' }),
  ));

test('the check can-run-there warns of the hook script for a restore in place', () =>
  expectFindings(
    canRunThereCheck,
    replace(),
    [risk('snippet', 110)],
    mayUseNetworks,
    backupWithScript,
    unanswered('contents'),
    guest(110, { snippets: [{ ...snippets[0]!, volid: 'local:snippets/b' }] }),
  ));

test('the check can-run-there finds the move by HA among other steps and causes', () =>
  expectFindings(
    canRunThereCheck,
    move(),
    [risk('move-may-fail', 103)],
    mayUseNetworks,
    withBindMount,
    plan({
      steps: [
        anyStep,
        { ...anyStep, causes: [110, 103].map((vmid) => ({ kind: 'move', vmid, target: 'ovh2', running: true })) },
      ],
    }),
  ));

test('the check can-run-there says what an old node program does not report of a VM', () =>
  expectFindings(
    canRunThereCheck,
    recover({ vmid: 200, from: 'ovh3', target: 'ovh4' }),
    [risk('ties-unread', 200, 'cloud-init')],
    mayUseNetworks,
    lost({ net0: 'virtio,bridge=vmbr0' }, false),
  ));

test('the check can-run-there does not warn of a script that the guest uses beside another', () =>
  expectFindings(
    canRunThereCheck,
    replace(),
    NOTHING,
    mayUseNetworks,
    backupWithScript,
    unanswered('contents'),
    guest(110, { snippets: [{ ...snippets[0]!, volid: 'local:snippets/b' }, ...snippets] }),
  ));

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
