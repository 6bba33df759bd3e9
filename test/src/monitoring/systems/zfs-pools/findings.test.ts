import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { headOf } from '../notifying-titles.ts';
import { folder, RecordedPool, story } from './recorded-pool.ts';

test('each recording alone gives a true card, or none', async () => {
  const names = readdirSync(folder).map((file) => file.replace(/\.(json|txt)$/, ''));
  const cards = names.sort().map((name) => {
    const last = new Map(
      new RecordedPool().shows(name).map((news) => [news.incident, `${news.severity}: ${news.text}`]),
    );
    return [`== ${name}`, ...last.values()].join('\n');
  });
  await expect(`${cards.join('\n\n')}\n`).toMatchFileSnapshot(
    '../../../../fixtures/recordings/systems/recorded-zfs.cards.txt',
  );
});

test('a suspended pool is one alert with no verdict on its data, until it is cleared', () => {
  const names = ['replaced', 'suspended', 'suspended', 'zed-resilver-after-suspension', 'after-suspension-cleared'];
  expect(story(...names, 'after-suspension-scrubbed')).toMatchInlineSnapshot(`
      [
        "opens critical: ZFS pool SUSPENDED: pl on ovh2",
        "ends info: ZFS pool pl on ovh2 is ONLINE again",
        "note notice: ZFS pool pl on ovh2: resilver finished, no errors",
      ]
    `);
});

test('counters that grow make the alert graver; counters that stand do not', () => {
  const node = new RecordedPool();
  const counts = (errors: number) => node.shows('checksum-errors-2', (text) => text.replace(':17,', `:${errors},`));
  expect([17, 17, 18, 60, 1.2].flatMap(counts).map(headOf)).toEqual([
    'opens warning: Disk ERRORS on ovh2: disk8 in ZFS pool pl',
    'goes-on error: Disk errors GROW on ovh2: disk8 in ZFS pool pl',
  ]);
});
