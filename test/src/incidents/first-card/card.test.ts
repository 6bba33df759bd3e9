import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { NO_ORDERS } from '../../../../src/core/alerts/keep-off.ts';
import { summarizeOutcomes } from '../../../../src/core/alerts/outcome-text.ts';
import { startCard } from '../../../../src/incidents/first-card/card.ts';

test('failed jobs are listed on the first card although their alert ends with an old backup', () => {
  const titles = {
    'backup-failed': 'Backup FAILED',
    'backup-not-covered': '5 guests have no backup job',
    'backup-sync-failed': 'Sync FAILED',
    'backup-too-old': 'Backup TOO OLD',
  };
  const news = Object.entries(titles).map(([kind, title]) => ({
    kind,
    incident: kind,
    phase: 'begins',
    severity: 'error',
    at: 0,
    ...worded(title, []),
  }));
  const existing = [{ id: 'abcde', severity: 'error', state: 'open', news }] as never;
  const outcomes = summarizeOutcomes([], { now: 0, zone: 'UTC' });
  const card = startCard({
    cluster: 'off',
    since: 0,
    existing,
    outcomes,
    accepted: [],
    hasGap: false,
    hasNewAlerts: false,
    size: undefined,
    orders: NO_ORDERS,
  });
  expect(card.table?.rows).toEqual(Object.values(titles).map((title) => ['abcde', 'error', title]));
});
