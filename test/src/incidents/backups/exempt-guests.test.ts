import { expect, onTestFinished, test } from 'vitest';
import type { Exception } from '../../../../src/core/alerts/exception-record.ts';
import { SILENCE_RECORDS } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { withoutExemptGuests } from '../../../../src/incidents/backups/exempt-guests.ts';
import { describeMissingJobs } from '../../../../src/monitoring/conditions/backup-coverage.ts';
import { openAlerting, textOf } from '../alerts-without-chat.ts';

const kind = 'backup-not-covered';
const exempts = (vmid: number, more: Partial<Exception> = {}): Exception => ({
  source: 'rule',
  reason: 'Veeam',
  kind,
  vmid,
  ...more,
});

function lacking(vmids: number[], phase: News['phase'] = 'goes-on'): News {
  const guests = vmids.map((vmid) => ({ vmid }));
  return {
    kind,
    cluster: 'off',
    incident: 'backup-coverage',
    severity: 'warning',
    phase,
    guests,
    ...describeMissingJobs(guests, true),
  };
}

const accepted = [
  {
    key: 'backup-coverage',
    kind,
    severity: 'warning',
    parts: [],
    guests: [{ vmid: 100 }],
    declared: 'once',
    alert: 'a',
  },
] as const;

// biome-ignore format: one case on each line
test.each<[string, Exception, boolean]>([
  ['an exception from the rule', exempts(100), true],
  ['a tag', exempts(100, { source: 'tag' }), true],
  ['a silence', exempts(100, { source: 'silence' }), true],
  ['the button on the shared alert', { source: 'silence', reason: '', alerts: ['backup-coverage'], accepted }, true],
  ['a tag for another check', exempts(100, { source: 'tag', kind: 'disk-full' }), false],
  ['a silence with an end', exempts(100, { source: 'silence', until: 1, accepted }), true],
  ['a short silence of the whole guest', exempts(100, { source: 'silence', kind: undefined, until: 1, accepted }), false],
])('whether %s takes a guest out of the alert', (_, exception, isExempt) => {
  expect(withoutExemptGuests(lacking([100, 106]), [exception])?.guests).toEqual(isExempt ? [{ vmid: 106 }] : undefined);
});

test('a destroyed guest does not return to the alert when its exception goes', () => {
  expect(
    withoutExemptGuests(withoutExemptGuests(lacking([100, 106]), [exempts(100)])!, [], () => false),
  ).toBeUndefined();
});

test('an open alert follows the exceptions, and notifies only of guests that have none', async () => {
  let exceptions: Exception[] = [];
  const bot = await openAlerting({ monitoring: { exceptions: () => exceptions, marks: () => ({ tags: [] }) } });
  onTestFinished(bot.close);
  const card = async () => textOf(await bot.incidents.card((await bot.open())[0]!));
  async function notifiedAfter(...news: News[]) {
    await bot.hears(...news);
    await bot.passes(60);
    return bot.told().chat.map((text) => text.split('\n')[0]);
  }
  await notifiedAfter(lacking([100, 101, 106], 'opens'));

  exceptions = [exempts(100), exempts(101)];
  expect(await notifiedAfter()).toEqual([]);
  expect(await card()).toContain('1 guest has no backup job: 106');

  expect(await notifiedAfter(lacking([100, 101]))).toEqual([]);
  expect(await card()).not.toContain('backup cover');
  expect(await notifiedAfter(lacking([100, 101, 107]))).toEqual(['NEW: 1 guest has no backup job: 107']);

  exceptions = [exempts(100), exempts(101, { until: 1 })];
  expect(await notifiedAfter()).toEqual(['NEW: 2 guests have no backup job: 107, 101']);
  expect(await notifiedAfter()).toEqual([]);
});

test('a silence that ends with its problem lasts while the alert leaves its guest out', async () => {
  const bot = await openAlerting({ monitoring: { marks: () => ({ tags: [] }) } });
  onTestFinished(bot.close);
  await bot.hears(lacking([100], 'opens'));
  const state = { ...accepted[0], alert: (await bot.open())[0]!.id };
  const value = { id: 's', cluster: 'off', vmid: 100, kind, reason: 'Veeam', by: 'alice', accepted: [state] };
  await bot.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: bot.seconds() * 1000 }, []);
  await bot.hears(lacking([100, 106]));
  await bot.passes(60);
  expect(await bot.open()).toMatchObject([{ news: [{ guests: [{ vmid: 106 }] }] }]);
});
