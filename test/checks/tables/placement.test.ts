import { canRunThereCheck } from '../../../handlers/checks/can-run-there.ts';
import { haCanStartCheck } from '../../../handlers/checks/ha-can-start.ts';
import { stopStep } from '../../../src/core/operations/guest/power.ts';
import { GIB } from '../../support/views/fake-cluster-reader.ts';
import {
  create,
  empty,
  giveBack,
  ha,
  haRule,
  maintenance,
  move,
  ROOT_DISK,
  recover,
  replace,
  restore,
  start,
} from './changes.ts';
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
  underHa,
  world,
} from './given.ts';
import { action, NOTHING, refused, risk, table } from './table.ts';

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

// biome-ignore format: this is a table
table(canRunThereCheck, [
  ['lets a guest move to a like node', move(), NOTHING],
  ['refuses a node without its bridge', move(), NO_BRIDGE, noBridge('ovh2')],
  ['gives no reasons about a hidden guest',
    move(), refused('conflict', /^Not done: It cannot run where/), noBridge('ovh2'), hidden(103)],
  ['does not judge the node that it is on', move({ target: 'ovh1' }), NOTHING, noBridge('ovh1')],
  ['leaves a guest on a node that is off to another check', move(), NOTHING, noBridge('ovh2'), off('ovh1')],
  ['leaves a node in maintenance to another check', move(), NOTHING, node('ovh2', { hastate: 'maintenance' })],
  ['warns of little memory', move(), [risk('memory-tight', 103, /^(?!CT 103)/)], nearlyFull],
  ['names the guest in a larger plan',
    move(), [risk('memory-tight', 103, /^CT 103 robotoff: /)], nearlyFull, aboutCluster],
  ['shows no details of a hidden guest',
    move(), [risk('memory-tight', 103, /^A guest that you may not see\D*$/)], nearlyFull, hidden(103)],
  ['does not judge memory guest by guest when a node returns', [giveBack(on2), move()], NOTHING, nearlyFull],
  ['does not at the end of a maintenance either',
    [maintenance({ ...on2, enable: false }), move()], NOTHING, nearlyFull],
  ['lets the guests of an emptied node fill another exactly',
    [empty(), move()], NOTHING, promised(60 * GIB), nearlyFull],
  ['warns of a byte more', [empty(), move()], [risk('memory:ovh2', null)], promised(60 * GIB + 1)],
  ['does not for a target that gets only stopped guests',
    [empty(), move({ vmid: 110, running: false })], NOTHING, promised(65 * GIB)],
  ['does not add up for a single move', move(), NOTHING, promised(65 * GIB)],
  ['refuses to move a bind mount', move(), refused('conflict', 'mp0'), withBindMount],
  ['only warns where that fails a move by HA',
    move(), [risk('move-may-fail', 103, 'to ovh2', 'mp0')], withBindMount, byHa()],
  ['refuses where HA moves another guest', move(), refused('conflict', 'mp0'), withBindMount, byHa(110)],
  ['refuses where HA moves it elsewhere', move(), refused('conflict', 'mp0'), withBindMount, byHa(103, 'ovh3')],
  ['refuses a move by HA that leaves the guest down', move(), NO_BRIDGE, noBridge('ovh2'), byHa()],

  ['recovers a guest that can run there', recover(), NOTHING, lost()],
  ['only warns of a recovery without its bridge',
    recover(), [risk('may-not-start', 103, 'no bridge vmbr0')], lost(), noBridge('ovh3')],
  ['says that a recovered guest is tied to its node',
    recover(), [risk('tied-to-node', 103, 'mp0')], lost({ mp0: '/tank,mp=/a' })],
  ['does not take unread settings for harmless',
    recover(), [risk('may-not-start', 103, 'cannot be checked: timeout')], ssh({ lostGuest: async () => failure() })],
  ['says what an old node program does not report',
    recover(), [risk('ties-unread', 103, 'lxc.mount.entry')], lost({}, false)],

  ['creates a guest where its bridge is', create({ ...on2, given: card }), NOTHING],
  ['refuses to create one without it, on any node', create({ ...on2, given: card }), NO_BRIDGE, everywhere],
  ['calls a missing right by that name',
    create({ ...on2, given: card }), refused('no-privilege', 'SDN.Use'),
    world({ permissions: { '/': ['Sys.Audit', 'SDN.Audit'] } })],
  ['refuses a restore where another node could run it', restore(on2), NO_BRIDGE, noBridge('ovh2')],
  ['restores the data of a guest that no node can run',
    restore(on2), [risk('may-not-start', null, 'no bridge vmbr0')], everywhere],
  ['does not where it is to be started', [restore(on2), start({ ...on2, vmid: 150 })], NO_BRIDGE, everywhere],
  ['does not in the place of a guest', replace(), refused('conflict', 'ovh1 has no bridge'), everywhere],
], mayUseNetworks);

