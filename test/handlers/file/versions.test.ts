import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { fail, type PlainFailure, plainFailure } from '../../../src/core/failure.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../support/commands/fake-cluster-reader.ts';
import { filesOn, fileVersion } from '../../support/commands/fake-files.ts';
import { fakeNodes, zfsOf } from '../../support/commands/fake-nodes.ts';
import { CONF, daily, files, now, withBackups } from '../../support/commands/nginx-conf.ts';

/** One of October. */
const pbs = (day: number): string => `pbs:2026-10-${String(day).padStart(2, '0')}T01:00:01Z`;
const backupOf = (day: number) => ({
  vmid: 103,
  volid: `pbs:backup/ct/103/${pbs(day).slice(4)}`,
  storage: 'pbs',
  at: Date.parse(pbs(day).slice(4)) / 1000,
  size: GIB,
});
const refusal = (asked: Promise<unknown>): Promise<PlainFailure> =>
  asked.then(
    () => Promise.reject(new Error('it was answered')),
    (error) => plainFailure(error.failure),
  );
/** What stands behind `From`; the current version needs no such name. */
const sources = ({ table }: Card) => table!.rows.map(([version, , , from]) => from || version);
/** The names of all versions, from the details. */
const all = ({ details = [] }: Card) =>
  details.flatMap((line) => /^(\S+?),? .*(?:saved|changed|not checked)/.exec(cardTextAsString(line))?.[1] ?? []);
const text = (card: Card): string => [card.title, ...(card.lines ?? []), ...(card.code ?? []), card.footer].join('\n');
const versions = (around: Around = {}, world = withBackups(), path = CONF, more: Record<string, string> = {}) =>
  answerOf('file versions', { vmid: '103', path, ...more }, world, { nodes: filesOn(files), ...around });
/** What a card or refusal says to type for what is older. */
const older = (said: string): Record<string, string> => ({ before: /before:(\S+)/.exec(said)?.[1] ?? 'nothing' });
const show = (given: Record<string, string>, around: Around = {}, world = withBackups()) =>
  answerOf('file show', { vmid: '103', path: CONF, ...given }, world, { nodes: filesOn(files), ...around });

