import { unfinishedFailoverOf } from './failover.ts';
import { type HaContext, type HaServiceMemory, type NodeOutageMemory, sidOfVmid } from './memory.ts';
import { reportHaMove } from './move-news.ts';

/** Ends the move of a guest that runs again. */

export function endMove(context: HaContext, sid: string, service: HaServiceMemory, upAt: number): void {
  delete service.cameFrom;
  delete service.noDisksOn;
  const { move } = service;
  if (!move || move.endedAt !== undefined) return;

  const { open, unsolved } = context.memory.nodes[move.from] ?? {};
  const outage = open ?? unsolved;
  if (outage?.givenUp) outage.givenUp = outage.givenUp.filter((other) => other !== sid);
  move.endedAt = move.live ? move.movedAt : upAt;
  reportHaMove(context, sid, move);
  if (move.kind === 'failover' && service.node !== move.from) service.home = move.from;
  else if (service.node === service.home || move.kind === 'planned') delete service.home;
}

/** HA never confirms that a guest runs which it ignores, so its failover ends with the recovery by a person. */
export function endFailoversOfRecovered(context: HaContext, node: string, { recovered = [] }: NodeOutageMemory): void {
  for (const { vmid, to, dataLoss, upAt } of recovered) {
    const sid = sidOfVmid(context.memory, vmid);
    const service = context.memory.services[sid];
    const move = unfinishedFailoverOf(service);
    if (!service || move?.from !== node || upAt === undefined) continue;
    Object.assign(move, { to, dataLoss });
    endMove(context, sid, service, upAt);
  }
}
