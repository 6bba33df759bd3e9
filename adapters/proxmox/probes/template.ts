import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import type { Probe } from '../../../src/core/plan.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { Content, readAs } from '../schema.ts';
import { taskState } from '../tasks.ts';
import { answer, type Timed, unlessMissing } from './lookups.ts';

/**
 * A download writes beside the file and renames at the end, so a file that is listed is whole. It has no guest by which
 * its task could be found: only the one that we were told of is asked. A second download of the same file does no harm.
 */
export async function templateThere(
  client: Asker,
  { node, volid }: Extract<Probe, { readonly kind: 'template-there' }>,
  { upid }: Timed,
): Promise<ProbeAnswer> {
  const task = upid ? await unlessMissing(taskState(client, upid, readUpid(upid)?.node ?? node)) : undefined;
  if (task?.running) return answer('running', `task ${upid ?? 'of the download'} still runs`, upid);
  const read = reads.content(node, volid.split(':')[0]!, 'vztmpl');
  const rows = readAs(Content, (await client.get(read)).data, client.attempt(read));
  if (!rows.some((row) => row.volid === volid)) return answer('absent', `${volid} is not on ${node}`, upid);
  return answer(task ? 'done' : 'already', `${volid} is on ${node}`, upid);
}
