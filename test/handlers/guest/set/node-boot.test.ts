import { expect, test } from 'vitest';
import { expectPlan, typed } from '../../../support/commands/command-cases.ts';
import { guest } from '../../../support/commands/scenario.ts';
import { codes, plan, usual, worldWith } from './cases.ts';

test('set switches the start at boot on without a danger', () =>
  expectPlan(
    'set',
    {
      sent: [{ onboot: '1' }],
      steps: [{ call: { replaces: { value: '0' } } }],
      dangers: [],
      facts: [],
      preview: { summary: /yes$/ },
    },
    usual,
    typed({ onboot: 'yes' }),
    guest(103, { onboot: false }),
  ));

test('without start at boot a running guest stays off, unless HA manages it', async () => {
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true })))).toEqual(['stays-off']);
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true, name: 'chatops' })))).toContain('carries-bot');
  const services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started' }];
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true }, { services })))).not.toContain('stays-off');
});
