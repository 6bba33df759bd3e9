import { expect, test } from 'vitest';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { cases } from '../../checks/cases.ts';

const { options, around, world: openWorld } = cases.find(({ command }) => command.name === 'vm create')!;

test.each([
  ['a template without cloud-init is named before the address', { image: 'windows' }, /no cloud-init drive/],
  ['with a fit source, the address is asked for', {}, /address|VLAN/],
])('in another VLAN, %s', async (_, source, why) => {
  const world = openWorld();
  world.guests.push({ vmid: 900, type: 'qemu', name: 'windows', node: 'ovh1', template: true });
  const rules = around!.defaults!;
  const defaults = { ...rules, vm: { ...rules.vm!, templates: { windows: 900 } } };
  const refusal = await refusalOf('vm create', { ...options, ...source, vlan: '20' }, world, { ...around, defaults });
  expect(refusal.why).toMatch(why);
});
