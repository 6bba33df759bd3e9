import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { openMembers } from '../../../../src/core/alerts/members.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentCard } from '../../../../src/incidents/cards/card.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { expectedReason } from '../../../../src/incidents/muting/stages.ts';
import { withWording } from '../../../support/fakes/wording.ts';

/** News become incidents. Times: epoch milliseconds; a fake cluster `off`. */

const MINUTE = 60_000;
const T0 = Date.UTC(2026, 10, 21, 1);
const backup = (n: number, more: Partial<News> = {}): News =>
  withWording({
    kind: 'backup-failed',
    severity: 'error',
    cluster: 'off',
    incident: `backup/${n}`,
    phase: 'opens',
    guest: { vmid: n },
    text: `${n}: No space left on device`,
    ...more,
  });
const node = (more: Partial<News> = {}): News =>
  withWording({
    kind: 'node-lost',
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    phase: 'opens',
    node: 'ovh2',
    text: 'ovh2 LOST',
    ...more,
  });

/** Folds step by step, as one process or many would. */
function lived(steps: readonly (readonly [number, ...News[]])[]): { all: Incident[]; notes: News[] } {
  const all = new Map<string, Incident>();
  const notes: News[] = [];
  for (const [minute, ...news] of steps) {
    const folded = groupNews([...all.values()], news, T0 + minute * MINUTE);
    for (const incident of folded.changed) all.set(incident.id, incident);
    notes.push(...folded.notes);
  }
  return { all: [...all.values()], notes };
}

describe('grouping', () => {
  test('five hundred backups that fail within a minute are one incident', () => {
    const storm = Array.from({ length: 500 }, (_, n) => backup(100 + n, { facts: { error: `No space for ${n}` } }));
    const { all } = lived([
      [0, ...storm.slice(0, 3)],
      [0.5, ...storm.slice(3, 200)],
      [1, ...storm.slice(200)],
    ]);
    expect(all).toHaveLength(1);
    expect(openMembers(all[0]!)).toHaveLength(500);
    expect(all[0]).toMatchObject({ state: 'open', severity: 'error', kind: 'backup-failed' });
  });

  test('it is over when the last of them is, and only then', () => {
    const end = (n: number) => backup(n, { phase: 'ends', kind: 'backup-recent', severity: 'info', text: `${n} ok` });
    const { all } = lived([
      [0, backup(103), backup(117)],
      [5, end(103)],
    ]);
    expect(all[0]!.state).toBe('open');
    expect(
      lived([
        [0, backup(103), backup(117)],
        [5, end(103)],
        [6, end(117)],
      ]).all[0],
    ).toMatchObject({
      state: 'resolved',
      severity: 'error',
    });
  });

  test('what opens long after is another matter, and so is another node', () => {
    expect(
      lived([
        [0, backup(103)],
        [20, backup(117)],
      ]).all,
    ).toHaveLength(2);
    expect(lived([[0, node(), node({ incident: 'node/ovh3', node: 'ovh3' })]]).all).toHaveLength(2);
  });
});

describe('a dead storage and the backups that fail for it', () => {
  const on = (storage: string) => ({ facts: { storage } });
  const dead = (storage: string) =>
    backup(0, { kind: 'storage-offline', incident: `storage/${storage}`, text: `${storage} is away`, ...on(storage) });
  const failing = [backup(103, on('nfs')), backup(117, on('nfs'))];

  test('are one incident, whichever is told first; another storage is another matter', () => {
    expect(
      lived([
        [0, dead('nfs')],
        [3, ...failing],
      ]).all,
    ).toHaveLength(1);
    expect(
      lived([
        [0, ...failing],
        [3, dead('nfs')],
      ]).all,
    ).toHaveLength(1);
    expect(
      lived([
        [0, dead('local')],
        [3, ...failing],
      ]).all,
    ).toHaveLength(2);
  });

  test('stand on one card, the cause first', () => {
    const [one] = lived([
      [0, ...failing],
      [3, dead('nfs')],
    ]).all;
    const scenario = { zone: 'UTC', now: T0, nameOf: String };
    expect(incidentCard(one!, scenario).title).toBe('Storage NOT AVAILABLE: nfs; Backup FAILED: 103, 117');
  });
});

describe('a cause that is stated', () => {
  const down = (vmid: number, minute: number, more: Partial<News> = {}): News =>
    backup(vmid, { kind: 'guest-down', incident: `guest/${vmid}`, startedAt: T0 / 1000 + minute * 60, ...more });
  const cardsOf = (...steps: Parameters<typeof lived>[0]) =>
    lived(steps).all.map(({ news }) => [...new Set(news.map(({ incident }) => incident))].join(' '));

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
    const { all } = lived([
      [0, down(101, 0), down(102, 0)],
      [5, up(101), up(102)],
      [10, down(101, 10), down(102, 10)],
    ]);
    const open = all.filter(({ state }) => state === 'open');
    expect(open.map((one) => openMembers(one).length)).toEqual([2]);
  });
});

