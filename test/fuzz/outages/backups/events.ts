import { PBS_TOKEN_ID, PBS_USER } from '../../../../adapters/simulator/backup-server/access.ts';
import type { PbsRunOptions } from '../../../../adapters/simulator/backup-server/jobs.ts';
import { FOLDERS } from './files.ts';
import { DATASTORE, GUESTS, type Scenario, STORAGES } from './scenario.ts';
import { type BackupWorld, type ServerJob, tokenLinesOf } from './world.ts';

/** An event breaks something, and returns what mends it. */
type Mend = () => unknown;
type Event = (world: BackupWorld) => Mend | Promise<Mend>;

const anyGuest = ({ random }: BackupWorld) => random.pick(Object.values(GUESTS));

function everyNight({ beforeEachNight }: BackupWorld, prepare: () => void, clearUp: Mend): Mend {
  beforeEachNight.add(prepare);
  return () => {
    beforeEachNight.delete(prepare);
    clearUp();
  };
}

const jobEnds =
  (job: ServerJob, ...ways: PbsRunOptions[]): Event =>
  (world) => {
    const choose = () => world.endings.set(job, world.random.pick([...ways, { ends: 'killed' }]));
    return everyNight(world, choose, () => world.endings.delete(job));
  };

/** Backups share chunks, so the damage may be in one of a guest's backups or in all. */
const chunkIs =
  (chunk: 'lost' | 'corrupt'): Event =>
  (world) => {
    const { simulator, random } = world;
    const vmid = random.chance(0.7) ? GUESTS.ledger : GUESTS.mail;
    const stored = () =>
      simulator.backups.of(vmid).filter(({ storage, unfinished }) => storage === STORAGES.server && !unfinished);
    // A backup that was verified before the damage hands it on to the next one.
    (world.scenario.seed % 2 === 0 ? world.afterUploads : world.afterVerification).push(() => {
      const path = `${random.pick(FOLDERS)}/m.key`;
      const victims = random.pick([stored(), stored().slice(-1), stored().slice(0, 1)]);
      for (const { volid } of victims) simulator.backups.damage(volid, { chunk, path });
      world.tell(`TRUTH /${path} is ${chunk} in ${victims.map(({ volid }) => volid).join(', ')}`);
    });
    return () => {
      for (const { volid, damage } of stored()) if (damage) simulator.world.dropVolume(volid, undefined);
    };
  };

export const TROUBLE_EVENTS: Record<Scenario['troubles'][number], Event> = {
  'chunk rots': chunkIs('corrupt'),
  'chunk is lost': chunkIs('lost'),
  'pull fails': jobEnds('from-branch', { error: 'client error (Connect)' }, { failedGroups: ['vm/9001'] }),
  'push fails': jobEnds('to-bunker', { error: 'permission check failed' }, { foreignGroups: [`ct/${GUESTS.ledger}`] }),
  'prune fails': jobEnds('thin-out', { error: 'Read-only file system (os error 30)' }),
  'collection fails': jobEnds('collection', { error: 'Structure needs cleaning (os error 117)' }),
  'upload crashes': (world) => {
    const guest = world.simulator.world.guest(anyGuest(world))!;
    return everyNight(
      world,
      () => world.simulator.backups.crashNext(guest.vmid),
      () => delete guest.nextUploadCrashes,
    );
  },
  'guest is locked': (world) => {
    const guest = world.simulator.world.guest(GUESTS.mail)!;
    guest.lock = 'snapshot-delete';
    return () => (guest.lock = undefined);
  },
  'task is killed': ({ simulator }) => {
    simulator.onTask({ type: 'vzdump' }, { kill: true, stage: 'writing' });
    return () => {
      simulator.faults.clear();
      for (const guest of simulator.world.state.guests.values()) guest.lock = undefined;
    };
  },
  'folder is skipped': ({ simulator, random }) => {
    simulator.backups.skipFolders(GUESTS.ledger, [random.pick(['books/2026', 'opt/till/spool'])]);
    return () => simulator.backups.skipFolders(GUESTS.ledger, []);
  },
  'datastore fills': ({ server }) => {
    server.datastore().fill(1);
    return () => server.datastore().fill(0.3);
  },
  'share is down': ({ simulator }) => {
    simulator.switchStorage(STORAGES.share, false);
    return () => simulator.switchStorage(STORAGES.share, true);
  },
  'maintenance is forgotten': (world) => {
    world.server.datastore().setMaintenance(world.random.pick(['offline', 'read-only']), 'new disks');
    return () => world.server.datastore().setMaintenance(undefined);
  },
};

export function excludeDisk({ simulator, scenario: { excludedDisk } }: BackupWorld): Mend {
  const { config } = simulator.world.guest(GUESTS.mail)!;
  if (!excludedDisk) return () => undefined;
  const line = config[excludedDisk] ?? `local-zfs:vm-${GUESTS.mail}-disk-9,size=8G`;
  config[excludedDisk] = `${line},backup=0`;
  return () => (config[excludedDisk] = line);
}

const onServer =
  (change: (access: BackupWorld['server']['access'], holder: string) => void): Event =>
  ({ server: { access }, scenario, random }) => {
    change(access, random.pick([PBS_USER, PBS_TOKEN_ID]));
    return () => {
      access.isExpired = false;
      access.revoke();
      access.run(tokenLinesOf(scenario));
    };
  };

function hideInCluster({ simulator }: BackupWorld, path: string): Mend {
  simulator.grant('bascule@pve', path, 'NoAccess');
  return () => simulator.revoke('bascule@pve', path);
}

export const HINDRANCE_EVENTS: Record<Scenario['hindrance'], Event> = {
  'no rights on the server': onServer((access, holder) => access.revoke(undefined, holder)),
  'datastore is hidden': onServer((access, holder) => access.grant(`/datastore/${DATASTORE}`, 'NoAccess', holder)),
  'remotes are hidden': onServer((access, holder) => {
    for (const remote of ['branch', 'bunker']) access.grant(`/remote/${remote}`, 'NoAccess', holder);
  }),
  'rights on one namespace': onServer((access, holder) => {
    access.revoke(undefined, holder);
    access.grant(`/datastore/${DATASTORE}/tenant`, 'DatastoreAudit', holder);
  }),
  'token expires': onServer((access) => (access.isExpired = true)),
  'guest is hidden': (world) => hideInCluster(world, `/vms/${anyGuest(world)}`),
  'storage is hidden': (world) => hideInCluster(world, `/storage/${STORAGES.server}`),
  'server is silent': async ({ server }) => {
    await server.switchLine(false);
    return () => server.switchLine(true);
  },
  'bot dies': async (world) => {
    await world.killBot();
    return () => world.startBot();
  },
  'bot comes late': (world) => () => world.startBot(),
};
