import { test } from 'vitest';
import { haStateCheck } from '../../../handlers/checks/ha-state.ts';
import { underHa } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { destroy, ha, move, start, stop } from './sample-changes.ts';

const inError = underHa(103, { crmState: 'error' });
const KEPT_OFF = risk('ha-managed', 103, 'keeps the guest off');
const RESTARTED = [risk('ha-managed', 103, 'may start it again')];

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest without HA', stop({ vmid: 117 }), NOTHING],
  ['says nothing of a start', start(), NOTHING],
  ['says that HA keeps a stopped guest off', stop(), [KEPT_OFF]],
  ['says that HA may start one that reboots', stop({ how: 'reboot' }), RESTARTED],
  ['says so too where the plan starts it later', [stop(), start()], RESTARTED],
  ['does not where it starts it before, or starts another', [start(), stop(), start({ vmid: 110 }), destroy()], [KEPT_OFF]],
  ['waits for a guest that HA moves', destroy(), refused('conflict', 'HA is moving the guest', '"passesWithin":900'), underHa(103, { crmState: 'migrate' })],
  ['refuses a start after HA gave up', start(), refused('conflict', 'gave up', 'ct:103 --state disabled', '--state started'), inError],
  ['says how to force it off then', stop({ how: 'force' }), refused('conflict', '--state ignored, then pct stop 103'), inError],
  ['says how to reboot it then', stop({ how: 'reboot' }), refused('conflict', 'disabled, and when it is off --state started'), inError],
  ['says how to shut it down then', stop(), refused('conflict', 'disabled, and HA shuts it down'), inError],
  ['lets a plan pass that clears the error', [ha({ state: 'disabled' }), start()], NOTHING, inError],
  ['does not for another state, or another guest', [ha({ state: 'stopped' }), ha({ vmid: 110, state: 'disabled' }), start()], refused('conflict', 'gave up'), inError],
  ['lets such a guest be moved', move(), NOTHING, inError],
])('the check ha-state %s', (_name, changes, finds, ...given) =>
  expectFindings(haStateCheck, changes, finds, underHa(103), ...given),
);

test('the check ha-state says nothing of a guest that is not listed', () =>
  expectFindings(haStateCheck, stop({ vmid: 999 }), NOTHING, underHa(103)));
