import { test } from 'vitest';
import { haPartnersCheck } from '../../../handlers/checks/ha-partners.ts';
import { anywhere } from '../../support/commands/fake-cluster-reader.ts';
import { jointly, underHa, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { move, stop } from './sample-changes.ts';

/** CT 103, 110 and 117 are under HA, and each row checks 103. */

const managed = [103, 110, 117].map((vmid) => underHa(vmid));
const rule = (how: 'together' | 'apart', ...sids: string[]) =>
  world({ homes: [{ ...anywhere('ct:103'), [how]: sids }] });
const stops = (...vmids: number[]) => jointly(...vmids.map((vmid) => stop({ vmid })));
const moves = (...vmids: number[]) => jointly(...vmids.map((vmid) => move({ vmid })));
const apart = rule('apart', 'ct:110', 'ct:117');
const together = rule('together', 'ct:110');

// biome-ignore format: this is a table
test.each<Row>([
  ['warns where all guests that are kept apart stop', stop(), [risk('ha-all-down', 103, 'all of them will be off')], apart, stops(103, 110, 117)],
  ['does not where one of them stays up', stop(), NOTHING, apart, stops(103, 110)],
  ['does not for a reboot', stop({ how: 'reboot' }), NOTHING, apart, stops(103, 110, 117)],
  ['does not for guests that are kept together', stop(), NOTHING, together, stops(103, 110)],
  ['refuses the move of a guest that HA takes along', move(), refused('conflict', 'along with CT 110'), together, moves(117, 110, 103)],
  ['lets the first of such guests move', move(), NOTHING, together, moves(103, 110)],
  ['lets a guest move after one that is no partner', move(), NOTHING, together, moves(117, 103)],
  ['lets it move after a partner that HA does not manage', move(), NOTHING, rule('together', 'vm:200'), moves(200, 103)],
  ['refuses the node to which a rival moves first', move(), refused('conflict', 'apart from CT 110', 'ovh2'), apart, moves(110, 103)],
  ['lets rivals move to different nodes', move(), NOTHING, apart, jointly(move({ vmid: 110, target: 'ovh4' }), move())],
  ['says nothing of a request for one guest', move(), NOTHING, together],
])('the check ha-partners %s', (_name, changes, finds, ...given) =>
  expectFindings(haPartnersCheck, changes, finds, ...managed, ...given),
);
