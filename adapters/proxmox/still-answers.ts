import { Failed } from '../../src/core/failure.ts';
import { ClusterStatusAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import type { ReadOnlyClient } from './client.ts';
import { fetchAnswer } from './fetch-answer.ts';

/**
 * A node that is only cut off still answers, whatever the others say of it, and its guests run. So every address is
 * asked. Each answer names the node that gave it. An error names nobody, and then the address decides.
 */
export async function nodeStillAnswers(
  client: ReadOnlyClient,
  node: string,
  address: string | undefined,
): Promise<boolean> {
  const read = apiReads.clusterStatus();
  const answers = client.urls.map(async (url) => {
    const isItsAddress = isAddressOf(new URL(url).hostname, node, address);
    try {
      const rows = await fetchAnswer(client, read, ClusterStatusAnswer, url);
      const local = rows.find((row) => row.type === 'node' && row.local);
      if (!local) return isItsAddress;
      return local.name === node;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return isItsAddress && error.failure.kind !== 'unavailable';
    }
  });
  return (await Promise.all(answers)).includes(true);
}

const isAddressOf = (host: string, node: string, address: string | undefined): boolean =>
  host === address || host.split('.')[0]?.toLowerCase() === node.toLowerCase();
