import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import { endFields, PROVEN_WELL } from '../../../core/alerts/news.ts';
import { ARM_HA, HA_DISARMED_KEY } from '../../../core/ha/ha.ts';
import { asCode, cardText } from '../../../core/text/card-text.ts';
import { formatDuration } from '../../../core/text/format.ts';
import { toBotClock } from '../nodes/evidence.ts';
import type { HaCurrentAnswer } from './answers.ts';
import type { HaContext } from './memory.ts';

/** Follows the HA master: which node it is, whether it still writes, and whether HA is armed. */

/** A master that has not written for these seconds is stale. */
const STALE_AFTER = 30;
/** A timestamp that changed between two polls at most these seconds apart was written just now. */
const MAX_POLL_GAP = 25;

/** Returns whether the services can be believed: the file of a stale master is the past. An idle one is old by design. */
export function seeHaMaster(context: HaContext, { master }: HaCurrentAnswer): boolean {
  const { memory, at } = context;
  if (!master) return true;
  const { node, timestamp: stamp } = master;
  const previous = memory.master;
  const wroteAt = stamp === undefined ? undefined : toBotClock(memory, node, stamp);
  let movedAt = at;
  let age = Math.max(0, at - (wroteAt ?? at));
  let wasSeenWriting = false;
  if (previous?.node === node && previous.stamp === stamp) {
    movedAt = previous.movedAt;
    age = previous.age;
  } else if (previous) {
    const pollGap = at - previous.lookedAt;
    wasSeenWriting = pollGap >= 0 && pollGap <= MAX_POLL_GAP;
    if (wasSeenWriting) age = Math.min(age, pollGap);
  }
  const hasStoodStill = wroteAt !== undefined && Math.max(0, at - movedAt) + age > STALE_AFTER;
  const isStale = hasStoodStill || (master.old && !wasSeenWriting);
  const fresh = master.idle || !isStale;
  memory.master = { node, stamp, wroteAt, movedAt, lookedAt: at, age, fresh };
  if (fresh && previous && previous.node !== node) reportNewMaster(context, previous.node, node);
  return fresh;
}

function reportNewMaster(context: HaContext, from: string, to: string): void {
  const isOldMasterAway = context.memory.nodes[from]?.open !== undefined;
  context.report({
    kind: 'ha-master-changed',
    severity: 'info',
    incident: isOldMasterAway ? ALERT_KEYS.node.of({ node: from }) : 'ha/master',
    phase: 'note',
    from,
    to,
    node: to,
    at: context.at,
    ...worded(`HA master is now ${to}, was ${from}`),
  });
}

export function seeHaArmedState(context: HaContext, { armed, disarmMode }: HaCurrentAnswer): void {
  if (armed === 'disarming' || armed === 'disarmed') reportDisarmed(context, armed, disarmMode);
  else if (armed) endDisarmed(context);
}

function reportDisarmed(context: HaContext, state: 'disarming' | 'disarmed', mode: string | undefined): void {
  const { memory, at } = context;
  memory.disarm ??= { startedAt: at };
  const { disarm } = memory;
  if (state === 'disarmed') disarm.disarmedAt ??= at;
  if (mode) disarm.mode ??= mode;
  const summary = `${state} ${disarm.mode ?? ''}`;
  if (summary === disarm.said) return;
  const phase = disarm.said === undefined ? 'opens' : 'goes-on';
  disarm.said = summary;

  context.report({
    kind: 'ha-disarmed',
    severity: 'notice',
    incident: HA_DISARMED_KEY,
    phase,
    at,
    startedAt: disarm.startedAt,
    ...worded(`HA ${state}: if a node fails, its guests are NOT started elsewhere`, [], {
      id: 'arm-ha',
      says: cardText`when the work for which it was disarmed is finished, run on a node: ${asCode(ARM_HA)}`,
      needs: [],
    }),
    facts: { disarmedAt: disarm.disarmedAt, mode: disarm.mode },
  });
}

function endDisarmed(context: HaContext): void {
  const { memory, at } = context;
  if (!memory.disarm) return;
  const { startedAt } = memory.disarm;
  delete memory.disarm;
  const words = worded(`HA is armed again, after ${formatDuration(at - startedAt)}`);
  context.report({ ...endFields('ha-armed', HA_DISARMED_KEY, at, startedAt), ...PROVEN_WELL, ...words });
}
