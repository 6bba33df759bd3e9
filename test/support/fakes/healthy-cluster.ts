/**
 * The answers of a cluster of any size where all is well: every guest is replicated every five minutes and has a week of
 * backups, two in five are under HA. The simulator would take longer to work them out than the bot to read them.
 */

export interface Size {
  readonly nodes: number;
  readonly guests: number;
  readonly type: 'lxc' | 'qemu';
  /** As the cluster lists its guests. */
  readonly status?: 'running' | 'stopped';
}

/** The reason of a 500, for what has no answer. */
export const NOT_THERE = 'binary not installed: /usr/bin/ceph-mon';

const DAY = 86_400;
const STORAGES = [
  { storage: 'local-zfs', content: 'images,rootdir', disk: 4e11, maxdisk: 9e11, shared: 0, plugintype: 'zfspool' },
  { storage: 'backups', content: 'backup', disk: 3e12, maxdisk: 8e12, shared: 1, plugintype: 'nfs' },
];

const RIGHTS_TO_READ = ['Sys.Audit', 'VM.Audit', 'VM.Backup', 'Datastore.Audit', 'Datastore.AllocateSpace'];
const RIGHTS_TO_TEST_BACKUPS = ['SDN.Use', 'VM.Allocate', 'VM.Config.Options', 'VM.Config.Network', 'VM.PowerMgmt'];
const RIGHTS = [...RIGHTS_TO_READ, ...RIGHTS_TO_TEST_BACKUPS];

function estate({ type, status = 'running', ...size }: Size) {
  const nodes = Array.from({ length: size.nodes }, (_, n) => `node${n + 1}`);
  const guests = Array.from({ length: size.guests }, (_, n) => ({
    type,
    status,
    vmid: 101 + n,
    sid: `${type === 'lxc' ? 'ct' : 'vm'}:${101 + n}`,
    node: nodes[n % size.nodes]!,
    target: nodes[(n + 1) % size.nodes]!,
  }));
  const managed = guests.slice(0, size.guests * 0.4);
  return { nodes, guests, managed, on: Map.groupBy(guests, ({ node }) => node) };
}
type SpreadBots = ReturnType<typeof estate>;
type Guest = SpreadBots['guests'][number];

const jobOf = ({ vmid, node, target }: Guest) => ({
  id: `${vmid}-0`,
  type: 'local',
  guest: vmid,
  jobnum: 0,
  source: node,
  target,
  schedule: '*/5',
});
const load = (now: number) => ({ cpu: (now % 97) / 997, mem: 3e8 + (now % 1000), disk: 2e9, uptime: now - 1.7e9 });
const active = (node: string, now: number) => ({
  node,
  status: `${node} (active, ${new Date(now * 1000).toUTCString()})`,
  timestamp: now,
});

const ofCluster: Record<string, (all: SpreadBots, now: number, query: URLSearchParams) => unknown> = {
  '/access/permissions': () => ({ '/': Object.fromEntries(RIGHTS.map((right) => [right, 1])) }),
  '/cluster/nextid': (_all, _now, query) => query.get('vmid') ?? '100',
  '/version': () => ({ version: '9.2.11', release: '9.2', repoid: 'bench' }),
  '/cluster/status': ({ nodes }) => [
    { type: 'cluster', id: 'cluster', name: 'bench', nodes: nodes.length, quorate: 1, version: nodes.length },
    ...nodes.map((name, n) => ({
      type: 'node',
      id: `node/${name}`,
      name,
      nodeid: n + 1,
      online: 1,
      local: n === 0 ? 1 : 0,
      ip: `127.1.${n >> 7}.${(n % 128) + 1}`,
      level: '',
    })),
  ],
  '/cluster/ha/status/current': ({ nodes, managed }, now) => [
    { id: 'quorum', type: 'quorum', node: 'node1', quorate: 1, status: 'OK' },
    { id: 'master', type: 'master', ...active('node1', now) },
    ...nodes.map((name) => ({ id: `lrm:${name}`, type: 'lrm', ...active(name, now) })),
    ...managed.map(({ sid, node }) => ({
      id: `service:${sid}`,
      type: 'service',
      sid,
      node,
      state: 'started',
      crm_state: 'started',
      request_state: 'started',
      status: `${sid} (${node}, started)`,
    })),
  ],
  '/cluster/ha/status/manager_status': ({ nodes, managed }, now) => ({
    manager_status: {
      master_node: 'node1',
      timestamp: now,
      node_status: Object.fromEntries(nodes.map((name) => [name, 'online'])),
      service_status: Object.fromEntries(
        managed.map(({ sid, node }) => [sid, { node, state: 'started', running: 1, uid: 'x' }]),
      ),
    },
    quorum: { node: 'node1', quorate: 1 },
    lrm_status: Object.fromEntries(nodes.map((name) => [name, { mode: 'active', state: 'active', timestamp: now }])),
  }),
  '/cluster/resources': ({ nodes, guests }, now) => [
    ...nodes.map((node) => ({
      type: 'node',
      id: `node/${node}`,
      node,
      status: 'online',
      maxcpu: 16,
      maxmem: 6e10,
      maxdisk: 9e10,
      ...load(now),
    })),
    ...guests.map(({ type, status, vmid, node }) => ({
      type,
      id: `${type}/${vmid}`,
      vmid,
      node,
      name: `guest${vmid}`,
      status,
      tags: 'prod',
      maxcpu: 2,
      maxmem: 2e9,
      maxdisk: 8e9,
      template: 0,
      ...load(now),
    })),
    ...nodes.flatMap((node) =>
      STORAGES.map((one) => ({
        type: 'storage',
        id: `storage/${node}/${one.storage}`,
        node,
        status: 'available',
        ...one,
      })),
    ),
  ],
  '/cluster/config/nodes': ({ nodes }) =>
    nodes.map((name, n) => ({ node: name, name, quorum_votes: '1', nodeid: `${n + 1}` })),
  '/cluster/config/qdevice': () => ({}),
  '/cluster/options': () => ({}),
  '/cluster/replication': ({ guests }) => guests.map(jobOf),
  '/cluster/backup': () => [
    { id: 'nightly', type: 'vzdump', enabled: 1, all: 1, schedule: '00:00', storage: 'backups', mode: 'snapshot' },
  ],
  '/storage': () =>
    STORAGES.map(({ storage, plugintype: type, content, shared }) => ({ storage, type, content, shared })),
  '/cluster/ceph/status': () => undefined,
};

