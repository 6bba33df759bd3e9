import { expect, test } from 'vitest';
import { describeMonitoredServer, type MonitoredScene } from '../../../handlers/backup/server/monitored.ts';
import {
  countVerifications,
  type DatastoreReport,
  type ServerJobReport,
} from '../../../src/core/backups/backup-server-report.ts';
import { DAY } from '../../../src/core/basics/time-units.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';

const now = NOW / 1000;
const verify: ServerJobReport = {
  type: 'verify',
  id: 'v',
  subject: 'v',
  last: { result: 'ok', at: now },
  next: now + 9,
};
const room = { at: now, used: 41, total: 100 };
const verified = { at: now, isPartial: false, ...countVerifications([{ state: 'ok', at: now }, {}, {}]) };
const lateness = { question: 'backup-server-job', subject: 'v', state: 'bad', why: 'it was not started' } as const;
const withJob = (job: Partial<ServerJobReport>) => ({ jobs: [{ ...verify, ...job }] });

// biome-ignore format: this is a table
test.each<[string, Partial<DatastoreReport>, Partial<MonitoredScene>, RegExp, number, boolean]>([
  ['is well', {}, {}, /41 % full.*1 of 3 backups verified \(33 %\).*counted.*no job for: prune, sync/s, 0, false],
  ['fills', { room: { ...room, isShort: true, fullIn: 5 * DAY } }, {}, /full in about 5 days/, 1, false],
  ['is on S3', { isOnS3: true }, {}, /its local cache is 41 %/, 0, false],
  ['has a failed backup', { verified: { ...verified, failed: 1 } }, {}, /1 FAILED/, 1, false],
  ['is counted in part', { verified: { ...verified, isPartial: true } }, {}, /Other backups there are unknown/, 0, false],
  ['is shown to somebody who sees some guests', {}, { showsCounts: false }, /^(?!.*verified)/s, 0, false],
  ['may have hidden sync jobs', { unknownJobs: ['sync'] }, {}, /no job for: prune, garbage.*UNKNOWN: sync/s, 0, true],
  ['is hidden', { state: 'hidden' }, {}, /^(?!.*(41|no job)).*UNKNOWN/s, 0, true],
  ['has a job that found damage', withJob({ last: { result: 'damage', at: now } }), {}, /found DAMAGE/, 1, false],
  ['has a late job', {}, { outcomes: [lateness] }, /OK .*, but it was not started/, 1, false],
  ['has a job that is late as expected', {}, { outcomes: [{ ...lateness, isAccepted: true }] }, /\(expected\)/, 0, false],
  ['is on a server that has gone silent', {}, { isSilent: true, now: now + 180 }, /last answered 3 min ago/, 1, true],
  ['is on a server that may be off', {}, { isSilent: true, mayBeAway: () => true }, /last answered/, 0, true],
  ['cannot be opened', { state: 'closed' }, { now: now + 180 }, /cannot be opened.*last read 3 min ago/s, 1, true],
  ['may be closed', { state: 'closed' }, { mayBeAway: (name) => name === 'main' }, /cannot be opened/, 0, true],
  ['sleeps', {}, { now: now + DAY }, /last answered 1 d.* ago.*was due/s, 0, true],
])('a datastore that %s', (_name, fields, given, text, problems, hasUnknown) => {
  const datastores = [{ name: 'main', state: 'open' as const, room, verified, jobs: [verify], unknownJobs: [], ...fields }];
  const scene = { now, zone: 'UTC', outcomes: [], showsCounts: true, ...given };
  const part = describeMonitoredServer('vault', { name: 'vault', readAt: now, seesAllDatastores: true, datastores }, scene);
  expect([...part.lines, ...part.rows.flatMap(({ cells }) => cells)].join('\n')).toMatch(text);
  expect(part).toMatchObject({ problems, hasUnknown });
});
