import { chmodSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { both, eachTestHasBoth, ids, put, real, roots } from '../both.ts';
import {
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  failing,
  type Given,
  GONE,
  give,
  HANGING,
  node,
  type Row,
  resultOf,
} from '../scenario.ts';
import { openTestNode } from '../test-node.ts';
import {
  config,
  FILE_IN_SNAPSHOT,
  KEPT,
  RECORD,
  RESTORE,
  run,
  stamp,
  UNPACK,
  vmid,
  volume,
} from './file-in-snapshot.ts';

/** What an undo promises, and what a failure leaves behind. The real program and its twin answer alike. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();

  const STAMP = '20261121T003152Z';
  const undo = { ...ids, run: 'run-1' };
  const restore = (path: string) => both('file.restore', { ...undo, path, from: 's1', overwrite: true, stamp: STAMP });
  const texts = (path: string): string[] => roots('live').map((root) => readFileSync(join(root, path), 'utf8'));
  const inBoth = (change: (site: string) => void): void => {
    for (const root of roots('live')) change(join(root, 'etc/site'));
  };

  async function restoredFolder(): Promise<void> {
    put('etc/site/a/b/page', 'old', 's1');
    put('etc/site/a/b/page', 'now');
    await restore('/etc/site');
  }

  // biome-ignore format: this is a table
  test.each([
    ['a replaced file', 'shop', { overwrite: true, hideCopy: true }, {}, { kept: `/etc/on/.shop.before-restore-${STAMP}` }, '.shop'],
    ['a saved copy', 'shop', { overwrite: false, hideCopy: true }, {}, { restored: `/etc/on/.shop.restored-${STAMP}` }, '.shop'],
    ['a name that has a dot already', '.shop', { overwrite: false, hideCopy: true }, {}, { restored: `/etc/on/.shop.restored-${STAMP}` }, '.shop'],
    ['the copy of a log', 'db-wal', { overwrite: false, hideCopy: true, asLog: true }, {}, { restored: `/etc/on/.db.restored-${STAMP}-wal` }, '.db-wal'],
    ['an undo alone', 'shop', { overwrite: true }, { hideUndone: true }, { kept: `/etc/on/shop.before-restore-${STAMP}` }, '.shop'],
    ['nothing unasked', 'shop', { overwrite: true }, {}, { kept: `/etc/on/shop.before-restore-${STAMP}` }, 'shop'],
  ])('the dot that hides a copy is given for %s, and the undo finds the copy', async (_name, name, how, undoing, names, aside) => {
    put(`etc/on/${name}`, 'old', 's1');
    put(`etc/on/${name}`, 'now');
    const asked = { ...undo, path: `/etc/on/${name}`, from: 's1', stamp: STAMP, ...how };
    expect(await both('file.restore', asked)).toMatchObject(names);
    expect(await both('file.undo', { ...undo, ...undoing })).toMatchObject({ aside: `/etc/on/${aside}.undone-${STAMP}` });
    expect(texts(`etc/on/${name}`)).toEqual(['now', 'now']);
    expect(texts(`etc/on/${aside}.undone-${STAMP}`)).toEqual(['old', 'old']);
  });

  /** Leaves the record as a program before 1.5.0 would have. */
  function olderRecord(state: 'done' | 'undoing'): void {
    real.write(RECORD, JSON.stringify({ ...JSON.parse(real.read(RECORD)), tree: undefined, state }));
  }

  /** The real program's mv fails as on a full volume at these calls, counted from 1. */
  function fullAt(...calls: number[]): void {
    mkdirSync(join(real.folder, 'tools'), { recursive: true });
    const script = `#!/bin/sh
    echo >> $0.calls
    case $(wc -l < $0.calls) in ${calls.join('|')}) echo 'mv: Disk quota exceeded' >&2; exit 1 ;; esac
    exec /usr/bin/mv "$@"`;
    writeFileSync(join(real.folder, 'tools/mv'), script, { mode: 0o755 });
  }
  const alone = async (verb: string, args: object, mode?: string) => (await real.ask(verb, args, mode)).answer;

  describe('a restored folder', () => {
    test.each<[string, () => void]>([
      ['content of the same size and time', () => put('etc/site/a/b/page', 'new')],
      ['a removed file', () => inBoth((site) => rmSync(join(site, 'a/b/page')))],
      ['a renamed folder', () => inBoth((site) => renameSync(join(site, 'a/b'), join(site, 'a/c')))],
      ['a mode', () => inBoth((site) => chmodSync(join(site, 'a/b/page'), 0o600))],
    ])('is not undone after %s deep inside, also by the record of an older program', async (_, change) => {
      await restoredFolder();
      change();
      const refused = { kind: 'changed', why: 'something in /etc/site was changed since' };
      expect(await both('file.undo', undo)).toMatchObject(refused);
      olderRecord('done');
      expect((await alone('file.undo', undo)).error).toMatchObject(refused);
    });

    test('that was only read is undone, also when an older program stopped before it moved anything', async () => {
      await restoredFolder();
      expect(texts('etc/site/a/b/page')).toEqual(['old', 'old']);
      olderRecord('undoing');
      expect((await alone('file.undo', undo, 'probe')).result.state).toBe('absent');
      expect((await alone('file.undo', undo)).result.changed).toBe(true);
      expect(texts('etc/site/a/b/page')[0]).toBe('now');
    });

    test('that is too large to check is not undone, and the answer says that it is unknown', async () => {
      await restoredFolder();
      const place = (name: string): string => join(real.folder, name);
      const programs = { zfs: place('zfs'), 'lxc-info': place('lxc-info') };
      const hasty = openTestNode({ weighEntries: 2, guests: place('guests'), state: place('nodestate'), programs });
      expect((await hasty.ask('file.undo', undo)).answer.error.why).toMatch(/^it is unknown whether .* too large/);
    });

    test('stays when the previous one was deleted', async () => {
      await restoredFolder();
      inBoth((site) => rmSync(`${site}.before-restore-${STAMP}`, { recursive: true }));
      expect((await both('file.undo', undo)).why).toBe(`the previous one is gone: /etc/site.before-restore-${STAMP}`);
    });
  });

  describe('a volume that turns out to be full', () => {
    const unchanged = { kind: 'conflict', next: 'free some space and try again; nothing was changed' };

    test.each([
      ['the first move', [1], unchanged, 'absent'],
      ['the second move', [2], unchanged, 'absent'],
      ['the second move and the way back', [2, 3], { kind: 'in-doubt' }, 'unknown'],
    ])('at %s of an undo lets it be undone later', async (_, calls, failure, state) => {
      await restoredFolder();
      fullAt(...calls);
      expect((await alone('file.undo', undo)).error).toMatchObject(failure);
      expect((await alone('file.undo', undo, 'probe')).result.state).toBe(state);
      expect((await alone('file.undo', undo)).result).toMatchObject({ changed: true, back: '/etc/site' });
      expect(texts('etc/site/a/b/page')[0]).toBe('now');
    });

    test('in the middle of a restore leaves the current file in its place, and the same restore works later', async () => {
      const again = { ...undo, path: '/etc/app.conf', from: 's1', overwrite: true, stamp: STAMP };
      fullAt(2, 3);
      expect((await alone('file.restore', again)).error).toMatchObject(unchanged);
      expect(texts('etc/app.conf')[0]).toBe('live\n');
      expect((await alone('file.restore', again)).result.changed).toBe(true);
    });
  });
});