const configOf = (type: string, vmid: string) => ({
  ...{ digest: 'd', onboot: 1, protection: 1, cores: 2, memory: 2048 },
  ...(type === 'lxc'
    ? { hostname: `guest${vmid}`, unprivileged: 1, swap: 256, rootfs: `local-zfs:subvol-${vmid}-disk-0,size=8G` }
    : { name: `guest${vmid}`, scsi0: `local-zfs:vm-${vmid}-disk-0,size=8G` }),
  net0: `${type === 'lxc' ? 'name=eth0,ip=dhcp,hwaddr' : 'virtio'}=BC:24:11:00:00:01,bridge=vmbr0`,
});

const ofGuest: Record<string, (type: string, vmid: string) => unknown> = {
  config: configOf,
  'agent/get-fsinfo': () => ({
    result: [{ name: 'sda1', mountpoint: '/', type: 'ext4', 'total-bytes': 8e9, 'used-bytes': 2e9, disk: [] }],
  }),
  feature: () => ({ hasFeature: 1 }),
  'status/current': (_type, vmid) => ({ name: `guest${vmid}`, status: 'running', cpus: 2, maxmem: 2e9 }),
};

const ofNode: Record<string, (own: readonly Guest[], now: number, all: SpreadBots, query: URLSearchParams) => unknown> =
  {
    storage: () =>
      STORAGES.map(({ plugintype: type, disk: used, maxdisk: total, ...rest }) => ({
        ...rest,
        type,
        used,
        total,
        avail: total - used,
        active: 1,
      })),
    'vzdump/extractconfig': (_own, _now, _all, query) => {
      const [, type, vmid] = query.get('volume')!.split('-');
      return Object.entries(configOf(type!, vmid!))
        .map(([key, value]) => `${key}: ${value}\n`)
        .join('');
    },
    replication: (own, now) => {
      const last = now - (now % 300);
      return own.map((guest) => ({
        ...jobOf(guest),
        vmtype: guest.type,
        last_sync: last,
        last_try: last,
        next_sync: last + 300,
        fail_count: 0,
        duration: 3.2,
      }));
    },
    'storage/backups/content': (_own, now, { guests }, query) =>
      guests
        .filter(({ vmid }) => !query.has('vmid') || query.has('vmid', `${vmid}`))
        .flatMap(({ type, vmid }) =>
          Array.from({ length: 7 }, (_, ago) => ({
            volid: `backups:backup/vzdump-${type}-${vmid}-${ago}.tar.zst`,
            content: 'backup',
            format: 'tar.zst',
            size: 2e9,
            ctime: now - (now % DAY) - ago * DAY,
            vmid,
            subtype: type,
          })),
        ),
    rrddata: (_own, now) =>
      Array.from({ length: 60 }, (_, n) => ({
        time: now - 3600 + 60 * n,
        cpu: 0.1,
        iowait: 0.001,
        pressureiofull: 0.1,
      })),
    network: () => [{ iface: 'vmbr0', type: 'bridge', active: 1 }],
    time: (_own, now) => ({ time: now, localtime: now, timezone: 'UTC' }),
    netstat: (own, now) => own.map(({ vmid }) => ({ vmid: `${vmid}`, dev: 'net0', in: `${now}`, out: `${now}` })),
    'disks/zfs': () => [{ name: 'rpool', health: 'ONLINE', size: 9e11, alloc: 4e11, free: 5e11, frag: 9, dedup: 1 }],
    'disks/zfs/rpool': () => ({ name: 'rpool', state: 'ONLINE', errors: 'No known data errors', children: [] }),
    'certificates/info': (_own, now) => [{ filename: 'pve-ssl.pem', notafter: now + 300 * DAY, subject: 'x' }],
  };

/** `now`: epoch seconds. Undefined: the call fails. What it does not know is an empty list. */
export function calmCluster(size: Size): (endpoint: string, now: number) => unknown {
  const all = estate(size);
  return (endpoint, now) => {
    const [path = '', search] = endpoint.split('?');
    const query = new URLSearchParams(search);
    const [, node = '', below = ''] = /^\/nodes\/([^/]+)\/(.+)$/.exec(path) ?? [];
    const [, type, vmid = '', part = ''] = /^(lxc|qemu)\/(\d+)\/(.+)$/.exec(below) ?? [];
    if (type) return ofGuest[part]?.(type, vmid) ?? [];
    const whole = ofCluster[path];
    return whole ? whole(all, now, query) : (ofNode[below]?.(all.on.get(node) ?? [], now, all, query) ?? []);
  };
}
