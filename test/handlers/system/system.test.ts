import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { seeing } from '../../support/commands/fake-systems.ts';
import { systems } from './sample-reports.ts';

test('the recovery plan says how a system is built, and what is broken now', async () => {
  const card = await answerOf('recovery plan', {}, fourNodes(), seeing(systems));
  expect(card.lines?.[0]).toBe('Not OK now: VPN, 1 tunnel DOWN');
  expect(card.files?.[1]?.text).toMatch(/### VPN\n\n- Hub: 10.8.0.2\n- \*\*Not OK when this plan was made/);
});

test.each(['rules check', 'recovery plan'])('%s shows nothing of them where system show is forbidden', async (name) => {
  const card = await answerOf(name, {}, fourNodes(), {
    ...seeing(systems),
    may: (action) => action !== 'system.show',
  });
  expect(JSON.stringify(card)).not.toContain('VPN');
});
