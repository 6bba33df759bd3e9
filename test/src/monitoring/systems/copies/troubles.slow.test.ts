import { expect, test } from 'vitest';
import { type CopiesDriver, known, titles } from './copies-driver.ts';

test('one stalled syncoid for twenty guests is one alert, which ends when they all arrive again', () => {
  const site = known(Array.from({ length: 20 }, (_, n) => 101 + n));
  expect(site.report.state).toBe('OK, 20 guests');
  // It hung half way through its last run.
  site.hours(1, () => site.runs(site.vmids.slice(0, 10)));
  expect(site.stalls(2)).toEqual([]);
  expect(site.stalls(1)).toMatchInlineSnapshot(`
    [
      "opens: Copies STALLED to ovh3: 20 guests, for over 3 h
    New ones used to arrive about every 1 h.
    What was written on ovh1 since is not on ovh3.
    Old copies: 101 ct101, 102 ct102, 103 ct103, 104 ct104, 105 ct105, 106 ct106, 107 ct107, 108 ct108 and 12 more
    Next: check the job that sends them, such as syncoid, and the free space on ovh3.",
    ]
  `);
  expect(site.standing).toEqual({ state: 'current', says: 'copy on ovh3 is 3 h old' });
  expect(site.stalls(1)).toEqual([]);
  expect(site.standing?.state).toBe('old');
  expect(titles(site.hours(1, () => site.runs([101])))).toEqual([expect.stringMatching(/^goes-on: .* 19 guests/)]);
  expect(site.hours(1)).toEqual(['ends: Copies to ovh3 arrive again']);
});

test('when sanoid stops, the snapshots are blamed and not the copy', () => {
  const site = known();
  expect(site.hours(5, () => site.send())).toMatchInlineSnapshot(`
    [
      "opens: Snapshots STALLED on ovh1: 1 guest, for over 3 h
    New ones used to arrive about every 1 h.
    What was written since is in none of them, and reaches no copy that is made from them.
    No new snapshots: 101 ct101
    Next: check the job that makes them, such as sanoid, and the free space on ovh1.",
    ]
  `);
  expect(site.hours(1)).toEqual(['ends: Snapshots on ovh1 are made again']);
});

test.each([
  ['copy is destroyed', (site: CopiesDriver) => site.sent.clear(), 'were removed, or whose guests were'],
  ['guest is destroyed', (site: CopiesDriver) => site.vmids.pop(), 'were removed, or whose guests were'],
  ['guest gets a tag', (site: CopiesDriver) => (site.tags = 'ignore-copies'), 'the tag ignore-copies excepts'],
])('when the %s, an open alert ends as no longer seen, and none opens', (_, change, why) => {
  const [stalled, well] = [known(), known()];
  stalled.stalls(4);
  for (const site of [stalled, well]) change(site);
  expect(stalled.stalls(3)).toEqual([`unseen: stalled copies to ovh3, which ${why}`]);
  expect(well.stalls(6)).toEqual([]);
});

test('the copies on a suspended pool are unknown: no alert opens, and none ends', () => {
  const [stalled, well] = [known(), known()];
  stalled.stalls(4);
  for (const site of [stalled, well]) {
    site.suspended = ['tank'];
    expect(site.stalls(8)).toEqual([]);
    expect(site.standing?.says).toMatch(
      /^copy on ovh3 is \d+ h old if it is still there: pool tank on ovh3 is suspended/,
    );
  }
  expect(stalled.report.troubles).toHaveLength(1);
  expect(well.report.unknown).toEqual(['Snapshots on ovh3: pool tank is suspended']);
});
