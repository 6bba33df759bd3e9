import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { STATS_STALE_AFTER_MS } from '../cluster/guest-reports.ts';
import { identityIn } from '../cluster/identity.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { runsPve93 } from '../cluster/versions.ts';
import { configuredGuestName, guestDigest, haSidOf, type World } from '../cluster/world.ts';
import { type ApiRow, hasPrivilege, type RouteCall } from './call.ts';

/** How a guest appears in lists and status answers. Its load is invented, but stays the same for each guest. */

const UNIT_BYTES: Record<string, number> = { K: 1024, M: MIB, G: GIB, T: 1024 ** 4 };

/** Converts a size such as `8G` to bytes. A bare number is bytes already. */
export function diskSizeToBytes(size: string): number {
  const match = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(size);
  if (!match) return 0;
  const [, amount, unit = ''] = match;
  return Math.round(Number(amount) * (UNIT_BYTES[unit] ?? 1));
}

/** The configured bytes of the disk with that key; by default of the guest's first disk. */
export function configuredDiskBytes(guest: SimulatedGuest, key = firstDiskKey(guest)): number {
  const line = String(guest.config[key] ?? '');
  return diskSizeToBytes(/(?:^|,)size=([^,]+)/.exec(line)?.[1] ?? '0');
}

function firstDiskKey({ config, kind }: SimulatedGuest): string {
  if (kind === 'lxc') return 'rootfs';
  return config.scsi0 === undefined ? 'virtio0' : 'scsi0';
}

/** Bytes of a freshly installed system. */
export const FRESH_INSTALL_BYTES = 149_487_616;

export const usedDiskBytes = (guest: SimulatedGuest, disk: string): number =>
  Math.min(configuredDiskBytes(guest, disk), guest.filled?.[disk] ?? FRESH_INSTALL_BYTES);

export const storageIdOfDisk = (guest: SimulatedGuest, disk: string): string | undefined =>
  /^(\w[\w.-]*):/.exec(String(guest.config[disk]))?.[1];

/** On ZFS a container's disk is only as large as its pool allows. That is imitated only for disks that were filled. */
export function guestDiskUsage(world: World, guest: SimulatedGuest, disk: string): { used: number; total: number } {
  const used = usedDiskBytes(guest, disk);
  const size = configuredDiskBytes(guest, disk);
  const storage = world.state.storages.get(storageIdOfDisk(guest, disk) ?? '');
  if (guest.filled?.[disk] === undefined || storage?.type !== 'zfspool') return { used, total: size };
  return { used, total: Math.min(size, used + storage.total - world.used(guest.node, storage)) };
}

/** The vCPUs of a VM. It is not meant for containers: one without `cores` has all cores of its node. */
export const vmCpuCount = ({ config }: SimulatedGuest): number =>
  Number(config.sockets ?? 1) * Number(config.cores ?? 1);

function cpuCount(guest: SimulatedGuest, nodeCores: number): number {
  if (guest.kind === 'lxc') return Number(guest.config.cores ?? nodeCores);
  return vmCpuCount(guest);
}

const powerStatus = (guest: SimulatedGuest) => (guest.running ? 'running' : 'stopped');
const hasRootfs = (guest: SimulatedGuest) => guest.kind === 'lxc' && guest.config.rootfs !== undefined;
const lockAndTags = (guest: SimulatedGuest) => ({ lock: guest.lock, tags: guest.config.tags });

function isCutOff({ config, hasAllLinksUp }: SimulatedGuest): boolean {
  const cards = Object.entries(config).filter(([key]) => /^net\d+$/.test(key));
  return !hasAllLinksUp && cards.length > 0 && cards.every(([, line]) => `${line}`.includes('link_down=1'));
}

function usageOf(guest: SimulatedGuest, now: number) {
  const maxmem = Number(guest.config.memory ?? 512) * MIB;
  const stopped = {
    cpu: 0,
    disk: hasRootfs(guest) ? usedDiskBytes(guest, 'rootfs') : 0,
    diskread: 0,
    diskwrite: 0,
    maxdisk: configuredDiskBytes(guest),
    maxmem,
    mem: 0,
    netin: 0,
    netout: 0,
    uptime: 0,
  };
  if (!guest.running) return stopped;
  const uptime = Math.max(1, Math.floor(toSeconds(now - (guest.startedAt ?? now))));
  // These four are totals since the guest's start.
  const { disk = (guest.vmid % 7) * 4096, network = (guest.vmid % 11) * 1024 } = guest.bytesPerSecond ?? {};
  const half = (rate: number) => Math.floor((rate * uptime) / 2);
  return {
    ...stopped,
    cpu: ((guest.vmid * 7919) % 97) / 1000,
    mem: Math.floor(maxmem / 4),
    diskread: half(disk),
    diskwrite: half(disk),
    netin: isCutOff(guest) ? 0 : 1462 + half(network),
    netout: isCutOff(guest) ? 0 : 936 + half(network),
    uptime,
  };
}

/** A row of GET /nodes/N/lxc or /qemu. */
export function guestListRow(guest: SimulatedGuest, now: number, cores: number): ApiRow {
  const { diskread, diskwrite, ...usage } = usageOf(guest, now);
  const row: ApiRow = {
    vmid: guest.vmid,
    name: configuredGuestName(guest),
    status: powerStatus(guest),
    cpus: cpuCount(guest, cores),
    ...usage,
    pid: guest.pid,
    ...lockAndTags(guest),
  };
  if (guest.template) row.template = 1;
  if (guest.kind === 'qemu') return row;
  return { ...row, diskread, diskwrite, type: 'lxc', maxswap: Number(guest.config.swap ?? 512) * MIB, swap: 0 };
}

