import { expect, test } from 'vitest';
import { deleteReplicaStep } from '../../../../src/core/operations/replication.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { unanswered, world } from '../../../support/commands/scenario.ts';
import {
  api,
  apiFails,
  expectProbeAnswer,
  is,
  OUR_MARK,
  type Row,
  UNANSWERED,
  underWay,
  waited,
} from './probe-answers.ts';

test('the undo of a deleted replica puts its job back as it was', () => {
  const job = { id: '103-0', target: 'ovh3', schedule: 'daily', comment: 'by Nina', disabled: true, removing: false };
  const calls = deleteReplicaStep({ ...job, rate: 10 }, '').undo?.map(({ call }) => call);
  expect(calls).toEqual([
    { method: 'PUT', path: '/cluster/replication/103-0', params: { delete: 'remove_job' } },
    {
      method: 'POST',
      path: '/cluster/replication',
      params: {
        id: '103-0',
        type: 'local',
        target: 'ovh3',
        schedule: 'daily',
        comment: 'by Nina',
        disable: 1,
        rate: 10,
      },
    },
  ]);
});

const id = '103-0';
const JOB = `/cluster/replication/${id}`;
const there = (parts: object = {}) => api(JOB, { id, target: 'ovh3', ...parts });
const removing = there({ remove_job: 'full', comment: OUR_MARK });
const exists = { kind: 'replication-exists', id, target: 'ovh3' } as const;
const stays = { kind: 'replication-stays', id } as const;
const disabled = (want: boolean) => ({ kind: 'replication-disabled', id, want }) as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with our mark', exists, is('done'), there({ comment: OUR_MARK })],
  ['is the job of another without it', exists, is('already'), there()],
  ['is absent where it leads elsewhere', exists, is('absent', 'not to ovh3'), there({ target: 'ovh4', comment: OUR_MARK })],
  ['is absent where it is being removed', exists, is('absent'), removing],
  ['is absent without the job', exists, is('absent')],
])('the probe replication-exists %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is done once the job is marked', { kind: 'replication-gone', id }, is('done'), removing],
  ['is so without the job', { kind: 'replication-gone', id }, is('already')],
  ['is absent before', { kind: 'replication-gone', id }, is('absent'), there()],
  ['does not take a hidden job for none', { kind: 'replication-gone', id }, UNANSWERED, apiFails(JOB, 'no-privilege')],
])('the probe replication-gone %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is absent while the job is only marked', { kind: 'replication-removed', id }, is('absent'), removing],
  ['is done without it', { kind: 'replication-removed', id }, is('done')],
])('the probe replication-removed %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so for a job without the mark for removal', stays, is('already'), there()],
  ['is absent with that mark', stays, is('absent'), removing],
  ['has nothing to keep where the job is gone', stays, is('already')],
  ['is absent then where it must lead to a node', { ...stays, target: 'ovh3' }, is('absent')],
  ['is so where it leads there', { ...stays, target: 'ovh3' }, is('already'), there()],
  ['is absent where it leads elsewhere', { ...stays, target: 'ovh4' }, is('absent'), there()],
])('the probe replication-stays %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so for a disabled job', disabled(true), is('already', 'is disabled'), there({ disable: 1 })],
  ['is absent for an enabled one', disabled(true), is('absent', 'is enabled'), there()],
  ['is so for that one where it is to run', disabled(false), is('already'), there()],
  ['is unknown without the job', disabled(true), is('unknown')],
])('the probe replication-disabled %s', (_name, ...row) => expectProbeAnswer(...row));

/** The step began a minute ago, and five seconds are allowed for rounding. */
const SINCE = NOW / 1000 - 65;
const ran = { kind: 'replication-ran', node: 'ovh1', id } as const;
const state = (parts: object) =>
  api(`/nodes/ovh1/replication/${id}/status`, { id, last_sync: SINCE - 1, last_try: SINCE - 1, ...parts });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by a copy from the beginning of the step', ran, is('done'), state({ last_sync: SINCE })],
  ['is absent with one a second older', ran, is('absent', 'has not run'), state({})],
  ['goes by the clock of the node', ran, is('absent'), state({ last_sync: SINCE }), world({ ahead: 1000 })],
  ['allows two minutes where that clock may not be read', ran, is('done'), state({ last_sync: SINCE - 115 }), apiFails('/nodes/ovh1/time', 'no-privilege')],
  ['allows no more than that', ran, is('absent'), state({ last_sync: SINCE - 116 }), apiFails('/nodes/ovh1/time', 'no-privilege')],
  ['does not guess the time of a node that is silent', ran, UNANSWERED, state({}), apiFails('/nodes/ovh1/time')],
  ['is under way while it copies', ran, is('unknown', 'copying', underWay), state({ pid: 7 })],
  ['says why a try since then failed', ran, is('absent', 'failed: no space', { gaveUp: true, taskError: 'no space' }), state({ last_try: SINCE, fail_count: 1, error: 'no space' })],
  ['does not take a copy from just before for the requested one', ran, is('unknown', 'waits', underWay), state({ last_sync: SINCE, last_try: 0 })],
  ['is absent once a requested run has not begun for three minutes, so that it no longer holds the guest', ran, is('absent', 'stays requested'), state({ last_try: 0 }), waited(180_001)],
  ['does not let such a copy hide a failure', ran, is('absent', 'failed', { gaveUp: true, taskError: 'no reason given' }), state({ last_sync: SINCE, last_try: SINCE + 60, fail_count: 1 })],
  ['does not blame an older failure', ran, is('absent', 'has not run'), state({ fail_count: 1 })],
  ['does not call a try without a failure failed', ran, is('absent', 'has not run'), state({ last_try: SINCE })],
  ['is under way until the scheduler tries', ran, is('unknown', 'scheduler', underWay), state({ last_try: 0 })],
  ['is unknown where the node has no such job', ran, is('unknown', 'has no')],
])('the probe replication-ran %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe replication-ran gives up without the log too, and says so', () =>
  expectProbeAnswer(
    ran,
    is('absent', 'could not be read', { gaveUp: true, taskError: 'no reason given (its log could not be read)' }),
    state({ last_try: SINCE, fail_count: 1 }),
    unanswered('replicationLog'),
  ));

const removed = { kind: 'replication-removed', id } as const;
const logged = (line: string) =>
  world({ replicationLogs: { [id]: [line, 'end replication job with error: it is busy'] } });
const failedAt = (time: number) => state({ last_try: time, fail_count: 1, error: 'it is busy' });

// biome-ignore format: this is a table
test.each<Row>([
  ['gives up where the removal has failed', removed, is('absent', 'it is busy', { gaveUp: true, taskError: 'it is busy' }), failedAt(SINCE), logged('start job removal')],
  ['does not for a removal before the step', removed, is('absent'), failedAt(SINCE - 1), logged('start job removal')],
  ['does not for an ordinary run', removed, is('absent'), failedAt(SINCE), logged('full sync')],
])('the probe replication-removed %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, removing, ...given),
);
