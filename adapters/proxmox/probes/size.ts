import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { settingOf } from '../../../src/core/guest-settings.ts';
import { size } from '../../../src/core/text/format.ts';
import type { Asker } from '../client.ts';
import { guestWord, reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { Content } from '../schema.ts';
import { type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import { answer, configOf, ourTask, settingsAt, storageOfVolume, type Timed, wherever } from './lookups.ts';

/** Who changed the settings is not recorded. `result` names those that wait for the next start, which is no failure. */
export async function guestSettings(client: Asker, wanted: ProbeOfKind<'guest-settings'>): Promise<ProbeAnswer> {
  const found = await wherever(client, wanted, settingsAt);
  const guest = guestWord(wanted.type, wanted.vmid);
  if (!found) return answer('unknown', `${guest} is not there`);
  const { seen: settings } = found;
  const keys = Object.keys(wanted.values);
  const evidence = `${guest} has ${keys.map((key) => `${key} ${settingOf(settings, key) ?? '(default)'}`).join(', ')}`;
  if (keys.some((key) => (settingOf(settings, key) ?? '') !== wanted.values[key])) return answer('absent', evidence);
  const waiting = keys.filter((key) => settings.get(key)?.next !== undefined);
  const already = { ...answer('already', evidence), result: { waiting } };
  // A value that Proxmox has refused is pending too, and only its answer tells the two apart.
  return waiting.length > 0 ? { ...already, again: true } : already;
}

/** The storage is asked: the size in the configuration is only a note, which anybody can change. */
export async function diskSize(client: Asker, wanted: ProbeOfKind<'disk-size'>, trace: Timed): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, ['resize'], trace);
  if (task?.running) return stillRunning(task);
  const { volid, bytes } = wanted;
  const found = await wherever(client, wanted, async (asker, spot) => {
    if (!(await configOf(asker, spot))) return undefined;
    const read = reads.disks(spot.node, storageOfVolume(volid), spot.vmid);
    const rows = await fetchAnswer(asker, read, Content);
    return { row: rows.find((row) => row.volid === volid) };
  });
  const actualBytes = found?.seen.row?.size;
  if (actualBytes === undefined) return answer('unknown', `${volid} is not to be seen`, task?.upid);
  const shownSize = actualBytes === 0 ? 'no limit' : size(actualBytes);
  const evidence = withTaskEnd(`${volid} has ${shownSize}`, task);
  if (actualBytes < bytes) return answer('absent', evidence, task?.upid);
  return answer(task ? 'done' : 'already', evidence, task?.upid);
}
