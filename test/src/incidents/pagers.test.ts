import { expect, test } from 'vitest';
import { BACKUP_FAILED, NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { startService } from './pagers/pager-calls.ts';
import { openWithPagers } from './pagers/pager-world.ts';
import { openStorageAlerting } from './storage-alerting.ts';

test('Telegram, Mattermost and Teams get errors too, and each pager has its own filters and quiet hours', async () => {
  const all = await startService('telegram');
  const nodes = await startService('mattermost');
  const asleep = await startService('teams');
  const { take, waitFor, lost, failedBackup } = await openWithPagers({
    all: all.settings,
    nodes: { ...nodes.settings, kinds: ['node-*'] },
    asleep: { ...asleep.settings, quiet: { from: '08:00', to: '12:00' } },
  });
  const titles = ({ delivered }: typeof all) => delivered.map(({ text }) => text.split('\n')[0]);
  await take(failedBackup());
  await waitFor(60_000);
  await take({ ...failedBackup(`${BACKUP_FAILED} again: 117`), severity: 'critical', phase: 'goes-on' });
  await take(lost());
  expect(titles(all)).toEqual([
    `${BACKUP_FAILED}: 117`,
    `WORSE: ${BACKUP_FAILED} again: 117`,
    `${NODE_UNREACHABLE}: ovh2`,
  ]);
  expect(titles(nodes)).toEqual([`${NODE_UNREACHABLE}: ovh2`]);
  expect(titles(asleep)).toEqual([]);
  await waitFor(4 * 3_600_000);
  expect(titles(asleep)).toEqual([`${BACKUP_FAILED} again: 117`, `${NODE_UNREACHABLE}: ovh2`]);
});

test('the quiet hours of a channel hold back no page', async () => {
  const { alerting, disks } = await openStorageAlerting({
    alerts: [{ web: 'ops', quiet: { from: '22:00', to: '07:00' } }],
  });
  await alerting.hears(disks(1));
  expect(alerting.told()).toEqual({ chat: [], phone: [expect.stringContaining('DOWN')] });
});