function haSummary(call: RouteCall, guest: SimulatedGuest): ApiRow {
  const resource = call.state.ha.resources.get(haSidOf(guest));
  if (!resource) return { managed: 0 };
  // The state at the manager, and not the requested one (pve-ha-manager 5.2, source).
  const state = call.state.ha.manager.services[resource.sid]?.state;
  const summary: ApiRow = { managed: 1, state: state ?? resource.state ?? 'started' };
  if (resource.group) summary.group = resource.group;
  return summary;
}

const PRESSURE_KEYS = ['cpu', 'io', 'memory'].flatMap((resource) => [
  `pressure${resource}full`,
  `pressure${resource}some`,
]);

/** The answer of GET …/status/current. */
export function guestStatusRow(call: RouteCall, guest: SimulatedGuest): ApiRow {
  const row = guestListRow(guest, call.world.clock.now(), call.node.cores);
  row.ha = haSummary(call, guest);
  if (call.world.pve === '9.2') {
    for (const key of PRESSURE_KEYS) row[key] = guest.kind === 'lxc' ? '0.00' : 0;
  }
  if (guest.kind === 'qemu') row.qmpstatus = guest.halted ?? powerStatus(guest);
  return row;
}

/** The guest as its node last reported it to the node that was asked, or undefined without a recent report. */
function lastReported({ entry, world }: RouteCall, guest: SimulatedGuest, now: number): SimulatedGuest | undefined {
  if (world.node(guest.node).hasNoReports) return undefined;
  if (world.reaches(entry, guest.node))
    return guest.unreported ? { ...guest, running: false } : world.reports.of(guest);
  const blank = world.reports.ofFailedRestore(guest.vmid);
  if (blank) return blank;
  const { lost } = world.node(guest.node);
  if (!lost || now - lost.at > STATS_STALE_AFTER_MS) return undefined;
  return { ...guest, running: lost.running.has(guest.vmid), startedAt: lost.running.get(guest.vmid) };
}

function visiblePoolOf(call: RouteCall, guest: SimulatedGuest): string | undefined {
  const pool = [...call.state.pools.values()].find(({ vms }) => vms.includes(guest.vmid));
  if (!pool || !hasPrivilege(call, `/pool/${pool.id}`, 'Pool.Audit')) return undefined;
  return pool.id;
}

/** A row of /cluster/resources. */
export function guestResourceRow(call: RouteCall, guest: SimulatedGuest): ApiRow {
  const { world, state } = call;
  const node = world.node(guest.node);
  const now = world.clock.now();
  const identity = { id: `${guest.kind}/${guest.vmid}`, type: guest.kind, vmid: guest.vmid, node: guest.node };
  // Lock and tags come from the configuration, and not from the statistics of its node (PVE 9.2, source).
  const clusterFacts = {
    ...lockAndTags(guest),
    ...(runsPve93(call.node) && identityIn(guest.config)),
    pool: visiblePoolOf(call, guest),
    hastate: state.ha.manager.services[haSidOf(guest)]?.state,
  };
  const reported = lastReported(call, guest, now);
  if (!reported) return { ...identity, status: 'unknown', ...clusterFacts };
  const usage = usageOf(reported, now);
  if (reported.running && guest.filled?.['rootfs'] !== undefined)
    usage.maxdisk = guestDiskUsage(world, guest, 'rootfs').total;
  const row: ApiRow = {
    ...identity,
    ...usage,
    maxcpu: cpuCount(reported, node.cores),
    name: configuredGuestName(reported),
    status: guest.listedAs ?? reported.halted ?? powerStatus(reported),
    template: Number(guest.template),
    ...clusterFacts,
  };
  if (world.pve === '9.2') row.memhost = usage.mem;
  return row;
}

/** The answer of GET …/config. Pending changes are shown as if they were in effect, unless `current` is asked for. */
export function guestConfigRow(guest: SimulatedGuest, current: boolean): ApiRow {
  const { lxc: rawLines, ...settings } = configFileContent(guest);
  if (!current) Object.assign(settings, guest.pending);
  const row = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== null));
  if (rawLines !== undefined) {
    const lines = String(rawLines).split('\n');
    row.lxc = lines.map((line) => line.split(/: (.*)/, 2));
  }
  return row;
}

/** The answer of GET …/pending: a row for each setting, with its current and its pending value. Raw lines have none. */
export function pendingSettingRows(guest: SimulatedGuest): unknown[] {
  const { lxc: _rawLines, ...config } = configFileContent(guest);
  const { pending = {} } = guest;
  const addedKeys = Object.keys(pending).filter((key) => !(key in config));
  return [...Object.keys(config), ...addedKeys].map((key) => {
    if (pending[key] === null) return { key, value: config[key], delete: 1 };
    return { key, value: config[key], pending: pending[key] };
  });
}

/** The content of the configuration file, with its digest and, while the guest is locked, the lock. */
export function configFileContent(guest: SimulatedGuest): Record<string, unknown> {
  const config: Record<string, unknown> = {};
  if (hasRootfs(guest)) config.arch = 'amd64';
  Object.assign(config, guest.config);
  // A VM's memory is a property string since PVE 8.
  if (guest.kind === 'qemu' && guest.config.memory !== undefined) config.memory = String(guest.config.memory);
  if (guest.lock !== undefined) config.lock = guest.lock;
  if (guest.parent !== undefined) config.parent = guest.parent;
  if (guest.template) config.template = 1;
  config.digest = guestDigest(guest);
  return config;
}

export const maySeeGuest = (call: RouteCall, guest: SimulatedGuest): boolean =>
  hasPrivilege(call, `/vms/${guest.vmid}`, 'VM.Audit');
