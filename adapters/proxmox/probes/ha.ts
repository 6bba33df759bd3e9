import { z } from 'zod';
import type { ProbeAnswer, StepTrace } from '../../../src/core/cluster.ts';
import { asText } from '../../../src/core/json.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { parseProxmoxAnswer } from '../schema.ts';
import { hasMarkOfRun, type ProbeOfKind } from './evidence.ts';
import { probeAnswer, unlessNotFound } from './lookups.ts';

const Entry = z.record(z.string(), z.unknown());

/** Proxmox leaves these settings out when they have their default. */
const DEFAULTS: Readonly<Record<string, string>> = { state: 'started', failback: '1' };
const LIST_KEYS = new Set(['nodes', 'resources']);

/**
 * Values are compared in one spelling: lists come back in another order than they were sent, and a priority of 0 is
 * left out.
 */
function normalise(key: string, value: unknown): string {
  const text = value === undefined || value === null ? (DEFAULTS[key] ?? '') : asText(value);
  if (LIST_KEYS.has(key))
    return text
      .split(/[,;\s]+/)
      .map((item) => item.replace(/:0$/, ''))
      .sort()
      .join();
  if (text === 'enabled') return 'started';
  if (text === '0') return '';
  return text;
}

/** Who changed an entry is not recorded; only one that we made has our mark. */
export async function probeHaEntry(
  client: ReadOnlyClient,
  { of: collection, id, want }: ProbeOfKind<'ha-entry'>,
  trace: StepTrace,
): Promise<ProbeAnswer> {
  const read = apiReads.haEntry(collection, id);
  const answered = await unlessNotFound(client.get(read));
  if (!answered) return probeAnswer(want ? 'absent' : 'already', `HA has no ${id}`);
  if (!want) return probeAnswer('absent', `HA still has ${id}`);
  const entry = parseProxmoxAnswer(Entry, answered.data, client.attempt(read));
  const differing = Object.keys(want).filter((key) => normalise(key, entry[key]) !== normalise(key, want[key]));
  if (differing.length > 0) return probeAnswer('absent', `${id} has other settings in HA: ${differing.join(', ')}`);
  const comment = typeof entry['comment'] === 'string' ? entry['comment'] : '';
  return probeAnswer(hasMarkOfRun(comment, trace) ? 'done' : 'already', `HA has ${id} as wanted`);
}
