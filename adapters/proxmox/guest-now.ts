import type { GuestNow, GuestSpot } from '../../src/core/guest-now.ts';
import type { Settings } from '../../src/core/guest-settings.ts';
import { fromConfig, identityOf } from '../../src/core/pve/guest-config.ts';
import { succeeded } from '../../src/core/pve/upid.ts';
import type { Asker } from './client.ts';
import { statusOf } from './guests.ts';
import { type Since, settingsAt, sinceOn, statusAt, wherever } from './probes/lookups.ts';
import { taskState, tasksOf } from './tasks.ts';

/** The guest's own node is asked, since the cluster's list of guests is up to ten seconds old. */
export async function guestNow(client: Asker, expected: GuestSpot): Promise<GuestNow | undefined> {
  const found = await wherever(client, expected, async (asker, spot) => {
    const [status, settings] = await Promise.all([statusAt(asker, spot), settingsAt(asker, spot)]);
    return status && settings && { status, settings };
  });
  if (!found) return undefined;
  const { status, settings } = found.seen;
  const { node, type, vmid } = found.spot;
  const setup = fromConfig(currentValues(settings));
  return {
    node,
    type,
    vmid,
    name: status.name ?? '',
    identity: identityOf(setup),
    description: setup.description,
    status: statusOf(status.status, status.qmpstatus),
    lock: status.lock,
    pid: status.pid,
    uptime: status.uptime,
    settings,
  };
}

function currentValues(settings: Settings): Record<string, string> {
  const values: Record<string, string> = {};
  for (const [key, { now }] of settings) if (now !== undefined) values[key] = now;
  return values;
}

/** Every destroy leaves a task on its node, also that of somebody at a shell. */
export async function wasDestroyed(client: Asker, { node, vmid }: GuestSpot, since: Since): Promise<boolean> {
  const upids = await tasksOf(client, node, vmid, ['vzdestroy', 'qmdestroy'], await sinceOn(client, node, since));
  const states = await Promise.all(upids.map((upid) => taskState(client, upid, node)));
  return states.some(({ exit }) => succeeded(exit));
}
