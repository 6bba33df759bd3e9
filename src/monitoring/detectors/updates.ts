import { z } from 'zod';
import type { Detector, DetectorWorld, News } from '../../core/news.ts';
import { someOf } from './guest-names.ts';
import { isWebhook, readNotification, tableRows } from './notification-text.ts';
import { name, pathOf, rows } from './read.ts';

/**
 * Packages to update, from `/nodes/N/apt/update` or the nodes' own notification: when their number is another, and else
 * once a week per node. They wait for the weekly digest, which must not tell of what was installed since.
 */

export interface UpdatesMemory {
  /** By node: when it was told, and of how many. */
  told: Record<string, { at: number; count: number }>;
  /** Nodes that refused their list: what they have installed says it as well, for the packages of Proxmox. */
  refused?: string[];
  /** By node: it gives its whole list, of which the versions are only a part. */
  listed?: Record<string, boolean>;
}

const PATH = /^\/nodes\/([^/]+)\/apt\/update$/;
const VERSIONS = /^\/nodes\/([^/]+)\/apt\/versions$/;
const row = z.object({ Package: name });
const versionRow = z.object({ Package: name, OldVersion: name, Version: name });
const WEEK = 7 * 86_400;
/** Hours differ a little from week to week. */
const SLACK = 6 * 3600;

export const updatesDetector: Detector<UpdatesMemory> = {
  name: 'updates',
  blank: { told: {} },
  wants: (endpoint) => isWebhook(endpoint) || PATH.test(pathOf(endpoint)) || VERSIONS.test(pathOf(endpoint)),
  see(before, { endpoint, status, data, at }, world) {
    const node = PATH.exec(pathOf(endpoint))?.[1];
    const versionsOf = VERSIONS.exec(pathOf(endpoint))?.[1];
    const others = (before.refused ?? []).filter((one) => one !== (node ?? versionsOf));
    const memory = { ...before, refused: node && status === 403 ? [...others, node] : others };
    memory.listed ??= {};
    if (node && (status === 200 || status === 403)) memory.listed[node] = status === 200;
    if (status !== 200 || (versionsOf && memory.listed[versionsOf])) return { memory, news: [] };
    if (versionsOf) {
      const newer = rows(versionRow, data).filter((one) => one.Version !== one.OldVersion);
      return told(
        memory,
        versionsOf,
        newer.map((one) => one.Package),
        at,
        world,
      );
    }
    if (node)
      return told(
        memory,
        node,
        rows(row, data).map((one) => one.Package),
        at,
        world,
      );
    const notification = readNotification(data);
    if (notification?.type !== 'package-updates') return { memory, news: [] };
    const table = tableRows(notification, /^Package\s+/).map(([first]) => first!);
    // A backup server lists them as `name: old -> new`.
    const listed = [...notification.message.matchAll(/(\S+): \S+ -> \S+/g)].map(([, one]) => one!);
    const packages = table.length > 0 ? table : listed;
    return told(memory, notification.hostname ?? 'a node', packages, notification.timestamp ?? at, world);
  },
};

/** The list takes `Sys.Modify`, the versions only `Sys.Audit` (PVE 8.4 and 9.2). */
export const versionsToAsk = ({ refused = [] }: UpdatesMemory): string[] =>
  refused.map((node) => `/nodes/${node}/apt/versions`);

function told(
  memory: UpdatesMemory,
  node: string,
  packages: readonly string[],
  at: number,
  { cluster }: DetectorWorld,
) {
  const known = memory.told[node];
  const count = packages.length;
  const due = !known || count !== known.count || at - known.at >= WEEK - SLACK || at < known.at - WEEK;
  if (!due || (count === 0 && !known?.count)) return { memory, news: [] };
  const important = packages.filter((one) => /^(pve-|proxmox-|qemu-server|libpve|corosync|ceph|zfs|linux)/.test(one));
  const news: News = {
    kind: 'updates-available',
    severity: 'info',
    phase: 'note',
    cluster,
    incident: `updates/${node}`,
    node,
    at,
    text: `${count} update${count === 1 ? '' : 's'} for ${node}${important.length > 0 ? `: ${someOf(important, 5)}` : ''}`,
    facts: { count, packages: packages.slice(0, 100) },
  };
  return { memory: { ...memory, told: { ...memory.told, [node]: { at, count } } }, news: [news] };
}
