import { test } from 'vitest';
import { haArmedCheck } from '../../../handlers/checks/ha-armed.ts';
import { underHa, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { haRule, maintenance, move, start } from './sample-changes.ts';

const mode = (arming: 'armed' | 'freeze' | 'ignore' | 'unknown') => world({ manager: { nodes: [], arming } });
const DISARMED = refused('conflict', 'HA is disarmed', 'arm-ha');

test.each<Row>([
  ['says nothing while HA is armed', start(), NOTHING, mode('armed')],
  ['refuses an order that a frozen HA would not carry out', start(), DISARMED, mode('freeze')],
  ['says nothing of a guest outside HA', start({ vmid: 110 }), NOTHING, mode('freeze')],
  ['warns of a move that bypasses HA', move(), [risk('ha-disarmed', null, 'may undo')], mode('ignore')],
  ['refuses a move that follows from a rule', [haRule(), move()], DISARMED, mode('ignore')],
  ['refuses a maintenance, which only HA can begin', maintenance(), DISARMED, mode('ignore')],
  ['warns where the mode is unknown', start(), [risk('ha-arming-unknown', null)], mode('unknown')],
])('the check ha-armed %s', (_name, ...row) => expectFindings(haArmedCheck, ...row, underHa(103)));
