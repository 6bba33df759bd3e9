import type { GuestSpec, WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import type { SimulatedPveVersion, Simulator } from '../../../adapters/simulator/index.ts';
import type { Scenario, Step } from './scenarios.ts';

/** The recordings of daily work: moving, sizes, restoring, HA, backup jobs and lost nodes. */

const gib = 1024 ** 3;

const ct = (vmid: number, name: string, more: Partial<GuestSpec> = {}): GuestSpec => ({
  vmid,
  name,
  node: 'pve1',
  storage: 'local-zfs',
  disk: 1,
  config: { memory: 256, swap: 128 },
  ...more,
});

const world = (guests: GuestSpec[], more: Partial<WorldSpec> = {}): WorldSpec => ({
  cluster: 'lab',
  nodes: [1, 2, 3].map((n) => ({ name: `pve${n}`, ip: `127.0.0.1${n}`, cores: 2, memory: 24 * gib })),
  storages: [
    { id: 'local', type: 'dir', content: ['iso', 'vztmpl'], path: '/var/lib/vz' },
    { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'] },
    { id: 'shared', type: 'dir', content: ['backup'], shared: true, path: '/mnt/shared' },
  ],
  tokens: [{ id: 'root@pam!rt', privsep: false }],
  guests,
  ...more,
});

const web = ct(101, 'web');
const db = ct(102, 'db');
const cache = ct(111, 'cache', { config: { memory: 256, swap: 128, cores: 1 } });
const haRound: Step = (simulator) => simulator.haRound();

const scenario = (
  pve: SimulatedPveVersion,
  name: string,
  spec: WorldSpec,
  steps: Step[],
  entry = 'pve1',
): Scenario => ({
  pve,
  name,
  world: spec,
  entry,
  steps,
});

const nightly = { id: 'backup-nightly', storage: 'shared', schedule: '02:30', vmid: '101,102', comment: 'nightly' };
const asRecorded = (simulator: Simulator) =>
  void Object.assign(simulator.world.state.backupJobs.get('backup-nightly')!, {
    mode: 'stop',
    pruneBackups: { 'keep-daily': '7' },
  });

const archived =
  (name: string): Step =>
  ({ world }) =>
    void world.volumes.push({
      ...{ volid: `shared:backup/${name}.tar.zst`, storage: 'shared', vmid: 102, content: 'backup', format: 'tar.zst' },
      ...{ size: 16_650, used: 16_650, ctime: 1_797_967_402 },
      config: 'hostname: db\nmemory: 256\nnet0: name=eth0,hwaddr=BC:24:11:00:00:01\nrootfs: local-zfs:x,size=1G\n',
    });
const moved = { ...db, node: 'pve2', running: true };

const off = (pve: SimulatedPveVersion, names: string): Scenario =>
  scenario(pve, 'a node without power', world([web, db], { ha: [{ sid: 'ct:102' }] }), [
    haRound,
    (simulator) => simulator.unplug('pve2'),
    names,
  ]);

export const dailyScenarios: Scenario[] = [
  scenario('9.2', 'restoring a container', world([moved]), [
    archived('vzdump-lxc-102-2026_12_22-19_23_22'),
    `
      restore_ct_new restore_ct_new_task_log restore_ct_exists restore_ct_running restore_ct_archive_missing
      restore_ct_archive_missing_task_log restore_ct_storage_missing backup_content
    `,
  ]),
  scenario('8.4', 'restoring a container', world([moved]), [
    archived('vzdump-lxc-102-2026_12_22-19_24_45'),
    'restore_ct_new restore_ct_new_task_log restore_ct_running',
  ]),
  scenario('9.2', 'moving a container', world([web, db]), [
    'migrate_ct_precond migrate_ct_self migrate_ct_running_norestart migrate_ct_restart migrate_ct_restart_task_log',
    'migrate_ct_restart_task_status migrate_ct_moved',
  ]),
  scenario('8.4', 'moving a container', world([{ ...web, node: 'pve2' }]), ['migrate_ct_precond migrate_ct_moved']),
  scenario('9.2', 'sizes of a container', world([cache]), [
    'ct_resize_missing ct_resize_up ct_resize_up_task_log ct_resize_equal ct_put_size',
    'ct_put_nesting ct_put_nesting_pending',
  ]),
  scenario('8.4', 'sizes of a container', world([{ ...cache, disk: 2 }]), ['ct_resize_equal']),
  scenario('8.4', 'a setting that waits for a start', world([cache]), [
    (simulator) => void Object.assign(simulator.world.guest(111)!, { pending: { features: 'nesting=1' } }),
    'ct_put_nesting_pending',
  ]),
  scenario('9.2', 'backup jobs', world([web, db, cache, ct(103, 'mail'), { ...ct(200, 'win'), kind: 'qemu' }]), [
    'job_create job_list job_one job_not_backed_up job_add_guest job_retention job_put_nothing',
  ]),
  scenario('8.4', 'backup jobs', world([web, db, cache], { backupJobs: [nightly] }), [
    asRecorded,
    'job_one job_add_guest job_put_nothing',
  ]),
  scenario('9.2', 'high availability', world([web, db, ct(121, 'copy', { running: false })]), [
    'ha_add_stopped ha_add_unknown ha_add ha_add_dup ha_set ha_list ha_rule_unmanaged ha_rule_add ha_rule_list',
    'ha_rule_put_notype ha_rule_put ha_del',
  ]),
  scenario('8.4', 'high availability', world([db], { ha: [{ sid: 'ct:102' }] }), [
    (simulator) => void simulator.world.state.ha.groups.set('home', { group: 'home', nodes: 'pve1' }),
    'ha_group_dup ha_group_put ha_set_group ha_set_group_unknown',
  ]),
  ...(['9.2', '8.4'] as const).map((pve) =>
    scenario(
      pve,
      'a node in maintenance',
      world([web, { ...db, node: 'pve2' }], { ha: [{ sid: 'ct:101' }, { sid: 'ct:102', comment: 'database' }] }),
      [
        haRound,
        // Recorded while ct:102 was on its way, so here it does not arrive before it is asked about.
        (simulator) => simulator.onTask({ type: 'vzmigrate', id: '102' }, { delayMs: 60_000 }),
        (simulator) => void simulator.world.state.ha.manager.orders.push({ node: 'pve2', maintenance: true }),
        haRound,
        haRound,
        'ha_maint_manager_status ha_maint_status',
      ],
    ),
  ),
  scenario('9.2', 'a node without quorum', world([web, cache, ct(121, 'copy', { running: false })]), [
    (simulator) => simulator.partition(['pve1'], ['pve2'], ['pve3']),
    'alone_cluster_status alone_start alone_put alone_replication',
  ]),
  off('9.2', 'off_cluster_status off_node_status'),
  scenario('9.2', 'a node whose cable is out', world([web]), [
    (simulator) => simulator.partition(['pve1', 'pve2'], ['pve3']),
    'cut_cluster_status cut_node_status',
  ]),
  scenario(
    '9.2',
    'the same, asked there',
    world([web]),
    [(simulator) => simulator.partition(['pve1', 'pve2'], ['pve3']), 'cut_inside_cluster_status'],
    'pve3',
  ),
  scenario('8.4', 'a node whose cable is out', world([web]), [
    (simulator) => simulator.partition(['pve1', 'pve2'], ['pve3']),
    'cut_cluster_status',
  ]),
  scenario(
    '8.4',
    'the same, asked there',
    world([web]),
    [(simulator) => simulator.partition(['pve1', 'pve2'], ['pve3']), 'cut_inside_cluster_status'],
    'pve3',
  ),
];

/** The lab had no calendar, so its jobs have no next run. In place of ct:101 its first node had an older result. */
export const free: Record<string, readonly string[]> = {
  ha_maint_manager_status: ['ct:101'],
  job_list: ['next-run'],
  backup_content: ['notes'],
};
