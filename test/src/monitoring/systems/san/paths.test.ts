import { expect, test } from 'vitest';
import { cardsFile, deviceStory } from '../recorded-devices.ts';
import { at2, BOTH, driver, everywhere, map } from './sample-answers.ts';

const sessions = (...states: string[]) => ({
  'ssh:ovh2/iscsi': { sessions: states.map((state, n) => ({ target: 'iqn.san', portal: `10.20.${n}.9`, state })) },
});

test('a lost path and its session are one alert after five minutes, which ends and has its row in a replay', () => {
  const san = driver();
  expect(san.minutes(5, { ...at2(map(['ready', 'faulty'])), ...sessions('LOGGED_IN', 'FAILED') })).toEqual([]);
  expect(san.minutes(3)).toMatchInlineSnapshot(`
    [
      "warning: SAN paths DOWN: 1 of 2 on ovh2
    ovh2 still reaches san-vms by 1 path. If that fails too, guests with disks there stop.
    No iSCSI session with 10.20.1.9.
    Next: check cable, switch and SAN port of the failed path. Reboot no other switch until then.
    multipath -ll",
    ]
  `);
  expect(san.report?.state).toBe('1 of 6 paths DOWN');
  expect(san.report?.table?.rows[0]).toEqual(['ovh2', '1', '1 of 2', '1 of 2']);
  san.minutes(1, { ...at2(map(BOTH)), ...sessions('LOGGED_IN', 'LOGGED_IN') });
  expect(san.replayed()).toEqual(['san-trouble san/ovh2/paths', 'san-ok san/ovh2/paths']);
});

test('the passive half of an array is a path', () => {
  expect(driver(everywhere(map(['ready', 'ghost']))).report?.state).toBe('OK, 6 paths');
});

test('a path that is in no list any more is missed for a week, and then a matter of advice', () => {
  const san = driver();
  expect(san.titles(6, at2(map(['ready'])))).toEqual(['warning: SAN paths DOWN: 1 of 2 on ovh2']);
  san.at += 7 * 86_400;
  expect(san.titles(1)).toEqual(['info: SAN paths of ovh2: what is gone for 7 days counts as removed']);
  expect(san.report?.advice?.[0]?.says).toContain('Only one path leads to the SAN from ovh2');
});

test('the last path alarms at once, the milder alert stays open, and LVM is left alone', () => {
  const san = driver();
  san.minutes(6, at2(map(['ready', 'faulty'])));
  expect(san.asked(['ovh2'])).toHaveProperty(['ssh:ovh2/lvm']);
  expect(san.minutes(1, at2(map(['faulty', 'faulty'])))).toMatchInlineSnapshot(`
    [
      "critical: SAN CUT OFF: ovh2 has no path to san-vms
    Guests on ovh2 with disks there freeze until a path is back.
    Failed: sdb, sdc.
    Next: check the SAN, its switches and the cables of ovh2.
    multipath -ll",
    ]
  `);
  expect(san.asked(['ovh2'])).not.toHaveProperty(['ssh:ovh2/lvm']);
  expect(driver().minutes(1, at2(map([], 'san-vms', 'off')))[0]).toContain('cannot read or write');
});

test('without multipath the sessions tell', () => {
  const san = driver(sessions('LOGGED_IN'));
  expect(san.titles(2, sessions('FAILED'))).toEqual(['critical: SAN CUT OFF: ovh2 has no session to iqn.san']);
});

test('a real SAN is resolved only when its paths are seen again', async () => {
  const stories = [
    'healthy one-path-lost all-paths-lost all-paths-lost-again back lun-unmapped-sessions-up back',
    'healthy one-session-logged-out multipathd-stopped nothing-left healthy',
  ];
  await expect(stories.map((one) => deviceStory('san', one)).join('\n\n')).toMatchFileSnapshot(cardsFile('san'));
});