describe('guards', () => {
  eachTestHasNode(FILE_IN_SNAPSHOT);
  const UNDO: Call = ['file.undo', { vmid, run }];

  const recorded = (change: (record: { at: number }) => object): Given => ({
    [RECORD]: () => node.write(RECORD, JSON.stringify(change(JSON.parse(node.read(RECORD))))),
  });
  const hoursAgo = (hours: number) => recorded((record) => ({ ...record, at: record.at - hours * 3600 }));
  const inState = (state: string) => recorded((record) => ({ ...record, state }));

  describe('after a restore', () => {
    beforeEach(async () => {
      await resultOf(...RESTORE);
    });

    test('an undo in the 24th hour brings the file back', async () => {
      await give(hoursAgo(23));
      await resultOf(...UNDO);
      expect(node.read('root/etc/app.conf')).toBe('now\n');
    });

    test('an undo whose first move fails leaves the restore as it is, and can be tried again', async () => {
      await give({ 'tools/mv': failing('I/O error') });
      await expectFailure(UNDO, 'refused: the restored one could not be moved away');
      expect([node.read('root/etc/app.conf'), node.read(KEPT)]).toEqual(['old\n', 'now\n']);
      await give({ 'tools/mv': GONE });
      expect(await resultOf(...UNDO)).toMatchObject({ changed: true });
    });

    // biome-ignore format: this is a table
    test.each<Row>([
      ['nothing is undone after 24 hours', hoursAgo(24.01), UNDO, 'conflict: more than 24 hours have passed'],
      ['a file that was changed since is not undone', { 'root/etc/app.conf': 'new work' }, UNDO, 'changed: was changed or moved since'],
      ['nothing is undone of a restore that has not ended', inState('begun'), UNDO, 'in-doubt: recorded as begun'],
      ['nothing is undone in a locked container', config('lock: backup'), UNDO, 'conflict: is locked (backup)'],
      ['nothing is undone on a full volume', volume('yes', 0), UNDO, 'conflict: the volume is full'],
      ['an undo overwrites no file with the name that it needs', { [`root/etc/app.conf.undone-${stamp}`]: 'somebody else' }, UNDO, 'conflict: is there already'],
      ['no archive is unpacked over a restore that has stopped halfway', inState('begun'), UNPACK, 'in-doubt: this restore was already started'],
    ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

    test('an undo that hangs is in doubt', () =>
      expectFailure(UNDO, 'in-doubt: it is unknown what was moved', { 'tools/mv': HANGING }));
  });
});
