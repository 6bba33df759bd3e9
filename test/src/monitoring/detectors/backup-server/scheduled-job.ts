import { monitorBackupServer } from '../../monitored-backup-server.ts';

export const JOBS = {
  pull: { kind: 'sync', remote: 'far' },
  push: { kind: 'sync', remote: 'far', direction: 'push' },
  local: { kind: 'sync', remoteStore: 'second' },
  verify: { kind: 'verify' },
  prune: { kind: 'prune' },
  gc: undefined,
} as const;

export async function withJob(sort: keyof typeof JOBS, schedule = 'daily') {
  const site = await monitorBackupServer();
  const { jobs } = site.server;
  const spec = JOBS[sort];
  if (spec) jobs.add({ ...spec, id: 'j', schedule });
  else site.server.datastore().gcSchedule = schedule;
  const run = (options?: Parameters<typeof jobs.run>[1]) =>
    (spec ? jobs.run('j', options) : jobs.collectGarbage('main', options))!;
  const key = `pbs/vault/main/${spec ? `${spec.kind}/j` : 'gc'}`;
  return { ...site, jobs, run, key, late: `${key}/late` };
}
