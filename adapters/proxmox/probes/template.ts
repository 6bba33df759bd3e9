import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { Content } from '../schema.ts';
import { taskState } from '../tasks.ts';
import type { ProbeOfKind } from './evidence.ts';
import { answer, storageOfVolume, type Timed, unlessMissing } from './lookups.ts';

/**
 * A download writes beside the file and renames at the end, so a file that is listed is whole. It has no guest by which
 * its task could be found: only the task that Proxmox named is read. A second download of the same file does no harm.
 */
export async function templateThere(
  client: Asker,
  { node, volid }: ProbeOfKind<'template-there'>,
  { upid }: Timed,
): Promise<ProbeAnswer> {
  const task = upid ? await unlessMissing(taskState(client, upid, readUpid(upid)?.node ?? node)) : undefined;
  if (task?.running) return answer('running', `task ${upid ?? 'of the download'} still runs`, upid);
  const read = reads.content(node, storageOfVolume(volid), 'vztmpl');
  const rows = await fetchAnswer(client, read, Content);
  if (!rows.some((row) => row.volid === volid)) return answer('absent', `${volid} is not on ${node}`, upid);
  return answer(task ? 'done' : 'already', `${volid} is on ${node}`, upid);
}
