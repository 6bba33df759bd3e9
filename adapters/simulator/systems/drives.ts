import { perObject } from '../../../src/core/per-object.ts';
import type { World } from '../cluster/world.ts';
import { disksOfNode } from './pools.ts';
import type { Questions } from './question.ts';

/** What the drives of each node say of themselves, and whether its pools get their writes out. */

export interface DriveState {
  health: 'PASSED' | 'FAILED!';
  /** Percent. A drive that has it is an SSD. */
  lifeLeft?: number;
  reallocated: number;
  pending: number;
  isAsleep: boolean;
  /** Of the drive that was put in its place. */
  serial?: string;
}

const states = perObject((_: World) => new Map<string, DriveState>());

/** It is changed in place. `dev`: `sda` or `sdb`. */
export function driveOf(world: World, node: string, dev: string): DriveState {
  const key = `${node}/${dev}`;
  if (!states(world).has(key))
    states(world).set(key, { health: 'PASSED', reallocated: 0, pending: 0, isAsleep: false });
  return states(world).get(key)!;
}

/** A new drive with another serial number takes the place of the old one. */
export function replaceDrive(world: World, node: string, dev: string): void {
  const old = driveOf(world, node, dev).serial ?? disksOfNode(node).find((disk) => disk.dev === dev)!.serial;
  states(world).delete(`${node}/${dev}`);
  driveOf(world, node, dev).serial = `${old}N`;
}

export const drivesOf = (world: World, node: string) =>
  disksOfNode(node).map((disk) => {
    const state = driveOf(world, node, disk.dev);
    return { ...disk, serial: state.serial ?? disk.serial, state };
  });

/** As Proxmox does, it wakes the drive. */
export function smartOf(state: DriveState) {
  state.isAsleep = false;
  const row = (id: number, name: string, value: number, raw: number) => ({
    id: String(id).padStart(3),
    name,
    flags: 'PO--CK',
    value,
    normalized: value,
    worst: value,
    threshold: 0,
    fail: '-',
    raw: String(raw),
  });
  const attributes = [
    row(5, 'Reallocated_Sector_Ct', 100, state.reallocated),
    ...(state.lifeLeft === undefined
      ? []
      : [row(177, 'Wear_Leveling_Count', state.lifeLeft, 30 * (100 - state.lifeLeft))]),
    row(197, 'Current_Pending_Sector', 100, state.pending),
  ];
  return { health: state.health, type: 'ata', attributes };
}

/** By node, since when its pools write nothing out, in epoch seconds. */
export const stalls = perObject((_: World) => new Map<string, number>());

export const drivesQuestions: Questions = {
  asleep: {
    since: '1.4.0',
    answer: ({ world, node }) => ({
      state: 'ok',
      facts: { asleep: drivesOf(world, node).flatMap(({ dev, state }) => (state.isAsleep ? `/dev/${dev}` : [])) },
    }),
  },
  txgs: {
    since: '1.4.0',
    answer({ world, node }) {
      const stalledAt = stalls(world).get(node);
      const pools = world
        .storagesOf(node)
        .filter(({ type }) => type === 'zfspool')
        .map(({ id }) => ({
          name: id,
          health: world.node(node).pools?.get(id) ?? 'ONLINE',
          ...(stalledAt !== undefined && { syncing: Math.floor(stalledAt / 5) }),
        }));
      return pools.length > 0 ? { state: 'ok', facts: { pools } } : { state: 'absent', why: 'there is no ZFS pool' };
    },
  },
};
