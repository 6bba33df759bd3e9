import { z } from 'zod';
import type { ProbeAnswer, Trace } from '../../../src/core/cluster.ts';
import { asText } from '../../../src/core/json.ts';
import { fillHoles, MARKER, type Probe } from '../../../src/core/plan.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { readAs } from '../schema.ts';
import { answer, unlessMissing } from './lookups.ts';

type Asked = Extract<Probe, { readonly kind: 'ha-entry' }>;

const Entry = z.record(z.string(), z.unknown());

/** What Proxmox leaves out when it is so by itself. */
const UNSET: Readonly<Record<string, string>> = { state: 'started', failback: '1' };
const LISTS = new Set(['nodes', 'resources']);

/** In one spelling: lists come back in another order than they were sent, and a priority of 0 is left out. */
function plain(key: string, value: unknown): string {
  const text = value === undefined || value === null ? (UNSET[key] ?? '') : asText(value);
  if (LISTS.has(key))
    return text
      .split(/[,;\s]+/)
      .map((each) => each.replace(/:0$/, ''))
      .sort()
      .join();
  return text === 'enabled' ? 'started' : text === '0' ? '' : text;
}

/** Who changed an entry is not recorded; only one that we made has our mark. */
export async function haEntry(client: Asker, { of, id, want }: Asked, trace: Trace): Promise<ProbeAnswer> {
  const read = reads.haEntry(of, id);
  const answered = await unlessMissing(client.get(read));
  if (!answered) return answer(want ? 'absent' : 'already', `HA has no ${id}`);
  if (!want) return answer('absent', `HA still has ${id}`);
  const entry = readAs(Entry, answered.data, client.attempt(read));
  const other = Object.keys(want).filter((key) => plain(key, entry[key]) !== plain(key, want[key]));
  if (other.length > 0) return answer('absent', `${id} has other settings in HA: ${other.join(', ')}`);
  const comment = typeof entry['comment'] === 'string' ? entry['comment'] : '';
  return answer(hasMarker(comment, fillHoles(MARKER, trace)) ? 'done' : 'already', `HA has ${id} as wanted`);
}
