import { z } from 'zod';
import { flag, maybe, name, num, ofType, once, onceInSteps, orElse, rows, rowsInSteps, text } from './read.ts';

/** `/cluster/resources`, read. Pure. */

const storageRow = z.object({
  type: z.literal('storage'),
  storage: name,
  node: name,
  status: orElse(text, 'unknown'),
  shared: orElse(flag, false),
  plugintype: maybe(name),
  content: orElse(text, ''),
  disk: maybe(num),
  maxdisk: maybe(num),
});
export type StorageRow = z.output<typeof storageRow>;

const guestRow = z.object({
  type: z.enum(['lxc', 'qemu']),
  vmid: num,
  node: name,
  status: orElse(text, 'unknown'),
  name: maybe(name),
  template: orElse(flag, false),
  lock: maybe(name),
  hastate: maybe(name),
  pool: maybe(name),
  tags: maybe(text),
  uptime: maybe(num),
  disk: maybe(num),
  maxdisk: maybe(num),
});
export type GuestRow = z.output<typeof guestRow>;

const nodeRow = z.object({
  type: z.literal('node'),
  node: name,
  status: orElse(text, 'unknown'),
  uptime: maybe(num),
  mem: maybe(num),
  maxmem: maybe(num),
  disk: maybe(num),
  maxdisk: maybe(num),
});

/** Type and vmid of a guest whose config was asked for. */
export const GUEST_CONFIG = /^\/nodes\/[^/]+\/(lxc|qemu)\/(\d+)\/config$/;

export const storageRows = onceInSteps<readonly StorageRow[]>((data) =>
  rowsInSteps(storageRow, ofType(data, 'storage')),
);
export const guestRows = onceInSteps<readonly GuestRow[]>((data) => rowsInSteps(guestRow, ofType(data, 'lxc', 'qemu')));
export const nodeRows = once((data): readonly z.output<typeof nodeRow>[] => rows(nodeRow, ofType(data, 'node')));

/** By node, whether it is online by its own row. */
export function onlineNodes(data: unknown): Record<string, boolean> {
  return Object.fromEntries(nodeRows(data).map(({ node, status }) => [node, status === 'online']));
}

/** A shared storage is one storage, on however many nodes: by its id, and the others by node/id. */
export const storageGroups = (all: readonly StorageRow[]): Map<string, StorageRow[]> =>
  Map.groupBy(all, (row) => (row.shared ? row.storage : `${row.node}/${row.storage}`));

/** Whether the list that was asked for would have every row of this type. */
export const listsAll = (endpoint: string, type: 'storage' | 'node'): boolean =>
  (/[?&]type=(\w+)/.exec(endpoint)?.[1] ?? type) === type;
