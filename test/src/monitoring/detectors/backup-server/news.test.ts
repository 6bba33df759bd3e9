import { describe, expect, test } from 'vitest';
import { groupCard } from '../../../../../src/incidents/cards/group-card.ts';
import type { PbsAlert, PbsRun } from '../../../../../src/monitoring/detectors/backup-server/memory.ts';
import {
  damageClearedNews,
  pbsNoLongerSeenNews,
  pbsSuccessNews,
} from '../../../../../src/monitoring/detectors/backup-server/news.ts';
import { type AlertState, alertStateAfter, alertStateOf } from '../../alert-state.ts';
import { saidOf } from '../../recorded-cases.ts';
import { answeringServer, daily, listed, NOW } from './task-lists.ts';

test.each([
  ['connection refused', 'No space left on device (os error 28)', true],
  ['connection refused', 'connection timed out', false],
  ['chunk 0a1f is missing', 'chunk 77be is missing', false],
])('a sync that fails for "%s" and then for "%s" notifies again: %s', (first, then, notifies) => {
  expect(daily('syncjob', ['far:st:tank::s-1', first], ['far:st:tank::s-1', then]).notifies).toBe(notifies);
});

test('jobs that fail together are counted, and each row names its job', () => {
  const pbs = answeringServer();
  pbs.ran(...[0, 1].map((n) => listed('syncjob', `far:st:tank::s-${n}`, 'connection refused', NOW + n)));
  const { title, table } = groupCard({ state: 'open' }, pbs.watch.news);
  expect(title).toBe('Sync FAILED: 2 jobs of datastore tank with far');
  expect(table?.rows.map(([name]) => name)).toEqual([
    'Sync s-0, datastore tank with far',
    'Sync s-1, datastore tank with far',
  ]);
});

test.each([
  ['prunejob', 'tank:team-a/lab', 'datastore tank, namespace team-a/lab'],
  ['prune', 'tank:ct/100', 'datastore tank'],
])('a failed %s of %s names %s', (type, id, what) => {
  expect(daily(type, [id, 'EIO']).said).toBe(`opens Prune FAILED: ${what}\nEIO`);
});

test('of a recording the channel says each failed job of a backup server with its datastore, and which way it syncs', () => {
  const bad = saidOf('14').filter((said) => said.startsWith('error'));
  expect(bad.map((said) => said.split(/: |\n/).slice(1, 4).join(': '))).toEqual([
    "Garbage collection FAILED: datastore backups: Chunk iterator on chunk store 'backups' failed - unable to read subdir '17a2' - ESTALE",
    'Sync FAILED: datastore backups to offsite/backup: Permission check failed.',
    'Verification FAILED: datastore backups: Verification failed - please check the log for details',
  ]);
});

describe('a job of a backup server', () => {
  const run = { server: 'pbs', datastore: 'main', work: 'verify', id: 'v1', at: NOW, facts: {} } as PbsRun;

  test('that ends well resolves its alert', () => {
    const news = pbsSuccessNews(run, 'alert');
    expect([alertStateOf(news), news.incident, news.severity, news.lines ?? []]).toEqual([
      'resolved',
      'alert',
      'info',
      [],
    ]);
    expect(news).toMatchObject({ kind: 'backup-verify-finished', jobId: 'v1', facts: { datastore: 'main' } });
    expect(news.text).toMatch(/^Verification OK/);
  });

  test('that ends no alert is a note in a thread of its own, with what is doubtful', () => {
    const news = pbsSuccessNews({ ...run, doubtful: true, facts: { stillBadChunks: 3 } });
    expect(news).toMatchObject({ phase: 'note', severity: 'warning', incident: expect.stringMatching(/v1\/ran$/) });
    expect(news.text).toContain('3 chunks');
  });

  test.each<[object | undefined, RegExp]>([
    [{ passed: ['vm/1'] }, /^Verification OK.*\nPassed.*vm\/1\S*$/],
    [{ passed: ['vm/1'], gone: ['vm/2'] }, /^1 damaged backup .*\nNo longer listed.*vm\/2.*\nPassed.*vm\/1/],
    [{ gone: ['ns/a/vm/2', 'vm/2'] }, /^1 damaged backup .*\nNo longer listed.*ns\/a\/vm\/2\S*$/],
    [undefined, /lists no backup as damaged any more$/],
  ])('whose damage ends as %j names each backup once', (damage, text) => {
    expect(damageClearedNews({ incident: 'alert', run, damage } as PbsAlert, NOW).text).toMatch(text);
  });

  test('that is gone is no longer seen', () => {
    const news = pbsNoLongerSeenNews({ incident: 'alert', run } as PbsAlert, NOW, 'It was removed.');
    expect([alertStateOf(news), news.incident]).toEqual(['no longer seen', 'alert']);
    expect(news.text).toMatch(/failed verification of datastore main.*It was removed/s);
  });
});

test.each<[string[], string[], AlertState]>([
  [['vm/1', 'vm/2'], [], 'resolved'],
  [['vm/1'], ['vm/2'], 'no longer seen'],
  [['vm/1', 'ns/a/vm/2'], ['vm/2'], 'resolved'],
  [[], ['ns/a/vm/2', 'vm/2'], 'no longer seen'],
  [[], [], 'no longer seen'],
])('of damaged backups, %j have passed and %j are gone', (passed, gone, alertState) => {
  const run = { work: 'verify', server: 'pbs', datastore: 'store', facts: {} };
  expect(alertStateAfter([damageClearedNews({ incident: 'pbs/v', run, damage: { passed, gone } } as never, NOW)])).toBe(
    alertState,
  );
});
