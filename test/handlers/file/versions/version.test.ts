import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  labelContents,
  notComparedLines,
  oneVersionPerContent,
  type SourcedVersion,
  shownLabel,
  sortVersions,
  thinOutVersions,
  toSourcedVersion,
  versionsOnlyOnReplicas,
  withLabels,
} from '../../../../handlers/file/versions/version.ts';
import type { FileVersion } from '../../../../src/core/node-program/nodes.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { inBackup, old, onServer, saved } from '../scenario.ts';

const told = (from: string, more: Partial<FileVersion> = {}): FileVersion => ({
  from,
  class: from.startsWith('__replicate_') ? 'replication' : from === 'live' ? 'live' : 'manual',
  guid: from === 'live' ? '' : `guid-${from}`,
  taken: 1000,
  hidden: false,
  type: 'file',
  size: 10,
  mode: '0644',
  uid: 0,
  gid: 0,
  mtime: 500.25,
  identity: `id-${from}`,
  ...more,
});
const version = (name: string, more: Partial<SourcedVersion> = {}): SourcedVersion => ({
  ...toSourcedVersion(told(name), 'ovh1', false),
  ...more,
});
const backup = (name: string, size: number, mtime: number): SourcedVersion => ({
  name,
  source: 'backup',
  node: 'ovh1',
  from: name,
  kind: 'backup',
  taken: 1,
  type: 'file',
  size,
  mtime,
});

describe('replicas', () => {
  test.each([
    ['ab12', 'current'],
    [undefined, ''],
  ])('are folded into the current file only if that was read: its hash is %s', (sha256, label) => {
    const replica = version('copy', { source: 'replica', identity: 'id-live', sha256: 'ab12' });
    expect(labelContents([version('live', { sha256 }), replica, version('s1')])).toEqual(['current', label, 'older 1']);
  });

  test('tell what is nowhere else, and the newest state that replication brought', () => {
    const own = [told('live'), told('s2'), told('s1'), told('__replicate_103-0_9__')];
    const replica = {
      node: 'ovh3',
      versions: [told('live'), told('__replicate_103-0_9__'), told('__replicate_103-0_8__'), told('s2'), told('old')],
    };
    expect(versionsOnlyOnReplicas(own, [replica]).map(({ name, source }) => [name, source])).toEqual([
      ['ovh3:__replicate_103-0_9__', 'replica'],
      ['ovh3:__replicate_103-0_8__', 'replica'],
      ['ovh3:old', 'replica'],
    ]);
  });

  test('of one snapshot on two nodes count once; a namesake is another snapshot', () => {
    const on = (node: string, guid: string) => ({ node, versions: [told('live'), told('old', { guid })] });
    expect(
      versionsOnlyOnReplicas([], [on('ovh2', '7'), on('ovh3', '7'), on('ovh4', '8')]).map(({ name }) => name),
    ).toEqual(['ovh2:old', 'ovh4:old']);
  });

  test('without a snapshot are told by what stands there', () => {
    expect(versionsOnlyOnReplicas([], [{ node: 'ovh3', versions: [told('live')] }]).map(({ name }) => name)).toEqual([
      'ovh3:live',
    ]);
  });
});

describe('names of contents', () => {
  const marks = (...versions: SourcedVersion[]) =>
    withLabels(versions, labelContents(versions))
      .map((row) => shownLabel(...row))
      .join(', ');

  test('are the same for the same text, by hash or by being the very same file', () => {
    expect(
      marks(
        version('live', { sha256: 'x', identity: '1' }),
        version('a', { sha256: 'x', identity: '2' }),
        version('b', { sha256: 'y', identity: '3' }),
        version('c', { identity: '3' }),
        version('d', { identity: '9' }),
        version('e', { sha256: 'x', identity: '9' }),
      ),
    ).toBe('current, current, older 1, older 1, current, current');
  });

  test('of backups are a guess by size and time, and said to be one', () => {
    const live = version('live', { size: 10, mtime: 500.9, sha256: 'x' });
    const old = version('a', { size: 8, mtime: 400, sha256: 'y' });
    const at = (size: number, mtime: number) => backup(`pbs:${size}`, size, mtime);
    expect(marks(live, at(10, 500), old, at(8, 400), at(8, 401), at(9, 400))).toBe(
      'current, current?, older 1, older 1?, older 2?, older 3?',
    );
    expect(marks(at(1, 1), at(1, 1), at(2, 1))).toBe('older 1?, older 1?, older 2?');
  });

  test('keep two hashes apart that share an identity, or a size and a time with a backup', () => {
    const alike = { size: 10, mtime: 500, identity: '1' };
    const [newer, older] = [9000, 1000].map((taken) => version(`s${taken}`, { ...alike, taken, sha256: `${taken}` }));
    const saved = (taken: number): SourcedVersion => ({ ...backup(`pbs:${taken}`, 10, 500), taken });
    expect(marks(newer!, saved(8000), saved(2000), older!)).toBe('older 1, older 1?, older 2?, older 2');
  });

  test('are not given to folders and what nobody looked at', () => {
    const folder = version('live', { type: 'directory' });
    expect(labelContents([folder, version('s', { type: 'unread' }), version('a')])).toEqual(['', '', 'older 1']);
  });

  test('call only the content that is there now current, and number the others from the newest', () => {
    const many = Array.from({ length: 3 }, (_, at) => version(`s${at}`, { identity: String(at) }));
    expect(labelContents(many)).toEqual(['older 1', 'older 2', 'older 3']);
    expect(labelContents([version('live', { identity: '1' }), ...many])).toEqual([
      'current',
      'older 1',
      'current',
      'older 2',
    ]);
  });
});

