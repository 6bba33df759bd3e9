import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { readStorageServers } from '../../../src/core/cluster/storage-servers.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RecoverIntent } from './intent.ts';

/** The guest that serves a storage comes back first, and its result leads on to the guests that have waited for it. */

export async function withWaitingGuests(
  guest: Guest,
  plan: PlanBody<RecoverIntent>,
  { previous, reader }: PlanContext<RecoverIntent>,
): Promise<PlanBody<RecoverIntent>> {
  const readWaiting = async () => {
    const servers = (await unlessFailed(() => readStorageServers(reader))) ?? [];
    if (!servers.some((server) => server.guest?.vmid === guest.vmid)) return undefined;
    const others = (await reader.guests()).filter(({ node, vmid }) => node === guest.node && vmid !== guest.vmid);
    return others.map(({ vmid }) => vmid);
  };
  const mayWait = previous ? previous.intent.mayWait : await readWaiting();
  if (!mayWait) return plan;
  const recovery = plan.recovery && { ...plan.recovery, startOrder: FIRST };
  return { ...plan, intent: { ...plan.intent, mayWait }, ...(recovery && { recovery }) };
}

/** Proxmox's own start orders begin at 0. */
const FIRST = -1;

/** `done` are the plans of the guests that are back. */
export function offersForWaitingGuests(done: readonly Plan<RecoverIntent>[]): readonly CommandOffer[] {
  const back = new Set(done.map(({ target }) => target.vmid));
  const server = done.find(({ intent }) => !intent.lacks && intent.mayWait?.some((vmid) => !back.has(vmid)));
  if (!server) return [];
  const { from, noDisksOn, seenAt } = server.intent;
  const node = server.intent.backup === undefined ? (noDisksOn ?? from) : from;
  const options = { vmid: node, ...(seenAt !== undefined && { seen: '' }) };
  return [
    {
      label: `Recover the guests that waited for ${server.target.id}${seenAt === undefined ? '' : '…'}`,
      command: 'recover',
      options,
    },
  ];
}
