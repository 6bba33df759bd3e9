import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const MAKE = 'POST /nodes/ovh4/lxc/120/snapshot';
export const DELETE = 'DELETE /nodes/ovh4/lxc/120/snapshot/before';
export const BACK = 'POST /nodes/ovh4/lxc/120/snapshot/before/rollback';

/** The right to roll back is nobody's at first; here it is given, to the user and its token (privsep). */
export async function openWithRollback(options: WorldOptions = {}): Promise<World> {
  const world = await openTestWorld({ ...options, simulator: { speed: 0, ...options.simulator } });
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
  return world;
}

/** Puts a snapshot there as somebody else would have made it, so many hours ago. */
export function addSnapshot(world: World, vmid: number, name: string, hours: number, description = ''): void {
  const guest = world.guest(vmid)!;
  const snaptime = Math.floor(Date.now() / 1000 - hours * 3600);
  const parent = guest.parent === undefined ? {} : { parent: guest.parent };
  guest.snapshots.push({ name, description, snaptime, config: { ...guest.config }, ...parent });
  guest.parent = name;
}

/** CT 120 has the snapshot `before`, which is five hours old. */
export async function openWithSnapshot(): Promise<World> {
  const world = await openWithRollback();
  addSnapshot(world, 120, 'before', 5);
  return world;
}

export const names = (world: World, vmid: number) => world.guest(vmid)!.snapshots.map((each) => each.name);

export async function makes(world: World, line = 'snapshot create 120 before'): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.runsIt('create snapshot');
}

/** Alice asks for what takes another's approval, and Oscar gives it. */
export async function approved(world: World, line: string, title: string): Promise<void> {
  await world.alice.says(line);
  if (line.startsWith('snapshot rollback')) await world.alice.confirms(/\d+/.exec(line)![0]);
  await world.oscar.clicks('Approve', title);
}
