import type { PlannedStep } from '../../plans/plan.ts';
import { guestLabel } from '../../pve/guest-label.ts';
import { AWAY_RECORDS, type SetAside, setAsideKey } from '../../store/set-aside.ts';
import { nodeCall } from '../../verbs/call.ts';
import { nodeProgramStep } from '../node-verb.ts';
import { recordStep } from '../record.ts';
import { setAsideRecord } from './set-aside.ts';

/** A node sets a stopped guest of its own aside, which goes on in another cluster. Nothing is deleted. */

export const leaveCall = ({ cluster, node, vmid, type, digest }: SetAside) =>
  nodeCall({ cluster, node }, 'guest.adopt', { vmid, type, from: node, aside: digest });

/**
 * The records come first, so that the bot never sees the number free without knowing why. The last step has no undo: it
 * is one rename, and a stale twin that got its config back would start at the next boot.
 */
export function leaveSteps(aside: SetAside): readonly PlannedStep[] {
  const label = guestLabel(aside);
  const mark = { shelf: AWAY_RECORDS, key: setAsideKey(aside), value: { until: aside.until } };
  const call = leaveCall(aside);
  const says = `Setting the configuration of ${label} aside`;
  return [
    recordStep(mark, null, { name: 'away', says: `Recording that ${label} leaves this cluster` }),
    recordStep(setAsideRecord(aside), null, { name: 'hold', says: `Reserving the number of ${label}` }),
    { ...nodeProgramStep(call, { name: 'aside', says }), probe: { kind: 'node-verb', call, leaving: aside.vmid } },
  ];
}
