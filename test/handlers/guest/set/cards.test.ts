import { expect, test } from 'vitest';
import { setResult } from '../../../../handlers/guest/set/cards.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { plan, usual } from './cases.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['shows a single change as the summary', { title: /^Change tags of/, preview: { summary: /added: a$/, lines: [] }, result: { lines: [/added: a$/], offers: undefined } }, typed({ tags: 'a' })],
  ['shows several changes as equals', { title: /tags, start at boot and pool/, preview: { lines: [/added/, /boot: yes → no/, /none → web/, /rights/] }, result: { lines: [/added/, /boot/, /Pool/] } }, typed({ tags: 'a', onboot: 'no', pool: 'web' })],
  ['is yellow while a setting is pending, and offers the restart', { result: { tone: 'warning', offers: [{ command: 'ct reboot' }] } }, typed({ nameserver: '192.0.2.53' })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

test('the result of a switch to DHCP says that a reboot is still needed', async () => {
  const { lines } = setResult((await plan({ address: 'dhcp' })) as never, { steps: [] } as never);
  expect(lines).toContain('The container has no address until it is rebooted.');
});
