import { PBS_TOKEN_LINES } from '../../adapters/proxmox/pbs.ts';
import { SimulatedBackupServer } from '../../adapters/simulator/backup-server/index.ts';
import { PbsScheduler } from '../../adapters/simulator/backup-server/scheduler.ts';
import { nowInSeconds } from '../../adapters/simulator/cluster/clock.ts';
import { Faults } from '../../adapters/simulator/cluster/faults.ts';
import type { Simulator } from '../../adapters/simulator/index.ts';
import type { DemoTrouble } from '../../adapters/simulator/troubles.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';

/** Starts the Backup Server behind the storage `pbs`. Its daily jobs run by their schedules. */
export async function startDemoBackupServer({ world }: Simulator, spare?: Simulator) {
  const server = new SimulatedBackupServer({ clock: world.clock, tokenLines: PBS_TOKEN_LINES });
  await server.listen();
  server.serve(world);
  if (spare) server.serve(spare.world);
  // At the address of this machine, the bot would take the host itself for the server of its backups.
  for (const one of spare ? [world, spare.world] : []) {
    const storage = one.state.storages.get('pbs');
    if (storage) storage.place = { ...storage.place, server: '10.1.0.5' };
  }
  const datastore = server.datastore();
  datastore.gcSchedule = 'daily';
  server.jobs.add({ kind: 'verify', id: 'verify-new', schedule: 'daily' });
  server.jobs.add({ kind: 'prune', id: 'keep-14', schedule: 'daily', keepLast: 14 });
  server.jobs.add({ kind: 'sync', id: 'offsite', schedule: 'daily', remote: 'offsite', direction: 'push' });
  const scheduler = new PbsScheduler(server, new Faults(), () => nowInSeconds(world.clock));
  const rounds = setInterval(() => scheduler.round(), toMs(MINUTE)).unref();

  const trouble: DemoTrouble = {
    id: 'backup-server',
    group: 'Backups',
    label: 'Disk of the Backup Server',
    breaks: 'Pull it. Its datastore can no longer be opened',
    mends: 'Pulled. Put it back',
    isWell: () => datastore.obstacleTo('read') === undefined,
    begin: () => datastore.setDiskMissing(true),
    end: () => datastore.setDiskMissing(false),
  };
  const { url, token, fingerprint } = server;
  return {
    trouble,
    /** A job that has never run is due at once. */
    runDueJobs: () => scheduler.round(),
    /** Its entry below `pbs:` in the config, without the cluster. */
    settings: { url, token, fingerprints: [fingerprint], every: '10s' },
    close(): Promise<void> {
      clearInterval(rounds);
      return server.close();
    },
  };
}
