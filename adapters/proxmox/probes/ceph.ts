import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { CephFlag, readAs } from '../schema.ts';
import { answer } from './lookups.ts';

/** Ceph does not record who set a flag. */
export async function cephNoout(client: Asker, on: boolean): Promise<ProbeAnswer> {
  const read = reads.cephNoout();
  const now = readAs(CephFlag, (await client.get(read)).data, client.attempt(read));
  return answer(now === on ? 'already' : 'absent', `noout is ${now ? 'set' : 'not set'}`);
}
