import type { Guest, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { isCloudInitDrive } from '../../../src/core/pve/volumes.ts';
import { planOldDriveRemovals } from '../migration/old-cloud-init.ts';
import type { RestoreSource } from './restore-source.ts';

/**
 * A cloud-init drive has a fixed name, so one that a replication or an earlier outage has left makes the restore fail. It
 * holds no data, and the node deletes it as it does before a migration.
 */

export type OldDrive = { readonly removal?: PlannedStep; readonly obstacle?: string };

export async function planAroundOldDrive(
  guest: Guest,
  { node, disks }: { readonly node: string; readonly disks: readonly { readonly storage: Pick<Storage, 'id'> }[] },
  { archived }: Pick<RestoreSource, 'archived'>,
  context: PlanContext,
): Promise<OldDrive> {
  const own = archived.setup.volumes.find(({ volid }) => isCloudInitDrive(volid));
  if (!own) return {};
  const wanted = [own.storage, ...disks.map(({ storage }) => storage.id)];
  const active = (await context.everything.storages(node)).filter((storage) => storage.active);
  const storages = active.map(({ id }) => id).filter((id) => wanted.includes(id));
  const listed = await unlessFailed(() => context.everything.disksOf({ ...guest, node }, storages));
  const volid = listed?.find(isCloudInitDrive);
  if (volid === undefined) return {};
  const oldDrives = [{ node, storage: volid.replace(/:.*/, ''), volid, mayBeRenamed: false }];
  const removal = (await planOldDriveRemovals(guest, { oldDrives }, context)).get(node);
  if (removal) return { removal };
  return { obstacle: `${node} has an old cloud-init drive of it, which root removes with: pvesm free ${volid}` };
}
