import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { settingAtNextStart } from '../../../src/core/guest-settings.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads, guestTypeAndVmid } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { StorageContentAnswer } from '../schema.ts';
import { type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  fetchGuestConfig,
  fetchGuestSettings,
  findOurTask,
  probeAnswer,
  readWhereGuestIs,
  storageOfVolume,
  type TimedTrace,
} from './lookups.ts';

/** Who changed the settings is not recorded. `result` names those that wait for the next start, which is no failure. */
export async function probeGuestSettings(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-settings'>,
): Promise<ProbeAnswer> {
  const found = await readWhereGuestIs(client, wanted, fetchGuestSettings);
  const guest = guestTypeAndVmid(wanted.type, wanted.vmid);
  if (!found) return probeAnswer('unknown', `${guest} is not there`);
  const { seen: settings } = found;
  const keys = Object.keys(wanted.values);
  const evidence = `${guest} has ${keys.map((key) => `${key} ${settingAtNextStart(settings, key) ?? '(default)'}`).join(', ')}`;
  if (keys.some((key) => (settingAtNextStart(settings, key) ?? '') !== wanted.values[key]))
    return probeAnswer('absent', evidence);
  const waiting = keys.filter((key) => settings.get(key)?.next !== undefined);
  const already = { ...probeAnswer('already', evidence), result: { waiting } };
  // A value that Proxmox has refused is pending too, and only its answer tells the two apart.
  return waiting.length > 0 ? { ...already, again: true } : already;
}

/** The storage is asked: the size in the configuration is only a note, which anybody can change. */
export async function probeDiskSize(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'disk-size'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, ['resize'], trace);
  if (task?.running) return stillRunning(task);
  const { volid, bytes } = wanted;
  const found = await readWhereGuestIs(client, wanted, async (asker, spot) => {
    if (!(await fetchGuestConfig(asker, spot))) return undefined;
    const read = apiReads.disks(spot.node, storageOfVolume(volid), spot.vmid);
    const rows = await fetchAnswer(asker, read, StorageContentAnswer);
    return { row: rows.find((row) => row.volid === volid) };
  });
  const actualBytes = found?.seen.row?.size;
  if (actualBytes === undefined) return probeAnswer('unknown', `${volid} is not to be seen`, task?.upid);
  const shownSize = actualBytes === 0 ? 'no limit' : formatBytes(actualBytes);
  const evidence = withTaskEnd(`${volid} has ${shownSize}`, task);
  if (actualBytes < bytes) return probeAnswer('absent', evidence, task?.upid);
  return probeAnswer(task ? 'done' : 'already', evidence, task?.upid);
}
