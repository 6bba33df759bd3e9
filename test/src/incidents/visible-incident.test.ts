import { expect, test } from 'vitest';
import { type Wording, worded } from '../../../src/core/alerts/advice.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { readStoredNews } from '../../../src/core/alerts/stored-news.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { guestPart, guestsPart, quoted } from '../../../src/core/text/parts.ts';
import { groupNews } from '../../../src/incidents/grouping/grouping.ts';
import { visibleIncident } from '../../../src/incidents/visible-incident.ts';
import { diagnoseBackupError } from '../../../src/monitoring/detectors/backups/diagnosis.ts';

/** The person sees guest 404 alone. Guest 502 exists, and 777 was deleted. */
const sight = { isLimited: true, hidden: new Map([[502, 'pay-roll']]), hides: (vmid: number) => vmid !== 404 };

function seen(words: Wording & Partial<News>): News {
  const news: News = {
    kind: 'zfs-degraded',
    severity: 'error',
    cluster: 'off',
    incident: 'zfs/a',
    phase: 'opens',
    ...words,
  };
  return visibleIncident(groupNews([], [news], 0).changed[0]!, sight)!.news[0]!;
}

test('our own words stay, while hidden guests and unknown counts go', () => {
  const other = guestPart({ vmid: 502 });
  const lines = ['Error 502.', [guestPart({ vmid: 404 })], [other], [guestsPart('unknown', '7 of them')]];
  const advice = { id: 'stop', says: cardText`stop ${other}.`, needs: [], shell: [cardText`pct stop ${other}`] };
  expect(seen(worded('Pool', lines, advice)).text).toBe('Pool\nError 502.\n404\nNext: stop (hidden).');
});

test.each(['subvol-502-disk-0 is busy', 'tap502i0 is down', 'no dump_502', 'lock of Pay-Roll.lan', 'vm-777-disk-1'])(
  'outside text that may name a hidden guest is in no line and no field: %s',
  (error) => {
    const words = worded([quoted(error)], [[quoted(error)], [quoted('vm-404-disk-0: 502 MiB')]]);
    const news = seen({ ...words, facts: { error }, guests: [{ vmid: 404, error }] });
    expect(JSON.stringify(news)).not.toContain(error);
    expect(news.text).toContain('vm-404-disk-0: 502 MiB');
  },
);

test('of an alert that an earlier release stored, each line that may name or count others goes', () => {
  const text = 'Pool\nOn it: 502 pay-roll\n3 guests wait.\nOne disk is left.\nNext: stop 502.';
  expect(seen(readStoredNews({ text })).text).toBe('Pool\nOne disk is left.\nNext: (hidden)');
});

test('a hook script that is named after a hidden guest is not named in the advice', () => {
  const found = diagnoseBackupError(
    { says: 'failed', script: 'dump-502.sh' },
    { node: 'pve', storage: 'nas', isShared: () => false },
  );
  expect(seen(worded('Backup', [], found?.step)).text).toBe('Backup\nNext: check the script (hidden) on pve');
});

test('a backup job goes by its comment only if that names no hidden guest', () => {
  const shownName = (jobName: string) => seen({ ...worded('Backup'), facts: { jobName } }).facts?.jobName;
  expect(shownName('wiki and pay-roll')).toBeUndefined();
  expect(shownName('every night')).toBe('every night');
});