describe('a long list', () => {
  test('loses first what is like its neighbours, and keeps both ends of every stretch', () => {
    const marks = [...'AAAAABBBC'];
    expect(thinOutVersions(marks, 6)).toEqual({ kept: [0, 1, 4, 5, 7, 8], alike: 3 });
    expect(thinOutVersions(marks, 100)).toEqual({ kept: [0, 1, 2, 3, 4, 5, 6, 7, 8], alike: 0 });
    expect(thinOutVersions([...'ABCDEF'], 3)).toEqual({ kept: [0, 1, 2], alike: 0 });
    expect(thinOutVersions(['', '', '', ''], 2)).toEqual({ kept: [0, 1], alike: 0 });
  });

  test('is never longer than asked, and what is left out is counted', () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom('A', 'B', ''), { maxLength: 60 }),
        fc.integer({ min: 2, max: 30 }),
        (marks, most) => {
          const { kept, alike } = thinOutVersions(marks, most);
          expect(kept.length).toBeLessThanOrEqual(most);
          expect(kept.length + alike).toBeLessThanOrEqual(marks.length);
          expect(kept).toEqual([...kept].sort((a, b) => a - b));
          if (marks.length > 0) expect(kept[0]).toBe(0);
        },
      ),
    );
  });
});

test.each<[Partial<FileVersion>, object]>([
  [
    { from: 'live', guid: '' },
    { name: 'live', kind: 'now', guid: undefined },
  ],
  [
    { from: 'now', guid: '7' },
    { name: 'ovh1:now', kind: 'snapshot', guid: '7' },
  ],
  [{ hidden: true }, { kind: has('not in the GUI') }],
  [{ from: 'autodaily261114020001', class: 'autosnap' }, { kind: 'daily' }],
  [{ from: 'autodaily261114020001x', class: 'autosnap' }, { kind: 'autosnap' }],
  [{ from: 'xautodaily261114020001', class: 'autosnap' }, { kind: 'autosnap' }],
  [{ from: 'autosnap_2026-11-14_02:00:01_hourly' }, { kind: 'sanoid, hourly' }],
  [{ from: 'autosnap_2026_hourly2' }, { kind: 'snapshot' }],
  [{ from: 'my_autosnap_2026_hourly' }, { kind: 'snapshot' }],
])('the version %j is named by what made it', (listed, expected) => {
  expect(toSourcedVersion(old(listed), 'ovh1', false)).toMatchObject(expected);
});

test('the current version comes first whatever its time, and names decide between equal times', () => {
  const sorted = [saved('live', { taken: 0 }), saved('a'), saved('b')];
  for (const versions of [sorted, sorted.toReversed()]) expect(sortVersions(versions)).toEqual(sorted);
});

test('of versions with one content, the surest stands for all, and of equals the first', () => {
  const bestFirst = [
    saved('live'),
    saved('snapshot'),
    saved('sync', { kind: 'replication' }),
    inBackup(),
    inBackup({ backup: onServer(1, { verified: 'failed' }) }),
  ];
  for (const [index, best] of bestFirst.entries()) {
    const rivals = [...bestFirst.slice(index).reverse(), { ...best, name: 'equal' }];
    expect(
      oneVersionPerContent(
        rivals,
        rivals.map(() => 'same'),
      ),
    ).toEqual([[best, 'same']]);
  }
});

test('a content is taken from a snapshot that outlasts the night, if one has it', () => {
  const versions = ['zfs-auto-snap_frequent-2026-11-15-1245', 'zfs-auto-snap_daily-2026-11-15-0625'].map((from) =>
    saved(from, { from }),
  );
  expect(oneVersionPerContent(versions, ['same', 'same'])).toEqual([[versions[1], 'same']]);
});

test.each<[string, SourcedVersion[], string[]]>([
  [
    'a link is compared, but not taken for a file in a backup',
    [saved('a', { type: 'symlink' }), inBackup()],
    ['older 1', 'older 2'],
  ],
  ['a hash alone is enough', [saved('a', { identity: undefined })], ['older 1']],
  ['nothing is said without hash and identity', [saved('a', { identity: undefined, sha256: undefined })], ['']],
  [
    'a backup needs a file with size and time',
    [inBackup({ type: 'symlink' }), inBackup({ size: undefined }), inBackup({ mtime: undefined })],
    ['', '', ''],
  ],
  [
    'a backup is matched with a snapshot before the current file',
    [saved('live', { sha256: 'x', identity: 'x' }), saved('a', { taken: 1 }), inBackup()],
    ['current', 'older 1', 'older 1'],
  ],
])('%s', (_sentence, versions, labels) => {
  expect(labelContents(versions)).toEqual(labels);
});

test.each<[string, Partial<SourcedVersion>, unknown[]]>([
  ['has another hash', { sha256: 'x' }, []],
  ['has no hash', {}, [has('not compared: current, older 1')]],
  ['has no hash and another size', { size: 1 }, []],
  ['is a link', { type: 'symlink' }, []],
  ['cannot be labelled', { identity: undefined }, [expect.stringMatching(/not compared: current$/)]],
  ['is a backup', { source: 'backup' }, [has('1 backup matched')]],
  ['is a backup of another size', { source: 'backup', size: 1 }, []],
])('a version with the time of the current one that %s is doubted as far as needed', (_sentence, other, lines) => {
  const versions = [saved('live'), saved('a', { sha256: undefined, identity: 'other', ...other })];
  expect(notComparedLines(versions, oneVersionPerContent(versions, labelContents(versions)))).toEqual(lines);
});
