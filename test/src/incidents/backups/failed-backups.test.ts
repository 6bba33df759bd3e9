import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { guestPart } from '../../../../src/core/text/parts.ts';
import { failedBackupOffers } from '../../../../src/incidents/backups/failed-backups.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { groupCard } from '../../../../src/incidents/cards/group-card.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { drawnCard, withWording } from '../../../support/fakes/wording.ts';

/** One backup job whose parts run on two nodes, and the storage that they all write to. */
const T0 = Date.UTC(2026, 10, 21, 1);
const FULL = 'No space left on device';
const failed = (node: string, guests: readonly (readonly [vmid: number, name: string])[]): News => ({
  kind: 'backup-failed',
  severity: 'error',
  cluster: 'off',
  incident: 'backup/nightly',
  phase: 'opens',
  node,
  guests: guests.map(([vmid, name]) => ({ vmid, name, result: 'failed', error: FULL })),
  ...worded(
    `Backup FAILED: ${guests.map((one) => one.join(' ')).join(', ')}`,
    guests.map(([vmid, name]) => cardText`${guestPart({ vmid, name })}: ${FULL}`),
    { id: 'free-space', says: 'free space on the backup storage, then retry.', needs: [] },
  ),
  facts: { storage: 'backups' },
});
const onOvh2 = failed('ovh2', [
  [103, 'nutrition'],
  [104, 'mongodb'],
]);
const onOvh1 = { ...failed('ovh1', [[117, 'wiki']]), phase: 'goes-on' } as const;
const good = (vmid: number): News =>
  withWording({
    kind: 'backup-succeeded',
    severity: 'info',
    cluster: 'off',
    incident: 'backup/nightly',
    phase: 'note',
    guests: [{ vmid, result: 'ok' }],
    text: `Backup OK: ${vmid}`,
  });
const storage = (more: Partial<News> = {}): News =>
  withWording({
    kind: 'storage-full',
    severity: 'critical',
    cluster: 'off',
    incident: 'storage/backups',
    phase: 'opens',
    text: 'Storage FULL: backups, 8 TiB\nBackups to it fail.\nNext: free space on it.',
    facts: { storage: 'backups', percent: 100 },
    ...more,
  });

function told(...news: readonly News[]): readonly Incident[] {
  const all = new Map<string, Incident>();
  for (const [minute, one] of news.entries())
    for (const incident of groupNews([...all.values()], [one], T0 + minute * 60_000).changed)
      all.set(incident.id, incident);
  return [...all.values()];
}

const scenario = { zone: 'UTC', now: T0, nameOf: String };
const shown = (incident: Incident | undefined) => {
  const { title, table } = drawnCard(incident!, scenario);
  const buttons = incidentOffers(incident!, scenario, () => true).map(({ label }) => label);
  return {
    title,
    rows: table?.rows.map(([name]) => name),
    buttons: buttons.filter((one) => /^(Retry|Show)/.test(one)),
  };
};

test('what failed on one node stays on the card when the job fails on the next one too', () => {
  const [one, ...others] = told(onOvh2, onOvh1);
  expect(others).toEqual([]);
  expect(shown(one)).toEqual({
    title: 'Backup FAILED: 103 nutrition, 104 mongodb, 117 wiki',
    rows: ['103 nutrition', '104 mongodb', '117 wiki'],
    buttons: ['Retry all 3', 'Retry 103', 'Retry 104', 'Retry 117'],
  });
});

test('a guest that was backed up since is no longer named, and its button is gone', () => {
  const [one] = told(onOvh2, good(103));
  expect(drawnCard(one!, scenario)).toMatchObject({
    title: 'Backup FAILED: 104 mongodb',
    lines: [
      'Backed up again: 103 nutrition',
      FULL,
      'Storage: backups',
      'Next: free space on the backup storage, then retry.',
    ],
  });
  expect(shown(one).buttons).toEqual(['Retry 104']);
});

test('while the storage is full nothing is retried: what fills it comes first', () => {
  const [one] = told(onOvh2, storage());
  expect(shown(one)).toEqual({
    title: 'Storage FULL: backups; Backup FAILED: 103 nutrition, 104 mongodb',
    rows: ['backups', '103 nutrition', '104 mongodb'],
    buttons: ['Show what fills backups'],
  });
  const [later] = told(onOvh2, storage(), storage({ kind: 'storage-ok', severity: 'info', phase: 'ends', text: 'ok' }));
  expect(shown(later).buttons).toEqual(['Retry all 2', 'Retry 103', 'Retry 104']);
});

test('lost data has a card of its own, also while a disk is full', () => {
  const damaged = storage({
    kind: 'zfs-degraded',
    incident: 'zfs/ovh4/tank/data',
    text: 'ZFS data DAMAGED: tank on ovh4, 3 errors',
    facts: { pool: 'tank', isDamaged: true },
  });
  const titles = (...news: readonly News[]) => told(...news).map((one) => drawnCard(one, scenario).title);
  const both = ['Storage FULL: backups, 8 TiB', 'ZFS data DAMAGED: tank on ovh4, 3 errors'];
  expect(titles(storage(), damaged)).toEqual(both);
  expect(titles(damaged, storage())).toEqual(both.toReversed());
});

const commandsOn = (...news: readonly News[]) =>
  incidentOffers({ ...told(news[0]!)[0]!, news }, scenario, (command) => !command.startsWith('alert')).map(
    ({ label, options }) => [label, options],
  );

