import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import type { PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal, unlessFailed } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { freeMemoryOf } from '../guest/placement/hardware.ts';
import { DEMANDING_KINDS, type Demand, type DemandingChange, readDemands } from './changes/demands.ts';

/** The guests of one request may each fit into a node's memory or onto a storage, but not all together. */
export const roomForAllCheck = defineCheck({
  name: 'room-for-all',
  kinds: [...DEMANDING_KINDS, 'recover'],
  async inspect([own], context) {
    if (!context.joint || !own) return {};
    const { vmid } = own;
    const changes = await context.joint.changes;
    // The other steps of a recovery take nothing more, and their guest cannot be read where it is.
    const recoveries = changes.filter((change) => change.kind === 'recover');
    const lists = (recoveries.length > 0 ? recoveries : changes.filter(isDemanding)).map(async (change) => {
      const read = () => (sharedBy(change).claims ??= readClaims(change, context));
      // A guest that cannot be read is refused by its own check, and so takes nothing.
      return change.vmid === vmid ? read() : ((await unlessFailed(read)) ?? []);
    });
    const all = (await Promise.all(lists)).flat();
    const risks: PlanDanger[] = [];
    for (const claims of Map.groupBy(all, ({ place, risk = '' }) => `${place} ${risk}`).values()) {
      const index = claims.findLastIndex((claim) => claim.vmid === vmid);
      const claim = claims[index];
      if (claim?.room === undefined || claims.every((other) => other.vmid === vmid)) continue;
      const { place, room, risk, laterRisk, storage, ofTotal } = claim;
      const needed = `${formatBytes(sum(claims))} of ${storage ? 'space' : 'memory'}`;
      const amounts = `${needed}, and ${place} has ${formatBytes(room)} ${ofTotal ? 'in all' : 'free'}`;
      // Only those that no longer fit are refused, so that the others can be offered.
      if (!risk && sum(claims.slice(0, index + 1)) > room) {
        const next = `ask for fewer guests, or make room on ${place}`;
        throwRefusal('conflict', { why: `Together the guests need ${amounts}`, next });
      }
      // Each guest has the danger, because its own check will find it once the run has dealt with those before it.
      for (const code of sum(claims) > room ? [risk, laterRisk] : [])
        if (code) risks.push({ code, says: `Together the guests may use ${amounts}.`, vmid });
    }
    return { risks };
  },
});

type Claim = Demand & { readonly vmid: number; readonly place: string; readonly room: number | undefined };

const sum = (claims: readonly Claim[]): number => claims.reduce((total, { bytes }) => total + bytes, 0);

/** Every guest is checked by itself, but the claims of all are worked out only once. */
const sharedBy = cachePerObject((_: PlanChange): { claims?: Promise<readonly Claim[]> } => ({}));

const isDemanding = (change: PlanChange): change is DemandingChange =>
  DEMANDING_KINDS.some((kind) => kind === change.kind);

async function readClaims(change: DemandingChange, context: CheckContext): Promise<readonly Claim[]> {
  const demands = (await readDemands(change, context)).filter(({ bytes }) => bytes > 0);
  return Promise.all(demands.map(async (one) => ({ ...one, vmid: change.vmid, ...(await readRoom(one, context)) })));
}

async function readRoom({ node, storage, ofTotal }: Demand, { everything }: CheckContext) {
  if (storage === undefined) {
    const found = (await everything.nodes()).find(({ name, memoryTotal }) => name === node && memoryTotal);
    return { place: node, room: found && (ofTotal ? found.memoryTotal : freeMemoryOf(found)) };
  }
  const found = (await everything.storages(node, [storage])).find(({ id }) => id === storage);
  return { place: found?.shared ? `storage ${storage}` : `${storage} of ${node}`, room: found?.free };
}
