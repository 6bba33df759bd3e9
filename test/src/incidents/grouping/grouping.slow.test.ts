import { describe, expect, test } from 'vitest';
import { openMembers } from '../../../../src/core/alerts/members.ts';
import { runGivingWay } from '../../../../src/core/waiting/give-way.ts';
import { groupNews, groupNewsInSteps } from '../../../../src/incidents/grouping/grouping.ts';
import { backup, lived, MINUTE, node, T0 } from './sample-news.ts';

test('five hundred backups that fail within a minute share a card', () => {
  const storm = Array.from({ length: 500 }, (_, n) => backup(100 + n, { facts: { error: `No space for ${n}` } }));
  const { all } = lived([0, ...storm.slice(0, 3)], [0.5, ...storm.slice(3, 200)], [1, ...storm.slice(200)]);
  expect(all).toHaveLength(1);
  expect(openMembers(all[0]!)).toHaveLength(500);
  expect(all[0]).toMatchObject({ state: 'open', severity: 'error', kind: 'backup-failed' });
});

test('a group is over when its last member is, and only then', () => {
  const end = (n: number) => backup(n, { phase: 'ends', kind: 'backup-recent', severity: 'info', text: `${n} ok` });
  const { all } = lived([0, backup(103), backup(117)], [5, end(103)]);
  expect(all[0]!.state).toBe('open');
  expect(lived([0, backup(103), backup(117)], [5, end(103)], [6, end(117)]).all[0]).toMatchObject({
    state: 'resolved',
    severity: 'error',
  });
});

test('what opens long after is another matter, and so is another node', () => {
  expect(lived([0, backup(103)], [20, backup(117)]).all).toHaveLength(2);
  expect(lived([0, node(), node({ incident: 'node/ovh3', node: 'ovh3' })]).all).toHaveLength(2);
});

test('the same news change nothing, whether open or over', () => {
  const once = lived([0, node()]).all;
  expect(groupNews(once, [node(), node()], T0 + MINUTE).changed).toEqual([]);
  const over = lived([0, node()], [3, node({ phase: 'ends', kind: 'node-back', severity: 'info', text: 'back' })]);
  expect(over.all[0]!.state).toBe('resolved');
  expect(groupNews(over.all, [node()], T0 + 4 * MINUTE).changed).toEqual([]);
  expect(groupNews(over.all, [over.all[0]!.news[1]!], T0 + 4 * MINUTE)).toMatchObject({ changed: [], notes: [] });
});

test('a later word about the same thing takes the place of the earlier one', () => {
  const { all } = lived(
    [0, backup(0, { kind: 'storage-full', incident: 'storage/a', text: 'a 91 %' })],
    [5, backup(0, { kind: 'storage-full', incident: 'storage/a', text: 'a 95 %' })],
  );
  expect(all[0]!.news.map(({ text }) => text)).toEqual(['a 95 %']);
});

test('ten thousand words about one thing stay a bounded row', () => {
  const { all } = lived(
    ...Array.from(
      { length: 300 },
      (_, n) => [n / 10, node({ phase: 'goes-on', text: `${n}`, from: `x${n}` })] as const,
    ),
  );
  expect(all).toHaveLength(1);
  expect(all[0]!.news.length).toBeLessThanOrEqual(101);
  expect(all[0]!.news[0]!.text).toBe('0');
  expect(all[0]!.news.at(-1)!.text).toBe('299');
});

describe('severity', () => {
  test('is that of the gravest', () => {
    const { all } = lived(
      [0, node({ severity: 'warning' })],
      [1, node({ phase: 'goes-on', kind: 'ha-failover' })],
      [2, node({ phase: 'goes-on', kind: 'node-fenced', severity: 'notice' })],
    );
    expect(all[0]).toMatchObject({ severity: 'critical', kind: 'ha-failover' });
  });

  test('falls when the news take it back: a silent node turns out to reboot', () => {
    const reboot = node({
      kind: 'node-reboot',
      severity: 'notice',
      phase: 'goes-on',
      facts: { instead: ['node-lost'] },
    });
    expect(lived([0, node()], [1, reboot]).all[0]).toMatchObject({
      severity: 'notice',
      kind: 'node-reboot',
      state: 'open',
    });
  });

  test('what went well, and what somebody did, is a note', () => {
    const moved = node({ kind: 'planned-migration', incident: 'ha/ct:103', severity: 'info' });
    const { all, notes } = lived([0, moved, backup(103, { kind: 'backup-succeeded' }), node({ phase: 'note' })]);
    expect(all).toEqual([]);
    expect(notes).toHaveLength(3);
  });
});

test('many news become the same incidents while other work gets its turn', async () => {
  const full = (n: number) =>
    backup(n, { kind: 'storage-full', severity: 'warning', incident: `storage/node${n}/local`, guest: undefined });
  const news = Array.from({ length: 200 }, (_, n) => full(n));
  let overtaken = false;
  setImmediate(() => {
    overtaken = true;
  });
  expect(await runGivingWay(groupNewsInSteps([], news, 1000))).toEqual(groupNews([], news, 1000));
  expect(overtaken).toBe(true);
});
