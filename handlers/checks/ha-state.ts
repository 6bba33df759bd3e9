import type { ChangeOf } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { Guest, HaService } from '../../src/core/cluster/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import { describeUnknownHaState, haGaveUp, haIsMoving, haServiceFor } from '../../src/core/ha/ha.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { secondsToWaitFor } from '../../src/core/pve/remaining-guests.ts';
import { GUEST_TOOL } from '../../src/core/pve/type-words.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { refusalTitleFor } from './changes/guests.ts';

/** HA acts on its guests by itself: it may be moving one, may have given up on it, and keeps a stopped one off. */
export const haStateCheck = defineCheck({
  name: 'ha-state',
  kinds: ['start', 'stop', 'move', 'rollback', 'replace', 'destroy', 'other'],
  concerns: (change) => change.kind !== 'stop' || change.how !== 'with-node',
  async inspect(changes, context) {
    const [services, { arming }] = await Promise.all([context.everything.haServices(), context.everything.haManager()]);
    const risks = changes.flatMap((change, index): readonly PlanDanger[] => {
      const guest = context.guest(change.vmid);
      const service = guest && haServiceFor(guest, services);
      if (!guest || !service) return [];
      const what = refusalTitleFor(guest, context);
      const why = describeUnknownHaState(service);
      if (why) fail('conflict', { what, why, next: 'check the guest in Proxmox, Datacenter → HA, and act there' });
      if (haIsMoving(service))
        fail('conflict', {
          what,
          why: 'HA is moving the guest to another node',
          next: 'try again when it has arrived',
          passesWithin: secondsToWaitFor(guest),
        });
      const clearsError = context.changes.some(
        (other) => other.kind === 'ha' && other.vmid === guest.vmid && other.state === 'disabled',
      );
      if ((change.kind === 'start' || change.kind === 'stop') && haGaveUp(service) && !clearsError)
        fail('conflict', {
          what,
          why: `The guest is ${guest.status}, but HA gave up on it (state "error") and ignores every command`,
          next: howToClearError(change, guest, service),
        });
      if (change.kind !== 'stop') return [];
      const startsLater = changes.slice(index + 1).some(({ kind, vmid }) => kind === 'start' && vmid === guest.vmid);
      let says = change.how === 'reboot' || startsLater ? RESTARTS : KEEPS_OFF;
      if (arming !== 'armed') says = RESTARTS;
      return [{ code: 'ha-managed', says, vmid: guest.vmid }];
    });
    return { risks };
  },
});

const KEEPS_OFF = 'HA keeps the guest off until somebody starts it: its wanted state becomes "stopped".';
const RESTARTS = 'HA manages this guest, and may start it again by itself.';

/**
 * HA ignores every command for a service in error until it was disabled once, and shuts it down then. The state says
 * nothing of the guest: after a stop that failed it still runs (pve-ha-manager 5, source).
 */
function howToClearError(
  change: ChangeOf<'start' | 'stop'>,
  { node, type, vmid }: Guest,
  { sid }: HaService,
): CardText {
  const setState = (state: string) => cardText`on ${node}: ${asCode(`ha-manager set ${sid} --state ${state}`)}`;
  if (change.kind === 'start')
    return cardText`find the cause, then ${setState('disabled')}, which stops it if it runs, and then --state started`;
  if (change.how === 'force')
    return cardText`${setState('ignored')}, then ${asCode(`${GUEST_TOOL[type]} stop ${vmid}`)}`;
  if (change.how === 'reboot') return cardText`${setState('disabled')}, and when it is off --state started`;
  return cardText`${setState('disabled')}, and HA shuts it down`;
}