describe('the same again', () => {
  test('the same news change nothing, whether open or over', () => {
    const once = lived([[0, node()]]).all;
    expect(groupNews(once, [node(), node()], T0 + MINUTE).changed).toEqual([]);
    const over = lived([
      [0, node()],
      [3, node({ phase: 'ends', kind: 'node-back', severity: 'info', text: 'back' })],
    ]);
    expect(over.all[0]!.state).toBe('resolved');
    expect(groupNews(over.all, [node()], T0 + 4 * MINUTE).changed).toEqual([]);
    expect(groupNews(over.all, [over.all[0]!.news[1]!], T0 + 4 * MINUTE)).toMatchObject({ changed: [], notes: [] });
  });

  test('a later word about the same thing takes the place of the earlier one', () => {
    const { all } = lived([
      [0, backup(0, { kind: 'storage-full', incident: 'storage/a', text: 'a 91 %' })],
      [5, backup(0, { kind: 'storage-full', incident: 'storage/a', text: 'a 95 %' })],
    ]);
    expect(all[0]!.news.map(({ text }) => text)).toEqual(['a 95 %']);
  });

  test('ten thousand words about one thing stay a bounded row', () => {
    const { all } = lived(
      Array.from({ length: 300 }, (_, n) => [n / 10, node({ phase: 'goes-on', text: `${n}`, from: `x${n}` })] as const),
    );
    expect(all).toHaveLength(1);
    expect(all[0]!.news.length).toBeLessThanOrEqual(101);
    expect(all[0]!.news[0]!.text).toBe('0');
    expect(all[0]!.news.at(-1)!.text).toBe('299');
  });
});

describe('severity', () => {
  test('is that of the gravest', () => {
    const { all } = lived([
      [0, node({ severity: 'warning' })],
      [1, node({ phase: 'goes-on', kind: 'ha-failover' })],
      [2, node({ phase: 'goes-on', kind: 'node-fenced', severity: 'notice' })],
    ]);
    expect(all[0]).toMatchObject({ severity: 'critical', kind: 'ha-failover' });
  });

  test('falls when the news take it back: a silent node turns out to reboot', () => {
    const reboot = node({
      kind: 'node-reboot',
      severity: 'notice',
      phase: 'goes-on',
      facts: { instead: ['node-lost'] },
    });
    expect(
      lived([
        [0, node()],
        [1, reboot],
      ]).all[0],
    ).toMatchObject({ severity: 'notice', kind: 'node-reboot', state: 'open' });
  });

  test('what went well, and what somebody did, is a note', () => {
    const moved = node({ kind: 'planned-migration', incident: 'ha/ct:103', severity: 'info' });
    const { all, notes } = lived([[0, moved, backup(103, { kind: 'backup-succeeded' }), node({ phase: 'note' })]]);
    expect(all).toEqual([]);
    expect(notes).toHaveLength(3);
  });
});

describe('silences', () => {
  const silence = { id: 's1', source: 'silence', reason: 'new RAM', by: 'oscar' } as const;
  const of = (...news: News[]) => lived([[0, ...news]]).all[0]!;

  test('a node, a guest or a kind, each for itself and together', () => {
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh2' }])).toBe('silenced: node ovh2, “new RAM”');
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh3' }])).toBeUndefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-failed' }])).toBeDefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-too-old' }])).toBeUndefined();
  });

  test('a storage that may be away, but not the backups that fail for it', () => {
    const away = (incident: string) =>
      of({
        ...backup(0),
        kind: 'storage-offline',
        incident,
        facts: { storage: incident.split('/').at(-1) },
        guests: [],
      });
    const nas = [{ ...silence, storage: 'nas' }];
    expect(expectedReason(away('storage/nas'), nas)).toBe('silenced: storage nas, “new RAM”');
    expect(expectedReason(away('storage/ovh1/nas'), nas)).toBeDefined();
    expect(expectedReason(away('storage/nas2'), nas)).toBeUndefined();
    expect(expectedReason(of(backup(103, { facts: { storage: 'nas' } })), nas)).toBeUndefined();
  });

  test('a group is silent only when all of it is', () => {
    const both = of(backup(103), backup(117));
    expect(expectedReason(both, [{ ...silence, vmid: 103 }])).toBeUndefined();
    expect(
      expectedReason(both, [
        { ...silence, vmid: 103 },
        { ...silence, vmid: 117 },
      ]),
    ).toBeDefined();
    const run = backup(0, {
      guests: [
        { vmid: 103, result: 'failed' },
        { vmid: 117, result: 'ok' },
      ],
    });
    expect(expectedReason(of(run), [{ ...silence, vmid: 103 }])).toBeDefined();
  });
});
