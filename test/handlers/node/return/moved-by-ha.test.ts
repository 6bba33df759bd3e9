import { expect, test } from 'vitest';
import { guestsHaMovesHome } from '../../../../handlers/node/return/moved-by-ha.ts';
import {
  contextOf,
  type Given,
  guest,
  node,
  ruled,
  scenarioWith,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

const stillThere = guest(103, { node: 'ovh3' });

test.each<[string, number[], ...Given[]]>([
  ['one that prefers the node', [103], ruled(103, { ovh3: 2, ovh1: 1 })],
  ['one that left for the maintenance', [103], underHa(103), world({ takenFrom: { 'ct:103': 'ovh3' } })],
  ['one that is still leaving', [103], stillThere, underHa(103, { crmState: 'migrate' })],
  ['none that has stayed', [], stillThere, underHa(103)],
  ['none that has no reason', [], underHa(103)],
])('after a maintenance, HA moves home %s', async (_, vmids, ...given) => {
  const context = contextOf(scenarioWith(node('ovh3', { hastate: 'maintenance' }), ...given));
  expect((await guestsHaMovesHome('ovh3', context)).map(({ vmid }) => vmid)).toEqual(vmids);
});
