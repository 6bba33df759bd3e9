import type { z } from 'zod';
import type { Guest, GuestDetail, MoveObjections, Node } from '../../src/core/cluster.ts';
import type { GuestResource } from '../../src/core/pve/answers/resources.ts';
import { type Config, fromConfig, tagsOf } from '../../src/core/pve/guest-config.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import type { GuestStatus, MovePrecondition, ResourceRow } from './schema.ts';

export function nodesFrom(rows: readonly ResourceRow[]): readonly Node[] {
  return rows
    .filter((row) => row.type === 'node')
    .map((row) => ({
      name: row.node,
      // `unknown` says that its statistics are missing (pvestatd hangs), `offline` that the cluster does not see it (PVE 9.2, source).
      online: row.status !== 'offline',
      cpu: row.cpu,
      cores: row.maxcpu,
      memoryUsed: row.mem,
      memoryTotal: row.maxmem,
      uptime: row.uptime,
      ...(row.hastate ? { hastate: row.hastate } : {}),
    }))
    .sort((a, b) => naturalOrder(a.name, b.name));
}

/**
 * Guests without templates. Those of a dead node keep their last values for five minutes and then lose status and
 * name: their status is `unknown` at once, and `names` remembers what they were called.
 */
export function guestsFrom(rows: readonly ResourceRow[], names: Map<number, string>): readonly Guest[] {
  const up = new Set(nodesFrom(rows).flatMap((node) => (node.online ? [node.name] : [])));
  const tags = new Map<string | undefined, Guest['tags']>();
  const guests: Guest[] = [];
  for (const row of rows.filter(isGuestResource)) {
    if (row.template) continue;
    if (!tags.has(row.tags)) tags.set(row.tags, tagsOf(row.tags));
    guests.push(guestFrom(row, up, names, tags.get(row.tags)));
  }
  return guests.sort((a, b) => a.vmid - b.vmid);
}

export const isGuestResource = (row: ResourceRow): row is GuestResource => row.type === 'lxc' || row.type === 'qemu';

export const guestTemplatesFrom = (rows: readonly ResourceRow[]): readonly Guest[] =>
  rows
    .filter(isGuestResource)
    .filter((row) => row.template)
    .map((row) => ({ ...guestFrom(row, new Set(), new Map()), template: true }));

function guestFrom(
  row: GuestResource,
  up: ReadonlySet<string>,
  names: Map<number, string>,
  tags = tagsOf(row.tags),
): Guest {
  const vmid = row.vmid;
  if (row.name) names.set(vmid, row.name);
  return {
    vmid,
    type: row.type,
    name: row.name || (names.get(vmid) ?? ''),
    node: row.node,
    status: up.has(row.node) ? statusOf(row.status, undefined) : 'unknown',
    tags,
    pool: row.pool,
    lock: row.lock,
    hastate: row.hastate,
    template: false,
    cores: row.maxcpu,
    memoryUsed: row.mem,
    memoryTotal: row.maxmem,
    disk: row.disk,
    diskTotal: row.maxdisk,
    uptime: row.uptime,
  };
}

/**
 * `qmp`: what QEMU says of a VM; in the list that stands in `status`. Whatever it is, from `io-error` to `prelaunch`: its
 * process is there and its processor stands still (PVE 9.2, source).
 */
export function statusOf(status: string | undefined, qmp: string | undefined): Guest['status'] {
  const said = status === 'running' ? (qmp ?? status) : status;
  if (said === 'running' || said === 'stopped') return said;
  return said === undefined || said === 'unknown' ? 'unknown' : 'paused';
}

function pendingIn(now: Config, next: Config): Pick<GuestDetail, 'next'> {
  const differs = Object.keys({ ...now, ...next }).some((key) => now[key] !== next[key]);
  return differs ? { next: fromConfig(next) } : {};
}

/** One guest in full, from its status, its configuration of now and of its next start and, for pool and HA, its row in the list. */
export function detailFrom(
  guest: Pick<Guest, 'vmid' | 'node' | 'type'>,
  status: z.output<typeof GuestStatus>,
  { now: config, next }: { readonly now: Config; readonly next: Config },
  row: Guest | undefined,
): GuestDetail {
  return {
    vmid: guest.vmid,
    type: guest.type,
    node: guest.node,
    name: status.name ?? config['hostname'] ?? config['name'] ?? row?.name ?? '',
    status: statusOf(status.status, status.qmpstatus),
    tags: tagsOf(config['tags'] ?? status.tags),
    pool: row?.pool,
    lock: config['lock'] ?? status.lock,
    hastate: status.ha?.managed ? (status.ha.state ?? row?.hastate ?? 'unknown') : undefined,
    template: status.template || config['template'] === '1',
    cores: status.cpus,
    memoryUsed: status.mem,
    memoryTotal: status.maxmem,
    disk: status.disk,
    diskTotal: status.maxdisk,
    uptime: status.uptime,
    ...fromConfig(config),
    ...pendingIn(config, next),
  };
}

export function objectionsFrom(answer: z.output<typeof MovePrecondition>): MoveObjections {
  const mapped = Object.entries(answer['mapped-resource-info']);
  const nodes = Object.entries({ ...answer.not_allowed_nodes, ...answer['not-allowed-nodes'] });
  return {
    notAlive: answer.local_resources,
    alive: mapped.filter(([, device]) => device['live-migration']).map(([key]) => key),
    nodes: new Map(
      nodes.map(([node, lacks]) => [
        node,
        {
          storages: lacks.unavailable_storages,
          devices: lacks['unavailable-resources'],
          ha: lacks['blocking-ha-resources'].length > 0,
        },
      ]),
    ),
  };
}
