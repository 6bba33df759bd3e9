import { describe, expect, test } from 'vitest';
import { groupCard } from '../../../../../src/incidents/cards/group-card.ts';
import { checkReplicationJob } from '../../../../../src/monitoring/detectors/replication/news.ts';
import { type AlertState, alertStateAfter, worldWith } from '../../alert-state.ts';
import { DetectorDriver, PlainDetectorDriver, recordings } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { recorded } from './replicating-node.ts';
import { CONFIG, failing, LIST, row } from './replication-jobs.ts';

test.each([
  ['runs again', LIST, [row({ last_sync: NOW + 1000, next_sync: NOW + 1500 })], undefined],
  ['is disabled', LIST, [{ ...failing(3, NOW + 900), disable: 1 }], true],
  ['is removed', CONFIG, [], true],
])('a replication job that failed and %s is resolved only if it has run', (_, endpoint, data, unseen) => {
  const watch = new DetectorDriver();
  watch.sees(LIST, [failing(3, NOW + 900)], NOW + 900);
  const ends = [1100, 1160].flatMap((after) => watch.sees(endpoint, data, NOW + after));
  expect(ends.map((one) => [one.phase, one.unseen])).toEqual([['ends', unseen]]);
});

test('a replication job shares its cause with those that fail for the same reason', () => {
  const full = failing(3, NOW + 900, 'cannot receive: out of space');
  const jobs = [full, { ...full, id: '104-0', guest: 104 }, { ...full, id: '105-0', guest: 105, target: 'ovh1' }];
  expect(new DetectorDriver().sees(LIST, jobs, NOW + 900).map(({ cause }) => cause)).toEqual(
    ['ovh3', 'ovh3', 'ovh1'].map((node) => `replication/out of space on ${node}`),
  );
});

test('of the recordings, only what fails is told, with what would be lost', () => {
  const told = recordings('replication')
    .filter(({ expected }) => expected.jobs)
    .flatMap(({ lines }) => lines);
  expect(told).toMatchObject([
    {
      kind: 'replication-failed',
      severity: 'error',
      jobId: '103-0',
      failCount: 2,
      exposureSeconds: 1057,
      rootCause: 'out of space on ovh3',
    },
  ]);
});

describe('on a real node whose job 100-0 hangs', () => {
  const { answers, 'logOf100-0': log } = recorded('replication-hangs');
  function upToFirstAnswer() {
    const watch = new PlainDetectorDriver();
    watch.sees('/nodes/pve3/replication', answers[0].data, answers[0].at);
    watch.sees('/nodes/pve3/replication/100-0/log?start=0&limit=0', log, answers[0].at);
    return watch;
  }

  test('both jobs are late after eight minutes, and the one that waits names the one that hangs', () => {
    expect(upToFirstAnswer().news.map(({ text }) => text.split('\n').slice(0, 3))).toEqual([
      [
        'Replication LATE: 100 to pve2',
        'The copy on pve2 is from Wed 30 Dec 21:25 UTC. If pve3 fails, all changes since then are lost.',
        'Its run began Wed 30 Dec 21:30 UTC, and has not ended.',
      ],
      [
        'Replication LATE: 103 to pve1',
        'The copy on pve1 is from Wed 30 Dec 21:29 UTC. If pve3 fails, all changes since then are lost.',
        'It waits for job 100-0 of 100, which has been running since Wed 30 Dec 21:30 UTC.',
      ],
    ]);
  });

  test('asking for a run ends no alert', () => {
    const watch = upToFirstAnswer();
    expect(answers.slice(1).flatMap(({ data, at }: never) => watch.sees('/nodes/pve3/replication', data, at))).toEqual(
      [],
    );
  });

  test('the shared card keeps the target and the time of each copy', () => {
    expect(groupCard({ state: 'open' }, upToFirstAnswer().news).table?.rows).toEqual([
      ['100 to pve2', 'its run has not ended', 'Wed 30 Dec 21:25 UTC'],
      ['103 to pve1', 'waits for job 100-0', 'Wed 30 Dec 21:29 UTC'],
    ]);
  });
});

const idleNode = () => ({ queue: { roundSeconds: 0, lastEnd: 0 }, runner: undefined, at: NOW, world: worldWith() });

test.each<[string, object, AlertState]>([
  ['has run', {}, 'resolved'],
  ['is running', { pid: 1, last_sync: NOW - 120 }, 'stays open'],
  ['has only forgotten its failures', { last_sync: NOW - 120, last_try: NOW - 120 }, 'stays open'],
  ['is disabled', { disable: true }, 'no longer seen'],
  ['is being removed', { remove_job: 'full' }, 'no longer seen'],
])('a replication that failed %s', (_, more, alertState) => {
  const times = { last_sync: NOW - 60, last_try: NOW - 60, next_sync: NOW + 60, fail_count: 0 };
  const job = {
    row: { id: '103-0', guest: 103, source: 'ovh1', target: 'ovh2', ...times, ...more },
    open: { at: NOW - 900, lastSync: NOW - 120 },
  };
  const news = checkReplicationJob(job as never, idleNode());
  expect(alertStateAfter(news)).toBe(alertState);
  expect('open' in job).toBe(alertState === 'stays open');
  const text = expect.stringMatching(
    alertState === 'resolved' ? /works again\nA new copy was made/ : /is (disabled|being removed),/,
  );
  const end = { kind: 'replication-recovered', incident: 'replication/103-0', facts: { lastSync: NOW - 60 }, text };
  for (const one of news) expect(one).toMatchObject(end);
});

test('a replication that is disabled before it ever ran has no time of a last run', () => {
  const row = { id: '103-0', target: 'ovh2', last_sync: 0, fail_count: 0, disable: true };
  const [end] = checkReplicationJob({ row, open: { at: NOW } } as never, idleNode());
  expect(end?.facts).toEqual({ state: 'disabled' });
});
