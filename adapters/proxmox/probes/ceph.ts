import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { CephFlagAnswer } from '../schema.ts';
import { probeAnswer } from './lookups.ts';

/** Ceph does not record who set a flag. */
export async function probeCephNoout(client: ReadOnlyClient, wanted: boolean): Promise<ProbeAnswer> {
  const isSet = await fetchAnswer(client, apiReads.cephNoout(), CephFlagAnswer);
  return probeAnswer(isSet === wanted ? 'already' : 'absent', `noout is ${isSet ? 'set' : 'not set'}`);
}
