import type { Observation } from '../../src/core/alerts/news.ts';

/**
 * A cluster whose jobs, storages and systems fail, and which then loses a node. The samples in `failures.jsonl` were
 * written on these answers, so those before the upgrade must not change.
 */

const START = 1_795_000_000;
const POLL_SECONDS = 120;
const TIB = 2 ** 40;
const NODES = ['pve', 'backup', 'spare'];

export const FIRST_POLL_AFTER_UPGRADE = 20;
export const FIRST_HEALTHY_POLL = 26;
export const LAST_POLL = 46;

const isWellAt = (poll: number) => poll === 0 || poll >= FIRST_HEALTHY_POLL;
const timeOf = (poll: number) => START + poll * POLL_SECONDS;

/** `see` and `passTime` are the detectors of any release. */
export function playPoll(poll: number, see: (answer: Observation) => void, passTime: (at: number) => void): void {
  const at = timeOf(poll);
  const answers = { ...clusterAnswers(poll), ...systemAnswers(isWellAt(poll)), ...jobAnswers(poll) };
  const common = { cluster: 'off', status: 200, at };
  for (const [endpoint, data] of Object.entries(answers)) see({ ...common, via: 'pve', endpoint, data });
  const task = lastTask(poll, 'garbage_collection', 'store');
  see({ ...common, via: 'pbs:vault', endpoint: '/nodes/localhost/tasks', data: [task] });
  passTime(at);
}

function clusterAnswers(poll: number) {
  const isWell = isWellAt(poll);
  const isOnline = (node: string) => isWell || node !== 'spare' || poll < 15;
  const storage = { type: 'storage', node: 'pve', status: 'available', disk: TIB / 4, maxdisk: TIB, shared: 0 };
  return {
    '/cluster/status': [
      { type: 'cluster', name: 'off', quorate: 1, nodes: 3 },
      ...NODES.map((name, index) => ({ type: 'node', name, nodeid: index + 1, online: Number(isOnline(name)) })),
    ],
    '/cluster/ha/status/current': [{ id: 'quorum', type: 'quorum', node: 'pve', status: 'OK', quorate: 1 }],
    '/cluster/resources': [
      ...NODES.map((node) => ({ type: 'node', node, status: isOnline(node) ? 'online' : 'offline' })),
      { type: 'qemu', vmid: 404, name: 'shop', node: 'pve', status: 'running' },
      { ...storage, storage: 'local' },
      { ...storage, storage: 'images', disk: isWell ? TIB / 4 : (TIB * 15) / 16 },
      { ...storage, storage: 'usb', status: isWell ? 'available' : 'unknown' },
    ],
  };
}

function systemAnswers(isWell: boolean) {
  const legs = [true, isWell].map((isUp, index) => ({ name: `eno${index}`, state: isUp ? 'up' : 'down' }));
  const paths = [
    { dev: 'sdc', kernel: 'active', check: 'ready' },
    { dev: 'sdd', kernel: isWell ? 'active' : 'failed', check: isWell ? 'ready' : 'faulty' },
  ];
  const checks = { OSD_DOWN: { severity: 'HEALTH_WARN', summary: { message: '1 osds down' } } };
  return {
    'ssh:pve/bonds': [{ name: 'bond0', mode: '802.3ad', lacp: true, carries: true, legs }],
    'ssh:pve/multipath': { maps: [{ name: 'san', uuid: '36001405a', queueing: 'on', paths }] },
    '/nodes/pve/disks/zfs': [{ name: 'tank', health: isWell ? 'ONLINE' : 'DEGRADED', size: TIB, alloc: 0, free: TIB }],
    '/cluster/ceph/status': {
      health: isWell ? { status: 'HEALTH_OK', checks: {} } : { status: 'HEALTH_WARN', checks },
      quorum_names: NODES,
      osdmap: { num_osds: 3, num_up_osds: isWell ? 3 : 2, num_in_osds: 3 },
      pgmap: { pgs_by_state: [{ state_name: 'active+clean', count: 32 }] },
    },
  };
}

function jobAnswers(poll: number) {
  const [isWell, at] = [isWellAt(poll), timeOf(poll)];
  const backup = lastTask(poll, 'vzdump', '404');
  const log = [
    'INFO: starting new backup job: vzdump 404 --storage local --mode snapshot',
    'INFO: Starting Backup of VM 404 (qemu)',
    isWell ? 'INFO: Finished Backup of VM 404 (00:00:30)' : 'ERROR: Backup of VM 404 failed - got timeout',
    isWell ? 'TASK OK' : 'TASK ERROR: job errors',
  ];
  const logEndpoint = `/nodes/pve/tasks/${encodeURIComponent(backup.upid)}/log?start=0&limit=500`;
  const job = { id: '404-0', guest: 404, source: 'pve', target: 'backup', schedule: '*/2' };
  const state = isWell ? { last_sync: at, fail_count: 0 } : { last_sync: START, fail_count: poll, error: 'timeout' };
  return {
    '/nodes/pve/replication': [{ ...job, ...state, last_try: at, next_sync: at + POLL_SECONDS }],
    '/nodes/pve/tasks?typefilter=vzdump&source=all&limit=50': [backup],
    [logEndpoint]: log.map((t, index) => ({ n: index + 1, t })),
  };
}

/** A job runs three times: it works, fails, and works again. */
function lastTask(poll: number, type: string, id: string) {
  const endtime = timeOf(poll >= FIRST_HEALTHY_POLL ? FIRST_HEALTHY_POLL : Math.min(poll, 1));
  const starttime = endtime - 30;
  const upid = `UPID:pve:000003A9:00000612:${type === 'vzdump' ? '' : '00000002:'}${starttime.toString(16).toUpperCase()}`;
  const status = isWellAt(poll) ? 'OK' : 'job errors';
  return { upid: `${upid}:${type}:${id}:root@pam:`, node: 'pve', type, id, starttime, endtime, status };
}
