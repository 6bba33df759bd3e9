import { test } from 'vitest';
import { emptiedNodeCheck } from '../../../handlers/checks/emptied-node.ts';
import { nodePowerStep } from '../../../src/core/operations/node/power.ts';
import { drained, guest, node, otherRun } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import {
  create,
  giveBack,
  ha,
  maintenance,
  move,
  powerOff,
  reboot,
  recover,
  replace,
  start,
} from './sample-changes.ts';

const on2 = { node: 'ovh2' };
const EMPTIED = refused('conflict', 'ovh2 was drained');
const stopped117 = guest(117, { status: 'stopped' });

// biome-ignore format: this is a table
test.each<Row>([
  ['moves no guest there', move(), refused('conflict', 'ovh2 was drained', 'choose another node', 'node return')],
  ['creates none there', create(on2), refused('conflict', 'choose another node')],
  ['restores none in place there', replace({ ...on2, vmid: 117 }), refused('conflict', 'move it to another node first')],
  ['starts none there', start({ ...on2, vmid: 117 }), EMPTIED, stopped117],
  ['has HA start none there', ha({ vmid: 117, state: 'started' }), EMPTIED, stopped117],
  ['starts none there that runs elsewhere now', start(on2), EMPTIED],
  ['lets one be started again that runs there', start({ ...on2, vmid: 117 }), NOTHING],
  ['lets one leave', move({ vmid: 117, target: 'ovh1' }), NOTHING],
  ['only warns of a recovery', recover({ target: 'ovh2' }), [risk('emptied-node', 103, 'stays on')]],
  ['refuses another guest beside that recovery', [recover({ target: 'ovh2' }), create(on2)], EMPTIED],
  ['lets guests come with the return of the node', [giveBack(on2), move()], NOTHING],
  ['lets them come with the end of its maintenance', [maintenance({ ...on2, enable: false }), move()], NOTHING],
  ['lets them come after its reboot', [reboot(on2), move()], NOTHING],
  ['does not after its shutdown, or with its maintenance', [powerOff(on2), maintenance(on2), move()], EMPTIED],
  ['does not with the return of another node', [giveBack(), move()], EMPTIED],
  ['does not mind a namesake in another cluster', move(), NOTHING, drained('ovh2', 'lab')],
  ['refuses a node in maintenance', move({ target: 'ovh4' }), refused('conflict', 'ovh4 is in maintenance'), node('ovh4', { hastate: 'maintenance' })],
  ['refuses a node that another run reboots', move({ target: 'ovh4' }), refused('conflict', 'ovh4 is being rebooted'), otherRun(nodePowerStep('ovh4', 'reboot', {}))],
  ['starts no guest there that the plan has yet to make', start({ vmid: 999, node: 'ovh2' }), refused('conflict', 'ovh2 was drained')],
  ['knows no node of such a guest that HA is to start', ha({ vmid: 999, how: 'add' }), NOTHING],
  ['lets HA take a guest that runs there already', ha({ vmid: 117, how: 'add' }), NOTHING],
])('the check emptied-node %s', (_name, changes, finds, ...given) =>
  expectFindings(emptiedNodeCheck, changes, finds, drained('ovh2'), ...given),
);
