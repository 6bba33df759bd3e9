import { cachePerObject } from '../../basics/cache-per-object.ts';
import type { ClusterReader, Guest } from '../../cluster/cluster.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import { withOverrides } from '../../cluster/reader-overrides.ts';
import { type RequestRecord, RUNNING_STATES } from '../../plans/request.ts';
import type { Store } from '../../store/store.ts';
import { BACKUP_TEST, copyOfTest } from './verdict.ts';

/** The copy of a test that is under way is no guest of the site. One that its test has left behind is. */

export const copiesOf = (tests: readonly Pick<RequestRecord, 'plan' | 'state'>[]): readonly GuestLocation[] =>
  tests.flatMap((test) => (RUNNING_STATES.includes(test.state) && copyOfTest(test)) || []);

export const findTestCopies = async (store: Pick<Store, 'requests'>, cluster: string) =>
  copiesOf(await store.requests({ cluster, commands: [BACKUP_TEST], states: RUNNING_STATES }));

/** A view of the cluster for summaries and schedules. The store is asked at most once, and only if guests are read. */
export function withoutTestCopies(reader: ClusterReader, store: Pick<Store, 'requests'>): ClusterReader {
  let copies: Promise<readonly GuestLocation[]> | undefined;
  return hideCopies(reader, () => (copies ??= findTestCopies(store, reader.name)));
}

/** Returns a reader that lists neither these copies nor their disks and memory. The given one stays as it is. */
export function hideCopies(reader: ClusterReader, findCopies: () => Promise<readonly GuestLocation[]>): ClusterReader {
  const split = cachePerObject(async (guests: readonly Guest[]) => {
    const copies = await findCopies();
    const hidden = guests.filter((guest) =>
      copies.some(({ node, vmid }) => vmid === guest.vmid && node === guest.node),
    );
    return { hidden, others: hidden.length > 0 ? guests.filter((guest) => !hidden.includes(guest)) : guests };
  });
  return withOverrides(reader, {
    guests: async () => (await split(await reader.guests())).others,
    guestsOf: async (node) => (await split(await reader.guestsOf(node))).others,
    async nodes() {
      const [nodes, copies] = await Promise.all([reader.nodes(), findCopies()]);
      if (copies.length === 0) return nodes;
      const { hidden } = await split(await reader.guests());
      return nodes.map((node) => {
        const taken = hidden.reduce((sum, copy) => sum + ((copy.node === node.name && copy.memoryUsed) || 0), 0);
        return taken && node.memoryUsed ? { ...node, memoryUsed: Math.max(0, node.memoryUsed - taken) } : node;
      });
    },
    // Without their guest, its disks would count as forgotten ones.
    async contents(node, storage) {
      const [volumes, copies] = await Promise.all([reader.contents(node, storage), findCopies()]);
      if (copies.length === 0) return volumes;
      return volumes.filter(({ content, vmid }) => content === 'backup' || !copies.some((copy) => copy.vmid === vmid));
    },
  });
}
