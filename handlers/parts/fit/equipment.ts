import type { ClusterReader, GuestSetup, Node, Storage } from '../../../src/core/cluster.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { attempt } from '../guests.ts';
import { perNode } from '../per-node.ts';
import { filesOf } from './files.ts';
import type { Rights } from './rights.ts';

/** What nodes have to offer a guest. A node that is off, or does not answer, is missing in the maps. */
export interface Equipment {
  readonly nodes: readonly Node[];
  readonly storages: ReadonlyMap<string, readonly Storage[]>;
  /** Bridges and vnets, as far as our token may see them. */
  readonly bridges: ReadonlyMap<string, readonly string[]>;
  /** Snippets and ISO images by `node/storage`, of the storages that {@link withFiles} was asked about. */
  readonly files: ReadonlyMap<string, ReadonlySet<string>>;
  /** Empty where they cannot be read. */
  readonly rights: Rights;
}

/** It asks all nodes that are up, or `only` these. */
export async function readEquipment(reader: ClusterReader, only?: readonly string[]): Promise<Equipment> {
  const nodes = await reader.nodes();
  const up = nodes.filter(({ name, online }) => online && (only?.includes(name) ?? true)).map(({ name }) => name);
  const [storages, bridges, rights] = await Promise.all([
    perNode(up, (name) => reader.storages(name)),
    perNode(up, (name) => reader.bridges(name)),
    attempt(() => reader.permissions()),
  ]);
  return { nodes, storages, bridges, files: new Map(), rights: 'value' in rights ? rights.value : new Map() };
}

/** Adds what the nodes have on the storages where these guests keep files. Most guests have none, and nothing is asked. */
export async function withFiles<E extends Equipment>(
  equipment: E,
  setups: readonly GuestSetup[],
  reader: ClusterReader,
): Promise<E> {
  const wanted = new Set(setups.flatMap(filesOf).map(({ storage }) => storage));
  if (wanted.size === 0) return equipment;
  const places = [...equipment.storages].flatMap(([node, storages]) =>
    storages.filter(({ id, active, shared }) => wanted.has(id) && active && !shared).map(({ id }) => ({ node, id })),
  );
  const lists = await fewAtOnce(places, async ({ node, id }) => {
    const list = await attempt(() => reader.contents(node, id));
    return 'value' in list ? [[`${node}/${id}`, new Set(list.value.map(({ volid }) => volid))] as const] : [];
  });
  return { ...equipment, files: new Map(lists.flat()) };
}
