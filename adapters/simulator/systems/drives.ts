import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { World } from '../cluster/world.ts';
import { disksOfNode } from './pools.ts';
import type { FactsQuestions } from './question.ts';

/** What the drives of each node say of themselves, and whether its pools get their writes out. */

export interface DriveState {
  health: 'PASSED' | 'FAILED!';
  /** The remaining life in percent. Only an SSD has it. */
  lifeLeft?: number;
  reallocated: number;
  pending: number;
  isAsleep: boolean;
  /** The serial number of the replacement, once the drive was replaced. */
  serial?: string;
}

const states = cachePerObject((_: World) => new Map<string, DriveState>());

/** Callers change the returned state in place. `dev` is `sda` or `sdb`. */
export function driveOf(world: World, node: string, dev: string): DriveState {
  const key = `${node}/${dev}`;
  const drive = states(world).get(key) ?? { health: 'PASSED', reallocated: 0, pending: 0, isAsleep: false };
  states(world).set(key, drive);
  return drive;
}

/** A new drive with another serial number takes the place of the old one. */
export function replaceDrive(world: World, node: string, dev: string): void {
  const oldSerial = driveOf(world, node, dev).serial ?? disksOfNode(node).find((disk) => disk.dev === dev)?.serial;
  if (oldSerial === undefined) throw new Error(`${node} has no drive ${dev}`);
  states(world).delete(`${node}/${dev}`);
  driveOf(world, node, dev).serial = `${oldSerial}N`;
}

export const drivesOf = (world: World, node: string) =>
  disksOfNode(node).map((disk) => {
    const state = driveOf(world, node, disk.dev);
    return { ...disk, serial: state.serial ?? disk.serial, state };
  });

/** Reading SMART data wakes the drive, as it does in Proxmox. */
export function readSmartData(state: DriveState) {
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
  const attributes = [row(5, 'Reallocated_Sector_Ct', 100, state.reallocated)];
  if (state.lifeLeft !== undefined)
    attributes.push(row(177, 'Wear_Leveling_Count', state.lifeLeft, 30 * (100 - state.lifeLeft)));
  attributes.push(row(197, 'Current_Pending_Sector', 100, state.pending));
  return { health: state.health, type: 'ata', attributes };
}

/** By node, since when its pools write nothing out, in epoch seconds. */
export const poolStalls = cachePerObject((_: World) => new Map<string, number>());

export const drivesQuestions: FactsQuestions = {
  asleep: {
    answer: ({ world, node }) => ({
      state: 'ok',
      facts: {
        asleep: drivesOf(world, node)
          .filter(({ state }) => state.isAsleep)
          .map(({ dev }) => `/dev/${dev}`),
      },
    }),
  },
  workers: { answer: ({ world, node }) => ({ state: 'ok', facts: { held: world.workers.heldOn(node).length } }) },
  txgs: {
    answer({ world, node }) {
      const stalledAt = poolStalls(world).get(node);
      const pools = world
        .storagesOf(node)
        .filter(({ type }) => type === 'zfspool')
        .map(({ id }) => {
          const pool = { name: id, health: world.node(node).pools?.get(id) ?? 'ONLINE' };
          if (stalledAt === undefined) return pool;
          return { ...pool, syncing: Math.floor(stalledAt / 5) };
        });
      if (pools.length === 0) return { state: 'absent', why: 'there is no ZFS pool' };
      return { state: 'ok', facts: { pools } };
    },
  },
};
