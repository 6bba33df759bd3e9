import type { NewsKind } from '../../../../src/core/alerts/news.ts';
import { DATASTORE, GUESTS } from './scenario.ts';
import type { BackupWorld } from './world.ts';

/** Something that is wrong now. It is read from the simulated servers, whichever event has caused it. */
export interface Failure {
  readonly sort: keyof typeof ALERT_KINDS;
  /** The alert must name all of these. */
  readonly names: readonly string[];
}

export const ALERT_KINDS = {
  'failed backup': ['backup-failed', 'backup-partial', 'backup-aborted'],
  'damaged backup': ['backup-verify-failed', 'datastore-gc-failed'],
  'missing system disk': ['system-disk-left-out'],
  'failed sync': ['backup-sync-failed'],
  'failed prune': ['datastore-prune-failed'],
  'failed collection': ['datastore-gc-failed'],
  'full datastore': ['storage-full'],
  'forgotten maintenance': ['storage-offline'],
} satisfies Record<string, NewsKind[]>;

export function* failuresIn(world: BackupWorld): Generator<Failure> {
  const { simulator, server, nights, lastNight, foundDamaged, scenario } = world;
  for (const vmid of Object.values(GUESTS)) {
    const backups = simulator.backups.of(vmid).filter(({ unfinished }) => !unfinished);
    for (const { storage } of simulator.world.state.backupJobs.values()) {
      const made = [...backups, ...world.deleted.filter((backup) => backup.vmid === vmid)];
      // A job that cannot open its storage reaches no guest.
      const names = simulator.world.state.storages.get(storage)?.offline ? [storage] : [String(vmid), storage];
      if (!made.some((backup) => backup.storage === storage && backup.ctime >= lastNight))
        yield { sort: 'failed backup', names };
    }
    if (backups.some((backup) => foundDamaged.has(backup))) yield { sort: 'damaged backup', names: [String(vmid)] };
  }
  if (String(simulator.world.guest(GUESTS.mail)?.config['scsi0']).includes('backup=0'))
    yield { sort: 'missing system disk', names: [String(GUESTS.mail)] };
  const { jobs } = server;
  for (const { id, lastRun } of jobs.ofKind('sync'))
    if (lastRun?.status !== 'OK') yield { sort: 'failed sync', names: [id] };
  for (const { lastRun } of jobs.ofKind('prune'))
    if (lastRun?.status !== 'OK') yield { sort: 'failed prune', names: [DATASTORE] };
  const collection = jobs.tasks.find(({ worker_type }) => worker_type === 'garbage_collection');
  if (scenario.collectsGarbage && !/^(OK|WARNINGS)/.test(collection?.status ?? ''))
    yield { sort: 'failed collection', names: [DATASTORE] };
  // A datastore that is offline reports no sizes.
  const datastore = server.datastore();
  if (datastore.space.avail === 0 && !datastore.obstacleTo('read')) yield { sort: 'full datastore', names: [] };
  // No server says when maintenance began, so the bot must have seen it a night earlier.
  const wasSeen = scenario.troubles[0] === 'maintenance is forgotten' && scenario.hindrance !== 'bot comes late';
  if (wasSeen && nights > 2) yield { sort: 'forgotten maintenance', names: [DATASTORE, 'maintenance'] };
}
