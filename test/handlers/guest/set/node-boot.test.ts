import { expect, test } from 'vitest';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { guest, underHa } from '../../../support/commands/scenario.ts';
import { codes, plan, stopped, usual, worldWith } from './cases.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['switches the start at boot on without a danger', { sent: [{ onboot: '1' }], steps: [{ call: { replaces: { value: '0' } } }], dangers: [], facts: [], preview: { summary: /yes$/ } }, typed({ onboot: 'yes' }), guest(103, { onboot: false })],
  ['switches it off for a stopped guest without a danger', { sent: [{ onboot: '0' }], steps: [{ call: { replaces: { value: '1' } } }], dangers: [] }, typed({ onboot: 'no' }), stopped],
  ['says that HA ignores it', { preview: { lines: [/^HA: .*ignores/] } }, typed({ onboot: 'no' }), underHa(103)],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

test('set onboot:no warns that a running guest stays off when its node boots, unless HA manages it', async () => {
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true })))).toEqual(['stays-off']);
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true, name: 'chatops' })))).toContain('carries-bot');
  const services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started' }];
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true }, { services })))).not.toContain('stays-off');
});
