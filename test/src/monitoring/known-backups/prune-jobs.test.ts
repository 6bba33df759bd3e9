import { expect, test } from 'vitest';
import { readServerPruneJobs } from '../../../../src/monitoring/known-backups/prune-jobs.ts';

const settings = { server: 'pbs.example', datastore: 'main', namespace: 'prod/web' };
const storage = { id: 'pbs', type: 'pbs', settings, shared: true, encrypted: false };

function read(jobs: unknown, privileges: object = { 'Datastore.Audit': true }, url = 'https://pbs.example:8007') {
  const answers: Record<string, unknown> = {
    '/admin/prune?store=main': jobs,
    '/access/permissions?path=%2Fdatastore%2Fmain': { '/datastore/main': privileges },
  };
  const answer = async (endpoint: string) => ({ at: 0, via: 'pbs', endpoint, status: 200, data: answers[endpoint] });
  return readServerPruneJobs([{ url, connection: { read: answer } }], storage);
}

test.each([
  [{}, true],
  [{ 'max-depth': 1 }, false],
  [{ ns: 'prod', 'max-depth': 1 }, true],
  [{ ns: 'prod/web', 'max-depth': 0 }, true],
  [{ ns: 'pro' }, false],
  [{ ns: 'prod/web/old' }, false],
])('whether a prune job with %o reaches the namespace prod/web is %s', async (more, reachesStorage) => {
  const row = { id: 'trim', store: 'main', schedule: 'daily', 'keep-daily': 7, 'last-run-state': 'OK', ...more };
  expect(await read([row])).toMatchObject([{ enabled: true, keep: { daily: 7 }, reachesStorage }]);
});

test('an empty list means no job only if the token would see every job', async () => {
  expect(await read([])).toEqual([]);
  const refusal = (why: string) => ({ failure: { why: expect.stringContaining(why) } });
  await expect(read([], { 'Datastore.Audit': false })).rejects.toMatchObject(refusal('lacks Datastore.Audit'));
  await expect(read([{ id: 'trim' }])).rejects.toMatchObject(refusal('cannot be read'));
  await expect(read([], {}, 'https://other.example:8007')).rejects.toMatchObject(refusal('not in the bot'));
});