describe('file versions', () => {
  test('lists each different version from snapshots, replicas and backups once, newest first', async () => {
    const card = await versions();
    expect(card.title).toBe(`3 versions of ${CONF} in CT 103 robotoff`);
    expect(card.table).toMatchInlineSnapshot(`
      {
        "columns": [
          "Version",
          "Changed",
          "Size",
          "From",
        ],
        "detailColumns": [
          "From",
        ],
        "rows": [
          [
            "current",
            "Tue 3 Nov 14:02",
            "11 B",
            "",
          ],
          [
            "older 1",
            "Mon 2 Nov 14:02",
            "12 B",
            "by-hand",
          ],
          [
            "older 2",
            "Mon 2 Nov 14:02",
            "12 B",
            "ovh3:gone",
          ],
        ],
      }
    `);
    expect(card.details).toMatchInlineSnapshot(`
      [
        "current changed 2026-11-03 14:02:11, SHA-256 74696d65",
        "__replicate_103-0_1795000000__ current, saved 2026-11-15 13:02:11, replication, SHA-256 74696d65",
        "ovh3:__replicate_103-0_1795000000__ current, saved 2026-11-15 13:02:11, replication, SHA-256 74696d65",
        "by-hand older 1, saved 2026-11-14 08:02:11, zfs, not in the GUI, SHA-256 74696d65",
        "autodaily261114020001 older 1, saved 2026-11-14 03:02:11, daily, SHA-256 74696d65",
        "pbs:2026-11-14T01:00:01Z older 1?, saved 2026-11-14 01:55:31, backup",
        "ovh3:gone older 2, saved 2026-10-25 18:02:11, snapshot, SHA-256 74696d65",
        "Not found in 1 snapshot or backup",
        "Unchanged in 2 snapshots. Different in 3 snapshots. Probably different in 1 backup.",
        "1 backup matched by size and time only; the content may differ.",
      ]
    `);
    expect(card).toMatchObject({ private: true, tone: 'plain' });
    expect(card.footer).toBe(`/pve file show vmid:103 path:${CONF} from:"older 1"`);
  });

  test.each([
    ['older 1', 'older 1 (by-hand)'],
    ['Older-2', 'older 2 (ovh3:gone)'],
    ['older 1?', 'older 1 (by-hand)'],
  ])('from:%s means the version that the list calls so', async (from, named) => {
    expect((await show({ from })).title).toBe(`${CONF} in CT 103 robotoff, ${named}`);
  });

  test('a label that the list lacks is refused, and a page of older versions uses no labels', async () => {
    expect((await refusal(show({ from: 'older 3' }))).next).toContain('/pve file versions vmid:103');
    const page = await versions({}, withBackups(), CONF, { before: '2026-11-01' });
    expect(page.table?.rows.map(([version]) => version)).toEqual(['ovh3:gone']);
    expect(page.footer).toMatch(/from:"?ovh3:gone/);
    expect(JSON.stringify(page)).not.toContain('older 1');
  });

  test('asks each node once, a replica by its volume', async () => {
    const asked: string[] = [];
    await versions({ nodes: filesOn(files, asked) });
    expect(asked).toEqual([`versions ovh1 ${CONF}`, `versions ovh3 ${CONF} local-zfs:subvol-103-disk-0`]);
  });

  test('shows hashes only to those who may see contents, and of no protected file', async () => {
    const hashes = async (asked: Promise<Card>) =>
      (await asked).details?.filter((line) => line.includes('SHA-256')).length;
    expect(await hashes(versions())).toBeGreaterThan(0);
    expect(await hashes(versions({ may: () => false }))).toBe(0);
    expect(await hashes(versions({}, withBackups(), '/etc/shadow'))).toBe(0);
  });

  test('without access to nodes tells what Proxmox and the backups know, and what access would gain', async () => {
    const card = await versions({ nodes: fakeNodes([]) });
    expect(card.table?.rows.map(([version, , size]) => [version, size])).toEqual([
      ['before-upgrade', 'not checked'],
      ['autodaily261114020001', 'not checked'],
      ['older 1', '12 B'],
    ]);
    expect(text(card)).toContain('ovh1: the bot has no node account there, so it cannot look into snapshots');
    expect(text(card)).toContain('ovh3 (replica): the bot has no node account');
  });

  test('names every source that failed beside what the others told', async () => {
    const world = withBackups();
    world.broken.backupFiles = 'list not finished in time';
    const nodes = {
      ...filesOn(files),
      versions: async (node: string) =>
        node === 'ovh3'
          ? fail('unavailable', { what: 'x', why: 'the connection to ovh3 died', next: 'y' })
          : filesOn(files).versions(node, 103, { path: CONF }),
    };
    const card = await versions({ nodes }, world);
    expect(text(card)).toContain('Not checked: ovh3 (replica): the connection to ovh3 died');
    expect(text(card)).toContain('Not checked: pbs:2026-11-14T01:00:01Z: list not finished in time');
    expect(all(card)).toHaveLength(4);
  });

  test('opens the newest backups only, and says how many it left', async () => {
    const world = withBackups();
    for (let day = 1; day <= 12; day += 1) {
      const backup = backupOf(day);
      world.backups.push(backup);
      world.backupFiles[backup.volid] = { [day % 2 ? CONF : '/etc/other']: { text: 'old', mtime: 1 } };
    }
    const card = await versions({}, world);
    expect(world.asked.filter((name) => name === 'backupFiles')).toHaveLength(8);
    expect(text(card)).toContain('5 older backups: not searched');
    const rows = (card: Card) => all(card).filter((from) => from.startsWith('pbs:'));
    const next = await versions({}, world, CONF, older(text(card)));
    expect(rows(card)).toEqual(['pbs:2026-11-14T01:00:01Z', ...[11, 9, 7].map((day) => pbs(day))]);
    expect(rows(next)).toEqual([5, 3, 1].map((day) => pbs(day)));
    expect(text(next)).not.toMatch(/not searched|before:|no current version/);
  });

  test('of a file that only older backups hold says how to look into those', async () => {
    const world = withBackups();
    for (let day = 1; day <= 12; day += 1) world.backups.push(backupOf(day));
    world.backupFiles[backupOf(2).volid] = { '/srv/deleted': { text: 'old', mtime: 1 } };
    const nodes = filesOn({ versions: { ovh1: [] } });
    const failure = await refusal(versions({ nodes }, world, '/srv/deleted'));
    expect(failure.why).toContain('5 older backups: not searched');
    expect(failure.next).toContain('/pve file versions vmid:103 path:/srv/deleted before:');
    const card = await versions({ nodes }, world, '/srv/deleted', older(failure.next));
    expect(sources(card)).toEqual([pbs(2)]);
    expect(card.title).toContain('/srv/deleted in CT 103 robotoff before 2026-10-');
    const last = await refusal(versions({ nodes }, world, '/srv/deleted', { before: '2026-10-01' }));
    expect(last.why).toContain('has no /srv/deleted before 2026-10-01');
  });

  test('that all differ are told page by page, none twice and none left out', async () => {
    const hourly = Array.from({ length: 60 }, (_, at) => fileVersion(`autohourly${at}`, at + 1, `text ${at}`));
    const nodes = filesOn({ versions: { ovh1: [now, ...hourly] } });
    const seen: (string | undefined)[] = [];
    let more: Record<string, string> = {};
    for (let page = 0; page < 3; page += 1) {
      const card = await versions({ nodes }, fourNodes(), CONF, more);
      seen.push(...sources(card));
      more = older(text(card));
    }
    expect(more).toEqual({ before: 'nothing' });
    expect(seen).toEqual(['current', ...hourly.map(({ from }) => from)]);
  });

  test('of a container whose node is down come from its replica and its backups', async () => {
    const world = withBackups();
    world.nodes[0] = { ...world.nodes[0]!, online: false };
    world.storages['ovh2'] = world.storages['ovh1']!;
    const asked: string[] = [];
    const dead = async () => fail('unavailable', { what: 'x', why: 'ovh1 cannot be reached', next: 'y' });
    const there = filesOn(files, asked);
    const nodes: typeof there = {
      ...there,
      versions: (node, ...rest) => (node === 'ovh1' ? dead() : there.versions(node, ...rest)),
      zfsSnapshots: async () => zfsOf([]),
    };
    const card = await versions({ nodes }, world);
    expect(all(card)).toEqual([
      'ovh3:__replicate_103-0_1795000000__',
      'ovh3:autodaily261114020001',
      'pbs:2026-11-14T01:00:01Z',
      'ovh3:gone',
    ]);
    expect(text(card)).toContain('Not checked: ovh1 cannot be reached');
    expect(text(card)).not.toContain('There is no current version.');
    // The modes of its folders cannot be read, so it takes the second click.
    expect((await show({ from: 'ovh3:gone' }, { nodes }, world)).code).toBeUndefined();
    expect((await show({ from: 'ovh3:gone', reveal: 'first-lines' }, { nodes }, world)).code?.at(-1)).toContain(
      'timeout 30;',
    );
    const two = {
      ...nodes,
      zfsSnapshots: async () => ({
        ...zfsOf([]),
        volumes: [0, 1].map((disk) => ({ ...zfsOf([]).volumes[0]!, volume: `subvol-103-disk-${disk}` })),
      }),
    };
    expect(text(await versions({ nodes: two }, world))).toContain('It is unknown which of its volumes has the path');
  });

  test('counts a content that only a backup has in the title', async () => {
    const card = await versions({ nodes: filesOn({ versions: { ovh1: [now] } }) });
    expect(card.title).toMatch(/^2 possible versions/);
  });

  test('of a file that is not there now says so', async () => {
    const card = await versions({ nodes: filesOn({ versions: { ovh1: [daily] } }) });
    expect(text(card)).toContain('There is no current version.');
    expect(card.tone).toBe('warning');
  });

  test('sums up the result in its details, or above a table of one row', async () => {
    expect((await versions()).details).toContain(
      'Unchanged in 2 snapshots. Different in 3 snapshots. Probably different in 1 backup.',
    );
    const deleted = await versions({ nodes: filesOn({ versions: { ovh1: [daily] } }) });
    expect(deleted.lines?.[0]).toBe('Found in 1 snapshot and 1 backup.');
  });

  test('has an Open button for each row that is not searched, also behind two older contents', async () => {
    const known = filesOn(files);
    const unopened = [{ from: 'slow', class: 'manual', taken: 1, hidden: false }];
    const nodes: typeof known = {
      ...known,
      versions: async (...asked) => ({ ...(await known.versions(...asked)), unopened }),
    };
    const { offers }: CardWithOffers = await versions({ nodes });
    expect(offers?.slice(6)).toMatchObject([
      { label: 'Open snapshot 1', command: 'file show', options: { from: 'slow' } },
    ]);
  });

  test('lists what is not searched last, even if it is newer than a known version', async () => {
    const known = filesOn(files);
    const unopened = [{ from: 'slow', class: 'manual', taken: 2 ** 31, hidden: false }];
    const nodes: typeof known = {
      ...known,
      versions: async (...asked) => ({ ...(await known.versions(...asked)), unopened }),
    };
    const { table } = await versions({ nodes });
    expect(table?.rows.map(([label]) => label).slice(1)).toEqual(['older 1', 'older 2', 'snapshot 1']);
  });

  test('counts what does not fit', async () => {
    const hourly = Array.from({ length: 100 }, (_, at) =>
      fileVersion(`autohourly${at}`, at + 1, at < 50 ? 'new' : 'old'),
    );
    const card = await versions({ nodes: filesOn({ versions: { ovh1: [now, ...hourly] } }) }, fourNodes());
    expect(all(card)).toHaveLength(24);
    expect(card.table?.rows.map(([version]) => version)).toEqual(['current', 'older 1', 'older 2']);
    expect(card.details).toContain('Not listed: 77 with the same content as those before and after them');
  });

  test.each([
    ['a VM', { vmid: '200' }, {}, 'only from a Backup Server'],
    ['a path that nothing holds', { path: '/etc/nope' }, { versions: { ovh1: [] } }, 'has no /etc/nope'],
    [
      'a path through a link',
      { path: '/etc/link/x' },
      { versions: { ovh1: [] }, troubles: [{ from: 'live', why: 'it goes through a symbolic link', real: '/srv/x' }] },
      'use the real path: path:/srv/x',
    ],
  ])('of %s are refused', async (_, given, some, words) => {
    const ask = answerOf('file versions', { vmid: '103', path: CONF, ...given }, fourNodes(), {
      nodes: filesOn({ versions: {}, ...some }),
    });
    const failure = await ask.then(
      () => undefined,
      (error) => plainFailure(error.failure),
    );
    expect(`${failure?.why} ${failure?.next}`).toContain(words);
  });
});

test('a deleted file that every snapshot has is not said to be missing from one', async () => {
  const nodes = filesOn(files);
  const listing = { ...(await nodes.versions('ovh1', 103, { path: CONF })), versions: [daily], absent: 1 };
  const around = { nodes: { ...nodes, versions: async () => listing } };
  const card = await answerOf('file versions', { vmid: '103', path: CONF }, fourNodes(), around);
  expect(card.lines).toContain('There is no current version.');
  expect(JSON.stringify(card.details)).not.toContain('Not found in');
});
