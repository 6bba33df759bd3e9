import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../src/core/clock.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openSite } from './examined-site.ts';

// A certificate is good for two years from the real time too.
useRealTime();

test('a fingerprint that the next renewal makes wrong is named while the bot still sees the node', async () => {
  const { site, examined } = await openSite();
  vi.spyOn(systemClock, 'now').mockReturnValue(Date.now() + 700 * 24 * 3_600_000);
  onTestFinished(() => void vi.restoreAllMocks());
  const { complaints } = await examined(site());
  expect(complaints.join('\n')).toMatch(/WARN {2}off: https:.*: its certificate ends on .* write ca: pve-root-ca\.pem/);
});
