import { expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { expectRefusedWithAdvice, isOff } from '../../support/commands/refusal-cases.ts';
import { copiedAt, copiedBeforeRestoreAt } from '../../support/commands/replication-times.ts';
import { guest, hidden, itsJob, off, world } from '../../support/commands/scenario.ts';
import { ago, conflict, disabled, gone, LAST_COPY, needs, otherJob, state, theJob } from './job-scenario.ts';

const FOUND = { intent: { job: '103-0', target: 'ovh3', guest: 103 } };
const waits = (seconds: number) => ({ steps: [{ settle: { seconds } }] });

// biome-ignore format: this is a table
test.each<Row>([
  ['shows the policies the tags and pool of the guest', { target: { kind: 'replication', id: '103-0', vmid: 103, tags: ['a', 'b'], pool: 'web' } }, guest(103, { tags: ['b', 'a'], pool: 'web' })],
  ['leaves an empty pool out of the fingerprint', { target: expect.not.objectContaining({ pool: '' }) }, guest(103, { pool: '' })],
  ['finds a job by its vmid', FOUND, typed({ job: '103' }), otherJob('110-0')],
  ['finds it by a name that ends in a digit', FOUND, typed({ job: 'db1' }), guest(103, { name: 'db1' })],
  ['finds it by a name that begins with a digit', FOUND, typed({ job: '3cx' }), guest(103, { name: '3cx' })],
  ['finds a job with a long number', { intent: { job: '103-10' } }, typed({ job: '103-10' }), otherJob('103-10')],
  ['finds the target of a job that has not turned round', FOUND, itsJob({ source: 'ovh3', target: 'ovh1' })],
  ['says that a vmid has no job', { refused: 'not-found', why: /replication job/ }, typed({ job: '999' })],
  ['does not choose between two jobs', { refused: 'bad-input', next: /job:103-1, job:103-0/ }, typed({ job: '103' }), otherJob('103-1')],
  ['refuses a job that is being removed', conflict(/removed/), itsJob({ removing: true })],
  ['refuses a disabled job', { ...conflict(/The job is disabled/), next: /enable job:103-0/ }, disabled],
  ['refuses a running job', conflict(/The job is copying right now/), state({ running: true })],
  ['does not mind another running job', FOUND, otherJob('110-0', {}, { running: true })],
  ['refuses to wait behind one that has run for five minutes', conflict(/^Job 110-0 .* on ovh1 for 5 min/), otherJob('110-0', {}, { running: true, lastTry: ago(300) })],
  ['does not name that job if its guest is hidden', conflict(/^Another job/), otherJob('110-0', {}, { running: true, lastTry: ago(300) }), hidden(110)],
  ['needs its target online', { ...needs('ovh3'), why: /target ovh3 is offline/ }, off('ovh3')],
  ['needs its target in the cluster', conflict(/no longer a member/), gone('ovh3')],
  ['advises renewing a copy without a common snapshot', { refused: 'conflict', next: /renew job:103-0/ }, state({ error: 'No common base snapshot on volume' })],
  ['advises that for a VM that was restored, before a run has failed', { refused: 'conflict', next: /renew job:103-0/ }, guest(103, { type: 'qemu' }), state(copiedBeforeRestoreAt(ago(60)))],
  ['sends the new disks of a restored container, and dates no old copy', { facts: [/none since the guest was restored/, /Took/] }, state(copiedBeforeRestoreAt(ago(60)))],
  ['waits for the scheduler and two minutes', waits(90 + 120)],
  ['waits five times as long as a slow job took', waits(90 + 500), state({ duration: 100 })],
  ['waits half an hour at most', waits(1800), state({ duration: 1000 })],
  ['says before and after that the copy lacks the system disk', { preview: { dangers: [{ says: /lacks the system disk rootfs/ }] }, result: { tone: 'warning', title: /INCOMPLETE$/, lines: [/lacks the system disk rootfs/] } }, guest(103, parseGuestSetup({ rootfs: 'local-zfs:subvol-103-disk-0,replicate=0' }))],
  ['shows past failures', { facts: [/never/, /^Failed: 2 times: .*broken/] }, state({ ...copiedAt(0), duration: 0, failCount: 2, error: 'broken' })],
  ['says that the last copy is unknown', { facts: ['Last copy: unknown'] }, world({ broken: { replicationState: 'timeout' } })],
])('replication run %s', (_name, expected, ...given) => expectPlan('replication run', expected, theJob, ...given));

test('replication run runs the job now, on the node of the guest', () =>
  expectPlan(
    'replication run',
    {
      ...FOUND,
      title: /^Run/,
      refusal: /not run$/,
      steps: [{ call: { path: '/nodes/ovh1/replication/103-0/schedule_now' } }],
      guards: ['replication:103-0'],
      locks: [/103/],
      dangers: [],
      facts: [LAST_COPY, 'Took: 4 s'],
      preview: { lines: [/ovh3/] },
      result: { lines: [/ovh3/] },
    },
    theJob,
  ));

test('replication run needs its source online', () =>
  expectRefusedWithAdvice('replication run', '', { job: '103-0' }, isOff('ovh1'), 'unavailable', /ovh1 is offline/));
