import { basculeRights, DEFAULT_PVE, type WorldSpec } from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { SeededRandom } from '../../requests/seeded-random.ts';

/** A seed chooses what breaks in two nights, what hinders the bot meanwhile, and how the bot was set up. */

const TROUBLES = [
  'upload crashes',
  'chunk rots',
  'pull fails',
  'chunk is lost',
  'guest is locked',
  'push fails',
  'folder is skipped',
  'prune fails',
  'datastore fills',
  'collection fails',
  'share is down',
  'maintenance is forgotten',
  'task is killed',
] as const;
const HINDRANCES = [
  'no rights on the server',
  'bot dies',
  'datastore is hidden',
  'guest is hidden',
  'server is silent',
  'rights on one namespace',
  'storage is hidden',
  'token expires',
  'remotes are hidden',
  'bot comes late',
] as const;

export const GUESTS = { ledger: 731, mail: 842 } as const;
export const STORAGES = { server: 'attic', share: 'nas' } as const;
export const DATASTORE = 'deep-store';

export type Scenario = ReturnType<typeof scenarioOf>;

/** The lengths of the lists share no factor, so 130 seeds in a row pair every first trouble with every hindrance. */
export function scenarioOf(seed: number) {
  const random = new SeededRandom(seed);
  const first = TROUBLES[seed % TROUBLES.length]!;
  const troubles = [first, random.pick(TROUBLES.filter((trouble) => trouble !== first))] as const;
  return {
    seed,
    troubles,
    hindrance: HINDRANCES[seed % HINDRANCES.length]!,
    /** This disk of the VM has `backup=0` after the first night. */
    excludedDisk: ({ 0: 'scsi0', 4: 'scsi1' } as Record<number, 'scsi0' | 'scsi1' | undefined>)[seed % 7],
    pve: random.pick(['8.4', DEFAULT_PVE] as const),
    token: random.pick(['current', 'released'] as const),
    onlyWatches: random.chance(0.2),
    hasWebhooks: random.chance(0.5),
    namespace: random.pick(['', 'site-a', 'eu/site-a']),
    /** A second job writes to a share, so that a guest's backups can fail and succeed in one night. */
    hasSecondJob: random.chance(0.3),
    verifiesAgain: random.chance(0.4),
    /** Without a garbage collection, only its failed verification shows that a backup is damaged. */
    collectsGarbage: !random.chance(0.3) || troubles.includes('collection fails'),
    /** The admin deletes what has failed its verification, without making a new backup first. */
    deletesFailed: random.chance(0.4),
  };
}

export function describeScenario({ seed, troubles, hindrance, token, onlyWatches }: Scenario): string {
  return `seed ${seed}: ${troubles.join(', ')}, ${hindrance}, ${token} token${onlyWatches ? ', read-only' : ''}`;
}

export function clusterOf({ pve, hasSecondJob, troubles }: Scenario): WorldSpec {
  const targets = hasSecondJob || troubles.includes('share is down') ? Object.values(STORAGES) : [STORAGES.server];
  const vmid = Object.values(GUESTS).join();
  return {
    cluster: 'off',
    nodes: [{ name: 'pve1', cores: 8, memory: 32 * GIB }],
    storages: [
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB },
      { id: STORAGES.server, type: 'pbs', content: ['backup'], shared: true, total: 4000 * GIB },
      { id: STORAGES.share, type: 'nfs', content: ['backup'], shared: true, total: 4000 * GIB },
    ],
    guests: [
      { vmid: GUESTS.ledger, name: 'ledger', kind: 'lxc', node: 'pve1', onboot: true },
      { vmid: GUESTS.mail, name: 'mail', kind: 'qemu', node: 'pve1', onboot: true },
    ],
    backupJobs: targets.map((storage, index) => ({ id: `nightly-${index}`, storage, schedule: `01:0${index}`, vmid })),
    ...basculeRights(pve),
  };
}
