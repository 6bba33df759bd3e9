import { GuestResource, NodeResource, StorageResource } from '../../core/pve/answers/resources.ts';
import { ofType, once, onceInSteps, rows, rowsInSteps } from './read.ts';

/** `/cluster/resources`, read. Pure. */

export type StorageRow = StorageResource;
export type GuestRow = GuestResource;

/** Type and vmid of a guest whose config was asked for. */
export const GUEST_CONFIG = /^\/nodes\/[^/]+\/(lxc|qemu)\/(\d+)\/config$/;

export const storageRows = onceInSteps<readonly StorageRow[]>((data) =>
  rowsInSteps(StorageResource, ofType(data, 'storage')),
);
export const guestRows = onceInSteps<readonly GuestRow[]>((data) =>
  rowsInSteps(GuestResource, ofType(data, 'lxc', 'qemu')),
);
export const nodeRows = once((data): readonly NodeResource[] => rows(NodeResource, ofType(data, 'node')));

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
