import { expect, test } from 'vitest';
import { openSite } from './doctor/examined-site.ts';

test('a cluster without a channel for alerts is told the line to add, also when it is only monitored', async () => {
  const { site, examined } = await openSite();
  const { clusters, slack: chat } = site();
  const alerts = async (off: object) => {
    const { lines } = await examined({ slack: chat, clusters: { off: { ...clusters.off, ...off } } });
    return lines.filter((line) => line.includes('off: alerts') || line.includes('off: calls'));
  };
  expect(await alerts({ channels: [], readonly: true })).toEqual([
    'WARN  off: alerts: it has no channel for alerts, so the bot posts nothing when a node fails or a backup is missing → run bascule init, ' +
      'or add this line under clusters.off with the id of your channel: alerts: [{ slack: C0123456789 }]',
  ]);
  expect(await alerts({ channels: [], alerts: [{ slack: 'C000OPS' }], readonly: true })).toEqual([]);
});
