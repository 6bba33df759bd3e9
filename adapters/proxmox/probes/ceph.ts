import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { CephFlag } from '../schema.ts';
import { answer } from './lookups.ts';

/** Ceph does not record who set a flag. */
export async function cephNoout(client: Asker, wanted: boolean): Promise<ProbeAnswer> {
  const isSet = await fetchAnswer(client, reads.cephNoout(), CephFlag);
  return answer(isSet === wanted ? 'already' : 'absent', `noout is ${isSet ? 'set' : 'not set'}`);
}