const add = ha({ how: 'add' });
const rule = (priorities: Record<string, number>, strict = true) => haRule({ home: preferring(priorities, strict) });
const withReplica = { ovh1: 2, ovh3: 1 };
const alone = world({ jobs: [] });
const NO_DISKS = [risk('ha-no-disks', 103, 'to ovh2', 'does NOT start')];
const paused = itsJob({ disabled: true });

// biome-ignore format: this is a table
table(haCanStartCheck, [
  ['takes a guest that HA may move only to its replica', [add, rule(withReplica)], NOTHING],
  ['warns where HA may choose a node without its disks', add, NO_DISKS],
  ['warns where HA does so once the others have failed', [add, rule(withReplica, false)], NO_DISKS],
  ['refuses a guest without a replica',
    add, refused('conflict', 'only on ovh1', 'replication add', 'target:ovh2'), alone],
  ['proposes a node that is up for that', add, refused('conflict', 'target:ovh3'), alone, off('ovh2')],
  ['refuses one whose job is paused',
    add, refused('conflict', 'only ovh3 may still have', 'replication enable'), paused],
  ['says what the node of its replica lacks', add, refused('conflict', 'ovh3 has no bridge vmbr0'), noBridge('ovh3')],
  ['only warns of a guest that is under HA already', ha({ state: 'started' }), NO_DISKS, alone, underHa(103)],
  ['says that a paused replica starts with old data',
    rule(withReplica), [risk('ha-no-disks', 103, 'to ovh3', /there it (?!does NOT)/)], paused, underHa(103)],
  ['says nothing of a rule that stays as it is', rule({ ovh2: 1 }), NOTHING, ruled(103, { ovh2: 1 }, true)],
  ['says nothing of a guest that leaves HA',
    [haRule({ vmids: [] }), ha({ how: 'remove' })], NOTHING, ruled(103, withReplica, true)],
  ['says nothing of one that HA is to ignore',
    [haRule({ vmids: [] }), ha({ state: 'ignored' })], NOTHING, ruled(103, withReplica, true)],
  ['says nothing of one that it ignores already',
    ha({ failback: true }), NOTHING, underHa(103, { requested: 'ignored' })],
  ['warns where it is to manage that one again',
    ha({ state: 'started' }), NO_DISKS, underHa(103, { requested: 'ignored' })],
  ['counts a strict rule of one node as leaving HA',
    rule({ ovh1: 1 }), [risk('ha-one-node', 103), action('ha.remove', 'disruptive', 103)],
    ruled(103, withReplica, true)],
  ['does not where it had one node before', rule({ ovh3: 1 }), NOTHING, ruled(103, { ovh1: 1 }, true)],
  ['does not for a guest that is new to HA', [add, rule({ ovh1: 1 })], NOTHING],
  ['does not for a rule that is not strict', rule({ ovh1: 1 }, false), NO_DISKS, ruled(103, withReplica, true)],
  ['follows a guest into a group',
    [haRule({ home: preferring(withReplica, true), vmids: undefined }), ha({ group: 'web' })], NOTHING, underHa(103)],
  ['shows no details of a hidden guest', add, [risk('ha-no-disks', 103, /^A guest that you may not see/)], hidden(103)],
], mayUseNetworks);
