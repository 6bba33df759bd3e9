import { basculeRights, type WorldSpec } from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { SeededRandom } from '../../requests/seeded-random.ts';

/** A seed chooses which tasks go wrong and how, when the bot arrives, and what the site is made of. */

const TASKS = [
  'start',
  'reboot',
  'HA start',
  'startall',
  'move',
  'snapshot backup',
  'stop backup',
  'replication',
  'sync',
  'verify',
  'prune',
  'collection',
] as const;
const WAYS = ['hangs', 'fails', 'never begins'] as const;
const LOSSES = ['all backups vanish', 'backups of one guest vanish', 'newest backups vanish'] as const;

export type Task = (typeof TASKS)[number];
export type Way = (typeof WAYS)[number];
export type Loss = (typeof LOSSES)[number];
export type Trouble = { readonly task: Task; readonly way: Way } | { readonly loss: Loss };

const TROUBLES: readonly Trouble[] = [
  ...TASKS.flatMap((task) => WAYS.map((way) => ({ task, way }))),
  ...LOSSES.map((loss) => ({ loss })),
];
/** Nothing goes wrong in these, so nothing may be posted. */
const CALM = ['healthy', 'healthy', 'slow backup', 'slow backup', 'slow backup in stop mode'] as const;

/** Somebody shuts `spare` down for good. `wiki` is backed up in stop mode, and `vault` is large. */
export const GUESTS = { ledger: 731, mailer: 742, shop: 753, spare: 764, crm: 775, wiki: 786, vault: 797 } as const;
export const STORAGE = 'attic';
export const DATASTORE = 'deep-store';
export const SERVER_JOBS = { sync: 'to-bunker', verify: 'v-all', prune: 'thin-out', collection: DATASTORE } as const;

export type Scenario = ReturnType<typeof scenarioOf>;

/** Any 44 seeds in a row have each first trouble, and each calm story. */
export function scenarioOf(seed: number) {
  const random = new SeededRandom(seed);
  const index = seed % (TROUBLES.length + CALM.length);
  const first = TROUBLES[index];
  const calm = CALM[index - TROUBLES.length];
  const second = random.pick(TROUBLES.filter((trouble) => first && !isAlike(trouble, first)));
  const hasSecond = random.chance(0.5);
  const anyKind = () => random.pick(['lxc', 'qemu'] as const);
  const kinds = { shop: anyKind(), wiki: anyKind(), vault: anyKind() };
  const isOnServer = random.chance(0.6);
  return {
    seed,
    calm,
    troubles: first ? [first, ...(hasSecond ? [second] : [])] : [],
    botComes: random.pick(['first', 'first', 'first', 'an hour later', 'next morning'] as const),
    botRestarts: random.chance(0.25),
    pve: random.pick(['8.4', '9.2'] as const),
    hasWebhooks: random.chance(0.5),
    kinds,
    /** A container shows its progress only on the way to a Backup Server. */
    isOnServer: isOnServer || (calm !== undefined && kinds.vault === 'lxc'),
    serverSchedule: random.pick(['hourly', '01:00'] as const),
    slowHours: 3 + random.below(8),
  };
}

const subjectOf = (trouble: Trouble) => ('task' in trouble ? trouble.task : 'backups');
const isAlike = (a: Trouble, b: Trouble) => subjectOf(a) === subjectOf(b);

export const describeTrouble = (trouble: Trouble): string =>
  'task' in trouble ? `${trouble.task} ${trouble.way}` : trouble.loss;

export function describeScenario({ seed, calm, troubles, botComes }: Scenario): string {
  return `seed ${seed}: ${calm ?? troubles.map(describeTrouble).join(', ')}, the bot comes ${botComes}`;
}

export function clusterOf({ pve, kinds, isOnServer }: Scenario): WorldSpec {
  const { ledger, mailer, shop, spare, crm, wiki, vault } = GUESTS;
  const nightly = { storage: STORAGE, schedule: '01:00' };
  return {
    cluster: 'off',
    nodes: ['pve1', 'pve2'].map((name) => ({ name, cores: 8, memory: 64 * GIB })),
    qdevice: { host: '10.0.9.9:5403' },
    storages: [
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 9000 * GIB },
      { id: STORAGE, type: isOnServer ? 'pbs' : 'nfs', content: ['backup'], shared: true, total: 40_000 * GIB },
    ],
    guests: [
      { vmid: ledger, name: 'ledger', kind: 'lxc', node: 'pve1', onboot: true },
      { vmid: mailer, name: 'mailer', kind: 'qemu', node: 'pve1', onboot: true },
      { vmid: shop, name: 'shop', kind: kinds.shop, node: 'pve1' },
      { vmid: spare, name: 'spare', kind: 'lxc', node: 'pve1', onboot: true },
      { vmid: crm, name: 'crm', kind: 'qemu', node: 'pve2', onboot: true },
      { vmid: wiki, name: 'wiki', kind: kinds.wiki, node: 'pve2', onboot: true },
      { vmid: vault, name: 'vault', kind: kinds.vault, node: 'pve2', onboot: true, disk: 2000 },
    ],
    ha: [{ sid: `${kinds.shop === 'lxc' ? 'ct' : 'vm'}:${shop}` }],
    replication: [mailer, shop].map((vmid) => ({ id: `${vmid}-0`, target: 'pve2' })),
    backupJobs: [
      { id: 'nightly', ...nightly, vmid: [ledger, mailer, shop, spare, crm].join() },
      { id: 'cold', ...nightly, vmid: String(wiki) },
      { id: 'large', ...nightly, vmid: String(vault) },
    ],
    ...basculeRights(pve),
  };
}