test('a failure names its job and storage, and each Retry goes to the storage that failed', () => {
  const offsite = { ...onOvh1, incident: 'backup/offsite', jobId: 'offsite', facts: { storage: 'small' } };
  expect(drawnCard(told(offsite)[0]!, scenario).lines).toContain('Job: offsite, to storage small');
  expect(commandsOn(onOvh1, offsite)).toEqual([
    ['Retry 117 (backups)', { vmid: '117', storage: 'backups' }],
    ['Retry 117 (small)', { vmid: '117', storage: 'small' }],
  ]);
  expect(commandsOn(onOvh1, offsite, storage()).slice(1)).toEqual([['Retry 117', { vmid: '117', storage: 'small' }]]);
});

test('an old backup does not hide behind guests without a job, and each has its own button', () => {
  const uncovered = storage({ kind: 'backup-not-covered', incident: 'backup-coverage', guests: [{ vmid: 110 }] });
  const facts = { oldOn: ['nas', 'pbs'], oldBackups: [{ vmid: 102, storage: 'pbs' }] };
  const old = storage({ kind: 'backup-too-old', incident: 'backup-age', guests: [{ vmid: 102 }], facts });
  expect(shown(groupNews([], [uncovered, old], T0).changed[0]).title).toBe('No backup job: 110; No RECENT backup: 102');
  expect(commandsOn(uncovered, old)).toEqual([
    ['Add 110 to a backup job', { vmid: '110' }],
    ['Retry 102', { vmid: '102', storage: 'pbs' }],
  ]);
});

test('two full disks of one guest each keep their button', () => {
  const disks = ['rootfs', 'mp0'].map((volume) => {
    const offers = [{ label: 'Add 8 GiB to 102', command: 'ct resize', options: { vmid: '102', volume } }];
    return storage({ kind: 'guest-down', incident: volume, offers });
  });
  expect(commandsOn(...disks).map(([label]) => label)).toEqual(['Add 8 GiB to 102 (rootfs)', 'Add 8 GiB to 102 (mp0)']);
});

test('Retry asks for the mode of the run that failed', () => {
  const stopped = { ...onOvh1, facts: { storage: 'small', backupMode: 'stop' } };
  expect(commandsOn(stopped)).toEqual([['Retry 117', { vmid: '117', storage: 'small', mode: 'stop' }]]);
});

test.each([
  [true, ['Unlock 117', 'Retry 103']],
  [false, ['Retry all 2', 'Retry 103', 'Retry 117']],
])('Retry comes into sight only when the lock is gone; still locked: %s', (isLocked, labels) => {
  const guests = [
    { vmid: 103, result: 'failed', error: 'timeout' },
    { vmid: 117, result: 'failed', error: 'CT is locked (snapshot)' },
  ] as const;
  const scene = { now: T0, mayHaveLock: () => isLocked };
  const offers = incidentOffers(told({ ...onOvh2, guests })[0]!, scene, (command) => !command.startsWith('alert'));
  expect(offers.filter(({ isInDetails }) => !isInDetails).map(({ label }) => label)).toEqual(labels);
});

const notFound = { vmid: 105, result: 'failed', error: "unable to find VM '105'" } as const;

test('a destroyed guest has one row, although every node misses it', () => {
  const members = [onOvh1, onOvh2].map((news) => ({ ...news, guests: [notFound] }));
  const { lines, table } = groupCard({ state: 'open' }, members);
  expect([lines?.[0], table?.rows]).toEqual([notFound.error, [['105', 'failed']]]);
});

test.each([
  ['retry-backup', ['Retry all 2', 'Retry 105', 'Retry 117']],
  ['edit-backup-job', ['Retry 117']],
  ['test-new-backup', ['Back up all 2', 'Back up 105', 'Back up 117']],
])('the advice %s comes with the buttons %j', (id, labels) => {
  const news = { ...onOvh1, guests: [notFound, ...onOvh1.guests!], advice: { id, says: '', needs: [] } };
  expect(failedBackupOffers([news]).map(({ label }) => label)).toEqual(labels);
});

test('guests that are backed up one after the other all stay off the card', () => {
  const [one] = told(onOvh2, onOvh1, good(103), good(117));
  expect(shown(one)).toMatchObject({ title: 'Backup FAILED: 104 mongodb', buttons: ['Retry 104'] });
});

test('an alert that several retries have ended counts all its guests', () => {
  const [one] = told(onOvh2, good(103), { ...good(104), phase: 'ends' });
  expect(shown(one).title).toBe('Resolved: all 2 guests are backed up again');
});

test('one button retries the guests that a job never came to, without those that are backed up since', () => {
  const early = { ...onOvh2, guests: [], facts: { storage: 'backups', notReached: [103, 104, 105] } };
  const [first] = incidentOffers(told(early, good(104))[0]!, scenario, () => true);
  expect(first).toMatchObject({ label: 'Retry all 2', options: { vmid: '103,105', storage: 'backups' } });
});

test('a button asks for no more guests than one request takes', () => {
  const many = failed(
    'ovh2',
    Array.from({ length: 120 }, (_, index) => [100 + index, 'guest'] as const),
  );
  const [first] = failedBackupOffers([many]);
  expect([first?.label, first?.options['vmid']?.split(',').length]).toEqual(['Retry the first 100', 100]);
});
