import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { settingOf } from '../../../src/core/guest-settings.ts';
import type { Probe } from '../../../src/core/plan.ts';
import { size } from '../../../src/core/text/format.ts';
import type { Asker } from '../client.ts';
import { guestWord, reads } from '../endpoints.ts';
import { Content, readAs } from '../schema.ts';
import { answer, configOf, ourTask, settingsAt, type Timed, wherever } from './lookups.ts';

type Asked<K extends Probe['kind']> = Extract<Probe, { readonly kind: K }>;

/** Who set them is not recorded. `result`: those that wait for the next start, which is no failure. */
export async function guestSettings(client: Asker, wanted: Asked<'guest-settings'>): Promise<ProbeAnswer> {
  const found = await wherever(client, wanted, settingsAt);
  const guest = guestWord(wanted.type, wanted.vmid);
  if (!found) return answer('unknown', `${guest} is not there`);
  const { seen } = found;
  const keys = Object.keys(wanted.values);
  const evidence = `${guest} has ${keys.map((key) => `${key} ${settingOf(seen, key) ?? '(default)'}`).join(', ')}`;
  if (keys.some((key) => (settingOf(seen, key) ?? '') !== wanted.values[key])) return answer('absent', evidence);
  const waiting = keys.filter((key) => seen.get(key)?.next !== undefined);
  // A value that Proxmox has refused is pending too, and only its answer tells the two apart.
  return { ...answer('already', evidence), result: { waiting }, ...(waiting.length > 0 ? { again: true } : {}) };
}

/** As the storage has it: the size in the configuration is only a note, which anybody can change. */
export async function diskSize(client: Asker, wanted: Asked<'disk-size'>, trace: Timed): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, ['resize'], trace);
  if (task?.running) return answer('running', `task ${task.upid} still runs`, task.upid);
  const { volid, bytes } = wanted;
  const found = await wherever(client, wanted, async (asker, spot) => {
    if (!(await configOf(asker, spot))) return undefined;
    const read = reads.disks(spot.node, volid.split(':')[0]!, spot.vmid);
    const rows = readAs(Content, (await asker.get(read)).data, asker.attempt(read));
    return { row: rows.find((row) => row.volid === volid) };
  });
  const has = found?.seen.row?.size;
  if (has === undefined) return answer('unknown', `${volid} is not to be seen`, task?.upid);
  const evidence = `${volid} has ${has === 0 ? 'no limit' : size(has)}${task ? `; its task ended: ${task.exit}` : ''}`;
  if (has < bytes) return answer('absent', evidence, task?.upid);
  return answer(task ? 'done' : 'already', evidence, task?.upid);
}
