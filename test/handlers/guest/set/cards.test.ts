import { expect, test } from 'vitest';
import { setResult } from '../../../../handlers/guest/set/cards.ts';
import { expectPlan, typed } from '../../../support/commands/command-cases.ts';
import { plan, usual } from './cases.ts';

test('set shows several changes as equals', () =>
  expectPlan(
    'set',
    {
      title: /tags, start at boot and pool/,
      preview: { lines: [/added/, /boot: yes → no/, /none → web/, /rights/] },
      result: { lines: [/added/, /boot/, /Pool/] },
    },
    usual,
    typed({ tags: 'a', onboot: 'no', pool: 'web' }),
  ));

test('the result is yellow while a setting is pending, and offers the restart', () =>
  expectPlan(
    'set',
    { result: { tone: 'warning', offers: [{ command: 'ct reboot' }] } },
    usual,
    typed({ nameserver: '192.0.2.53' }),
  ));

test('the result of a switch to DHCP says that a reboot is still needed', async () => {
  const { lines } = setResult((await plan({ address: 'dhcp' })) as never, { steps: [] } as never);
  expect(lines).toContain('The container has no address until it is rebooted.');
});
