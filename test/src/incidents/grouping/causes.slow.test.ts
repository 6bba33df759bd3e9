import { describe, expect, test } from 'vitest';
import { openMembers } from '../../../../src/core/alerts/members.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentCard } from '../../../../src/incidents/cards/card.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, news, of, T } from '../failover/failover-samples.ts';
import { openStorageAlerting } from '../storage-alerting.ts';
import { backup, lived, node, T0 } from './sample-news.ts';

test('a guest whose backup failed is not told once more when its last successful one grows old', () => {
  const guests = [{ vmid: 103, result: 'failed', error: 'locked' }];
  const failed = news({
    kind: 'backup-partial',
    incident: 'backup/nightly',
    guests,
    text: 'Backup FAILED: 103 on ovh1',
  });
  const old = (...vmids: number[]) =>
    news({
      kind: 'backup-too-old',
      severity: 'warning',
      incident: 'backup-age',
      phase: 'opens',
      guests: vmids.map((vmid) => ({ vmid })),
      text: `Backup TOO OLD: ${vmids.join()}`,
    });
  const later = (one: News) => groupNews([of(failed)], [one], (T + 7200) * 1000).changed;
  expect(later(old(103)).map(({ id }) => id)).toEqual([of(failed).id]);
  expect(drawnCard(later(old(103))[0]!, cardContext)).toMatchObject({ title: 'Backup FAILED: 103 on ovh1' });
  expect(drawnCard(later(old(103))[0]!, cardContext).details).toContain('Backup TOO OLD: 103');
  expect(later(old(103, 104)).map(({ id }) => id)).not.toContain(of(failed).id);
});

describe('a dead storage and the backups that fail for it', () => {
  const on = (storage: string) => ({ facts: { storage } });
  const dead = (storage: string) =>
    backup(0, { kind: 'storage-offline', incident: `storage/${storage}`, text: `${storage} is away`, ...on(storage) });
  const failing = [backup(103, on('nfs')), backup(117, on('nfs'))];

  test('share a card, whichever is reported first, while another storage gets its own', () => {
    expect(lived([0, dead('nfs')], [3, ...failing]).all).toHaveLength(1);
    expect(lived([0, ...failing], [3, dead('nfs')]).all).toHaveLength(1);
    expect(lived([0, dead('local')], [3, ...failing]).all).toHaveLength(2);
  });

  test('stand on one card, the cause first', () => {
    const [one] = lived([0, ...failing], [3, dead('nfs')]).all;
    const scenario = { zone: 'UTC', now: T0, nameOf: String };
    expect(incidentCard(one!, scenario).title).toBe('Storage NOT AVAILABLE: nfs; Backup FAILED: 103, 117');
  });
});

describe('a cause that is stated', () => {
  const down = (vmid: number, minute: number, more: Partial<News> = {}): News =>
    backup(vmid, { kind: 'guest-down', incident: `guest/${vmid}`, startedAt: T0 / 1000 + minute * 60, ...more });
  const cardsOf = (...steps: Parameters<typeof lived>) =>
    lived(...steps).all.map(({ news }) => [...new Set(news.map(({ incident }) => incident))].join(' '));

  test('joins its open card a day later, and another cause does not', () => {
    const failed = (vmid: number, cause: string) => backup(vmid, { cause });
    expect(cardsOf([0, failed(101, 'hook/a')], [1440, failed(102, 'hook/a')], [1500, failed(103, 'hook/b')])).toEqual([
      'backup/101 backup/102',
      'backup/103',
    ]);
  });

  test('puts a site on the card of its guest, and never a backup on that of its node', () => {
    const site = backup(104, { kind: 'site-down', incident: 'web/104', explainedBy: ['guest/104'] });
    expect(cardsOf([0, down(104, 0)], [60, site])).toEqual(['guest/104 web/104']);
    expect(cardsOf([0, node()], [1, backup(104, { cause: 'node/ovh2' })])).toHaveLength(2);
  });

  test('keeps a backup off the card of its storage, whatever its script is called', () => {
    const facts = { storage: 'nfs' };
    const full = backup(0, { kind: 'storage-full', incident: 'storage/nfs', facts });
    const failed = backup(101, { cause: 'hook/storage/sync.sh', blames: ['script'], facts });
    expect(cardsOf([0, full], [1, failed])).toHaveLength(2);
  });

  test('or is not: two guests that go down at once share a card also when they have done so before', () => {
    const up = (vmid: number) => down(vmid, 0, { kind: 'guest-up', phase: 'ends', text: 'runs again' });
    const { all } = lived([0, down(101, 0), down(102, 0)], [5, up(101), up(102)], [10, down(101, 10), down(102, 10)]);
    const open = all.filter(({ state }) => state === 'open');
    expect(open.map((one) => openMembers(one).length)).toEqual([2]);
  });
});

test('a storage of the same name that fills on another node a minute later has a card of its own', async () => {
  const { alerting, full } = await openStorageAlerting();
  await alerting.hears(full('ovh1', 'local'));
  await alerting.passes(1);
  await alerting.hears(full('ovh2', 'local'));
  expect(alerting.told().phone).toEqual([expect.stringContaining('ovh1'), expect.stringContaining('ovh2')]);
  expect(await alerting.open()).toHaveLength(2);
});

test('forty troubles without a known cause are three cards, and each of them is told', async () => {
  const { alerting, full } = await openStorageAlerting();
  for (let n = 1; n <= 40; n += 1) {
    await alerting.hears({ ...full(`node${n}`, 'local'), severity: 'warning' });
    await alerting.passes(0.5);
  }
  await alerting.passes(60);
  const open = await alerting.open();
  expect(open).toHaveLength(3);
  expect(alerting.told().chat.length).toBeLessThanOrEqual(12);
  const told = open.flatMap(({ key, escalations = [] }) => [key, ...escalations.flatMap(({ members }) => members)]);
  expect(new Set(told).size).toBe(40);
});
