import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { StorageContentAnswer } from '../schema.ts';
import { fetchTaskState } from '../tasks.ts';
import type { ProbeOfKind } from './evidence.ts';
import { probeAnswer, storageOfVolume, type TimedTrace, unlessNotFound } from './lookups.ts';

/**
 * A download writes beside the file and renames at the end, so a file that is listed is whole. It has no guest by which
 * its task could be found: only the task that Proxmox named is read. A second download of the same file does no harm.
 */
export async function probeTemplateThere(
  client: ReadOnlyClient,
  { node, volid }: ProbeOfKind<'template-there'>,
  { upid }: TimedTrace,
): Promise<ProbeAnswer> {
  const task = upid ? await unlessNotFound(fetchTaskState(client, upid, readUpid(upid)?.node ?? node)) : undefined;
  if (task?.running) return probeAnswer('running', `task ${upid ?? 'of the download'} still runs`, upid);
  const read = apiReads.content(node, storageOfVolume(volid), 'vztmpl');
  const rows = await fetchAnswer(client, read, StorageContentAnswer);
  if (!rows.some((row) => row.volid === volid)) return probeAnswer('absent', `${volid} is not on ${node}`, upid);
  return probeAnswer(task ? 'done' : 'already', `${volid} is on ${node}`, upid);
}
