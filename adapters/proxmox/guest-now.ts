import type { CurrentGuest, GuestLocation } from '../../src/core/guest-lookup.ts';
import type { GuestSettings } from '../../src/core/guest-settings.ts';
import { guestIdentityOf, parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { taskSucceeded } from '../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from './client.ts';
import { guestStatusFrom } from './guests.ts';
import {
  fetchGuestSettings,
  fetchGuestStatus,
  readWhereGuestIs,
  type StepTimes,
  stepStartOnNodeMs,
} from './probes/lookups.ts';
import { fetchTaskState, listGuestTasks } from './tasks.ts';

/** The guest's own node is asked, since the cluster's list of guests is up to ten seconds old. */
export async function readGuestNow(client: ReadOnlyClient, expected: GuestLocation): Promise<CurrentGuest | undefined> {
  const found = await readWhereGuestIs(client, expected, async (asker, spot) => {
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

/** Every destroy leaves a task on its node, also that of somebody at a shell. */
export async function wasGuestDestroyed(
  client: ReadOnlyClient,
  { node, vmid }: GuestLocation,
  since: StepTimes,
): Promise<boolean> {
  const upids = await listGuestTasks(
    client,
    node,
    vmid,
    ['vzdestroy', 'qmdestroy'],
    await stepStartOnNodeMs(client, node, since),
  );
  const states = await Promise.all(upids.map((upid) => fetchTaskState(client, upid, node)));
  return states.some(({ exit }) => taskSucceeded(exit));
}
