import { GuestResource, NodeResource, StorageResource } from '../../core/pve/answers/resources.ts';
import { oncePerAnswer, oncePerAnswerInSteps, readableRows, readableRowsInSteps, rowsOfType } from './read-answers.ts';

/** Reads the rows of `/cluster/resources`. */

export type StorageRow = StorageResource;
export type GuestRow = GuestResource;

export const storageRows = oncePerAnswerInSteps<readonly StorageRow[]>((data) =>
  readableRowsInSteps(StorageResource, rowsOfType(data, 'storage')),
);
export const guestRows = oncePerAnswerInSteps<readonly GuestRow[]>((data) =>
  readableRowsInSteps(GuestResource, rowsOfType(data, 'lxc', 'qemu')),
);
export const nodeRows = oncePerAnswer((data): readonly NodeResource[] =>
  readableRows(NodeResource, rowsOfType(data, 'node')),
);

export function onlineStateByNode(data: unknown): Record<string, boolean> {
  return Object.fromEntries(nodeRows(data).map(({ node, status }) => [node, status === 'online']));
}

/** A shared storage is one storage on however many nodes, and is grouped by its id. The others are grouped by `node/id`. */
export const groupRowsByStorage = (storages: readonly StorageRow[]): Map<string, StorageRow[]> =>
  Map.groupBy(storages, (row) => (row.shared ? row.storage : `${row.node}/${row.storage}`));

/** Says whether the list that was asked for would have every row of this type. */
export const listsAllResourcesOf = (endpoint: string, type: 'storage' | 'node'): boolean =>
  (/[?&]type=(\w+)/.exec(endpoint)?.[1] ?? type) === type;
