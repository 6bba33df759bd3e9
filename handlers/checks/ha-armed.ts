import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { ARM_HA, haServiceFor } from '../../src/core/ha/ha.ts';
import { UNKNOWN_ARMING } from '../../src/core/ha/ha-moves.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';

type Order = ChangeOf<'start' | 'stop' | 'move' | 'ha' | 'maintenance'>;

/** Proxmox accepts orders for a disarmed HA, which does not carry them out. A run would wait for them in vain. */
export const haArmedCheck = defineCheck({
  name: 'ha-armed',
  kinds: ['start', 'stop', 'move', 'ha', 'maintenance'],
  concerns(change) {
    if (change.kind === 'stop') return change.how !== 'with-node';
    // Other settings are only stored, and people need them to keep lost changes.
    if (change.kind === 'ha') return change.how === 'add' || (change.state ?? 'ignored') !== 'ignored';
    return true;
  },
  async inspect(changes, context) {
    const { everything } = context;
    const [{ arming }, services] = await Promise.all([everything.haManager(), everything.haServices()]);
    if (arming === 'armed') return {};
    const orders = changes.filter((change) => {
      if (change.kind === 'ha' || change.kind === 'maintenance') return true;
      const guest = context.guest(change.vmid);
      return guest !== undefined && haServiceFor(guest, services) !== undefined;
    });
    if (orders.length === 0) return {};
    if (arming === 'unknown') return { risks: [MAY_NOT_ACT] };
    if (arming === 'ignore' && orders.every((order) => bypassesHa(order, context))) return { risks: [MAY_BE_UNDONE] };
    return throwRefusal('conflict', {
      why: 'This needs HA to act, but HA is disarmed for the whole cluster',
      next: cardText`when the work for which it was disarmed is finished, run on a node: ${asCode(ARM_HA)}`,
    });
  },
});

/** In the mode `ignore`, Proxmox itself starts, stops and moves the guests. A move that follows from a rule is still HA's. */
function bypassesHa({ kind }: Order, { changes }: CheckContext): boolean {
  if (kind === 'move') return !changes.some((change) => change.kind === 'ha' || change.kind === 'ha-rule');
  return kind === 'start' || kind === 'stop';
}

const MAY_NOT_ACT: PlanDanger = { code: 'ha-arming-unknown', says: `${UNKNOWN_ARMING}, so HA may not carry this out.` };
const MAY_BE_UNDONE: PlanDanger = {
  code: 'ha-disarmed',
  says: `HA is disarmed, so this bypasses it. After ${ARM_HA}, HA applies its wanted states and rules again, which may undo this.`,
};
