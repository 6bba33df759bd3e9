import { expect, test } from 'vitest';
import { assertReturnKeepsNewerData } from '../../../../handlers/node/return/newer-data.ts';
import { type Given, hidden, itsJob, node, placed, ruled, underHa } from '../../../support/commands/scenario.ts';
import { afterFailover, lastRun } from './failed-over.ts';

// biome-ignore format: this is a table
test.each<[string, RegExp, ...Given[]]>([
  ['HA would take a guest home over its lost changes', /HA would then move 103 robotoff/],
  ['that guest is hidden', /a guest that you may not see/, hidden(103)],
  ['its job is enabled', /^passes$/, itsJob({ disabled: false })],
  ['its job leads elsewhere', /^passes$/, itsJob({ target: 'ovh4' })],
  ['its job has run since', /^passes$/, lastRun(5)],
  ['HA keeps it stopped', /^passes$/, underHa(103, { crmState: 'stopped', requested: 'stopped' })],
  ['its failback is off', /^passes$/, placed({ failback: false })],
])('the end of a maintenance, where %s', async (_, answer, ...given) => {
  const { context } = await afterFailover(node('ovh3', { hastate: 'maintenance' }), ruled(103, { ovh3: 2, ovh1: 1 }), ...given);
  expect(await assertReturnKeepsNewerData('ovh3', context).then(() => 'passes', String)).toMatch(answer);
});
