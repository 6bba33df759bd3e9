import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { readNodeGuests, readOnbootGuests } from '../node/maintenance/guests.ts';

/** A node starts each guest that has Start at boot, also one that somebody has stopped on purpose. */
export const startsAtBootCheck = defineCheck({
  name: 'starts-at-boot',
  kinds: ['node-off'],
  concerns: ({ reboot }) => reboot,
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map(({ node }) => startDangers(node, context)))).flat() };
  },
});

async function startDangers(node: string, context: CheckContext): Promise<readonly PlanDanger[]> {
  const guests = await readNodeGuests(node, context);
  const started = await readOnbootGuests({ ...guests, running: [] }, context);
  if (started.length === 0) return [];
  const says = `These stopped guests will start when ${node} boots: ${guests.named(started)} (Start at boot).`;
  return [{ code: 'starts-at-boot', says, items: started.map(({ vmid }) => String(vmid)) }];
}
