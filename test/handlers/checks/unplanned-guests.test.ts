import { test } from 'vitest';
import { unplannedGuestsCheck } from '../../../handlers/checks/unplanned-guests.ts';
import { all, guest, itsJob, node, placed, ruled, underHa } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused } from './findings.ts';
import { backUp, empty, goesDown, maintenance, move, reboot, stop } from './sample-changes.ts';

const inMaintenance = node('ovh1', { hastate: 'maintenance' });
const endMaintenance = maintenance({ enable: false });
const wantsHome = all(inMaintenance, ruled(117, { ovh1: 2, ovh2: 1 }));
const balancing = { whileRunning: true, onStart: false };
const balanced = all(inMaintenance, guest(103, { node: 'ovh3' }), ruled(103, { ovh1: 2 }), placed({ balancing }));
const STAYS = refused('changed', '103 robotoff would still run on ovh1');

// biome-ignore format: this is a table
test.each<Row>([
  ['empties a node whose running guest is moved', [empty(), move()], NOTHING],
  ['empties one whose guest is stopped', [empty(), stop()], NOTHING],
  ['does not where the plan moves another guest', [empty(), move({ vmid: 110 })], STAYS],
  ['counts on HA once the maintenance has begun', empty(), NOTHING, underHa(103), inMaintenance],
  ['does not before that, or for that of another node', empty(), STAYS, underHa(103), node('ovh2', { hastate: 'maintenance' })],
  ['does not for a guest without HA', empty(), STAYS, inMaintenance],
  ['reboots with a guest that the plan names', [reboot(), goesDown], NOTHING],
  ['does not with one that it does not name', reboot(), refused('changed', '103 robotoff would go down with ovh1')],
  ['does not with one that HA has got since', [reboot(), goesDown], refused('changed', 'HA now runs 103'), underHa(103)],
  ['does not count guests that leave before the reboot', [empty(), move(), reboot()], NOTHING],
  ['ends a maintenance whose moves the plan names', [endMaintenance, move({ vmid: 117, target: 'ovh1' })], NOTHING, wantsHome],
  ['does not where HA would bring another guest', endMaintenance, refused('changed', 'HA would move 117 wiki to ovh1'), wantsHome],
  ['ends it for a guest that the load balancer may move anyway', endMaintenance, NOTHING, balanced],
  ['does not for one that is exempt from it', endMaintenance, refused('changed', 'HA would move 103'), balanced, placed({ autoRebalance: false })],
  ['does not for one with newer data there', endMaintenance, refused('conflict', 'delete what only ovh1 has'), balanced, itsJob({ source: 'ovh3', target: 'ovh1', disabled: true })],
  ['does not judge the return before the node is emptied', [empty(), move(), endMaintenance], NOTHING, wantsHome],
  ['does not take another change of the guest for its move', [empty(), backUp()], STAYS],
])('the check unplanned-guests %s', (_name, ...row) => expectFindings(unplannedGuestsCheck, ...row));

test('the check unplanned-guests does not let HA overwrite what only the node has', () =>
  expectFindings(
    unplannedGuestsCheck,
    [endMaintenance, move({ target: 'ovh1' })],
    refused('conflict', 'delete what only ovh1 has'),
    inMaintenance,
    guest(103, { node: 'ovh3' }),
    ruled(103, { ovh1: 2 }),
    itsJob({ source: 'ovh3', target: 'ovh1', disabled: true }),
  ));
