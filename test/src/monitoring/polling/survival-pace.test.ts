import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import {
  noChanges,
  pauseBeforeCheck,
  SOON,
  type SurvivalState,
} from '../../../../src/monitoring/polling/survival-pace.ts';

const CALM = {
  changes: noChanges(),
  hasLastCheckFailed: false,
  isUnsettled: false,
  ageOfVerdicts: HOUR,
  hasWeakGuests: false,
  isEager: false,
  isUnconfirmed: false,
};
const changed = (changes: object) => ({ changes: { ...noChanges(), ...changes } });
const WEAK_IN_OUTAGE = { isUnsettled: true, hasWeakGuests: true };

// biome-ignore format: this is a table
test.each<[string, Partial<SurvivalState>, number]>([
  ['nothing has changed', {}, HOUR],
  ['the last check has failed', { hasLastCheckFailed: true, isUnsettled: true }, SOON],
  ['a node is away', { isUnsettled: true, ageOfVerdicts: DAY - 1, ...changed({ byBot: [103] }) }, Number.POSITIVE_INFINITY],
  ['a node has been away for a day', { isUnsettled: true, ageOfVerdicts: DAY }, SOON],
  ['the bot has changed a guest', changed({ byBot: [103] }), 0],
  ['the bot may have mended a weak guest while a node is away', { ...WEAK_IN_OUTAGE, ...changed({ byBot: [103] }) }, 0],
  ['a config was changed by hand', changed({ hasConfigChanged: true }), MINUTE],
  ['HA or a job was changed', changed({ hasSetUpChanged: true }), SOON],
  ['guests move because a node is away', { ...WEAK_IN_OUTAGE, ...changed({ hasConfigChanged: true, hasSetUpChanged: true }) }, HOUR],
  ['a finding waits for its second check', { isUnconfirmed: true }, SOON],
  ['somebody is likely to work on a weak guest', { hasWeakGuests: true, isEager: true }, SOON],
  ['a guest has been weak for long', { hasWeakGuests: true }, HOUR],
  ['the weak guest has been mended', { isEager: true }, HOUR],
])('the pause before guests are judged again when %s', (_, state, pause) => {
  expect(pauseBeforeCheck({ ...CALM, ...state })).toBe(pause);
});
