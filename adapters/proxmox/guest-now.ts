import type { CurrentGuest, GuestLocation } from '../../src/core/cluster/guest-lookup.ts';
import type { GuestSettings } from '../../src/core/cluster/guest-settings.ts';
import {
  fetchGuestSettings,
  fetchGuestStatus,
  readWhereGuestIs,
  type StepTimes,
  stepStartOnNodeMs,
} from '../../src/core/operations/lookups.ts';
import type { ProbedCluster } from '../../src/core/operations/operation.ts';
import { ResourcesAnswer, TasksAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { guestIdentityOf, parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { guestStatusFrom, isGuestResource } from '../../src/core/pve/guest-status.ts';
import { taskSucceeded } from '../../src/core/pve/upid.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { runningBackupsFrom } from './backup-jobs.ts';

/** The guest's own node is asked, since the cluster's list of guests is up to ten seconds old. */
export async function readGuestNow(cluster: ProbedCluster, expected: GuestLocation): Promise<CurrentGuest | undefined> {
  const found = await readWhereGuestIs(cluster, expected, async (asker, spot) => {
    const [status, settings] = await Promise.all([fetchGuestStatus(asker, spot), fetchGuestSettings(asker, spot)]);
    return status && settings && { status, settings };
  });
  if (!found) return undefined;
  const { status, settings } = found.seen;
  const { node, type, vmid } = found.spot;
  const setup = parseGuestSetup(currentValues(settings));
  return {
    node,
    type,
    vmid,
    name: status.name ?? '',
    identity: guestIdentityOf(setup),
    pveIdentity: setup.pveIdentity,
    description: setup.description,
    status: guestStatusFrom(status.status, status.qmpstatus),
    lock: status.lock,
    pid: status.pid,
    uptime: status.uptime,
    settings,
  };
}

function currentValues(settings: GuestSettings): Record<string, string> {
  const values: Record<string, string> = {};
  for (const [key, { now }] of settings) if (now !== undefined) values[key] = now;
  return values;
}

export async function findNodeOfGuest(cluster: ProbedCluster, vmid: number): Promise<string | undefined> {
  const rows = await cluster.read(apiReads.resources(), ResourcesAnswer);
  return rows.filter(isGuestResource).find((row) => row.vmid === vmid)?.node;
}

/** Every destroy leaves a task on its node, also that of somebody at a shell. */
export async function wasGuestDestroyed(
  cluster: ProbedCluster,
  { node, vmid }: GuestLocation,
  since: StepTimes,
): Promise<boolean> {
  const upids = await cluster.guestTasks(
    node,
    vmid,
    ['vzdestroy', 'qmdestroy'],
    await stepStartOnNodeMs(cluster, node, since),
  );
  const states = await Promise.all(upids.map((upid) => cluster.taskState(upid, node)));
  return states.some(({ exit }) => taskSucceeded(exit));
}

/** A node that starts its guests at boot does so with a task for each. */
export async function findLastStart(
  cluster: ProbedCluster,
  { node, vmid }: GuestLocation,
  since: StepTimes,
): Promise<string | undefined> {
  const [upid] = await cluster.guestTasks(
    node,
    vmid,
    ['vzstart', 'qmstart'],
    await stepStartOnNodeMs(cluster, node, since),
  );
  return upid !== undefined && taskSucceeded((await cluster.taskState(upid, node)).exit) ? upid : undefined;
}

/** The lock is read last, since a backup that ends between the two questions takes it away. */
export async function hasLeftBackupLock(cluster: ProbedCluster, spot: GuestLocation): Promise<boolean> {
  const tasks = await cluster.read(apiReads.runningBackups(spot.node), TasksAnswer);
  if (runningBackupsFrom(tasks, cluster.tokenId).some(({ vmid = spot.vmid }) => vmid === spot.vmid)) return false;
  return (await readGuestNow(cluster, spot))?.lock === 'backup';
}

/** Guests of a node that reports nothing are left out, since no wait would bring their rows up to date. */
export async function findOutdatedInList(cluster: ProbedCluster, vmids: readonly number[]): Promise<readonly number[]> {
  const rows = await cluster.read(apiReads.resources(), ResourcesAnswer);
  const reporting = new Set(rows.flatMap((row) => (row.type === 'node' && row.status === 'online' ? row.node : [])));
  const listed = rows.filter(isGuestResource).filter(({ node, vmid }) => vmids.includes(vmid) && reporting.has(node));
  const outdated = await mapWithLimit(listed, async (row) => {
    const now = await fetchGuestStatus(cluster, row);
    if (!now) return [];
    const isSameState = guestStatusFrom(row.status, undefined) === guestStatusFrom(now.status, now.qmpstatus);
    return isSameState && row.name === now.name ? [] : [row.vmid];
  });
  return outdated.flat();
}
