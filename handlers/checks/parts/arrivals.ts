import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { GuestSetup } from '../../../src/core/cluster.ts';
import { canBeMadeOn, type Making, withoutHookScript } from '../../parts/fit/made.ts';
import { asDangers, doubt, FINE, kindOf, together, type Verdict } from '../../parts/fit/verdict.ts';
import { attempt } from '../../parts/guests.ts';
import type { Surroundings } from '../../parts/migration/parts.ts';
import { asEmptied, asReturned, surroundingsOf } from '../../parts/migration/read.ts';
import { placeOn } from '../../parts/migration/targets.ts';
import { canBeRecoveredOn } from '../../parts/recovery/lost-guest.ts';

/** "Can it run there?" for each way in which a plan puts a guest on a node. */

export async function movedThere(change: ChangeOf<'move'>, context: CheckContext): Promise<Verdict> {
  const listed = context.guest(change.vmid);
  // The check `node-online` speaks of a guest that cannot be read.
  if (!listed || !context.configured(change.vmid) || listed.node === change.target) return FINE;
  const [guest, read] = await Promise.all([context.everything.guestDetail(listed), surroundingsOf(listed, context)]);
  const around = afterMaintenance(read, context);
  const node = around.nodes.find(({ name }) => name === change.target);
  if (!node) return FINE;
  const place = placeOn(node, guest, around);
  // Emptied nodes have a check of their own.
  const against = place.against.filter(({ code }) => code !== 'maintenance');
  const isOfNode = context.changes.some(
    ({ kind }) => kind === 'node-emptied' || kind === 'node-returned' || kind === 'maintenance',
  );
  // A plan for a whole node adds up the memory of all its guests, and means them to come home.
  const risks = place.risks.filter(({ code }) => !isOfNode || (code !== 'memory-tight' && code !== 'ha-failback'));
  const isByHa = context.plan.steps.some(({ causes }) => causes?.includes(change));
  if (!isByHa) return { against, risks };
  // HA follows the rules that hold by then. What only makes its move fail leaves the guest running where it is.
  const left = against.filter(({ code }) => !code.startsWith('ha-'));
  const fails = left.filter((one) => !STRANDS.has(kindOf(one)));
  return together([
    { against: left.filter((one) => STRANDS.has(kindOf(one))), risks },
    ...fails.map(({ why }) => doubt('move-may-fail', `HA may fail to move it to ${node.name}: ${why}.`)),
  ]);
}

/** With these Proxmox moves the guest all the same, and it is down afterwards. */
const STRANDS = new Set(['bridge', 'snippet', 'cores', 'processor']);

function afterMaintenance(read: Surroundings, { changes }: CheckContext): Surroundings {
  let around = read;
  for (const change of changes) {
    if (change.kind === 'node-emptied' || change.kind === 'node-off') around = asEmptied(around, change.node);
    if (change.kind === 'node-returned') around = asReturned(around, change.node);
    if (change.kind === 'maintenance') around = (change.enable ? asEmptied : asReturned)(around, change.node);
  }
  return around;
}

/** Nothing is refused: the only copy of the guest may lie on that node. */
export async function recoveredThere(change: ChangeOf<'recover'>, context: CheckContext): Promise<Verdict> {
  const { vmid, from, target } = change;
  const guest = context.guest(vmid);
  if (!guest) return FINE;
  const verdict = await attempt(async () => {
    const lost = await context.nodes.lostGuest(target, { vmid, type: guest.type, from });
    return (await canBeRecoveredOn([target], guest, lost, context.everything)).get(target) ?? FINE;
  });
  if ('failed' in verdict)
    return doubt('may-not-start', `Whether it can run on ${target} cannot be checked: ${verdict.failed}.`);
  const { against, risks } = verdict.value;
  const tied = against.filter((one) => kindOf(one) === 'mount' || kindOf(one) === 'device');
  return together([
    ...tied.map(({ why }) => doubt('tied-to-node', `${why}: without the same on ${target} it does not start.`)),
    ...risks.map(({ code, says }) => doubt(code === 'devices' ? 'tied-to-node' : code, says)),
    asDangers(
      against.filter((one) => !tied.includes(one)),
      target,
    ),
    await untoldBy(target, guest.type, context),
  ]);
}

const UNTOLD = {
  lxc: 'raw mounts (lxc.mount.entry) and id map',
  qemu: 'cloud-init snippets and shared folders',
} as const;

async function untoldBy(node: string, type: keyof typeof UNTOLD, { nodes }: CheckContext): Promise<Verdict> {
  const tells = await attempt(() => nodes.tellsTies(node));
  if ('failed' in tells || tells.value) return FINE;
  const says = `Its ${UNTOLD[type]} could NOT be checked, since the program on ${node} is of an earlier release. If it has any, it may not start there.`;
  return doubt('ties-unread', says);
}

export async function madeThere(change: ChangeOf<'create' | 'replace'>, context: CheckContext): Promise<Verdict> {
  const { everything, changes } = context;
  const { node, type, given, vmid } = change;
  const starts = changes.some((other) => other.kind === 'start' && other.vmid === vmid);
  const archived = await archivedSetup(change, context);
  // A new container uses next to no memory, and a guest that is replaced gives its own back first.
  const isAdded = change.kind === 'create' && archived !== undefined;
  const making: Making = { type, given, archived, starts: starts && isAdded };
  const verdict = (await canBeMadeOn([node], making, everything)).get(node) ?? FINE;
  const { against, risks } = verdict;
  if (!isAdded || starts || against.length === 0 || against.some((one) => kindOf(one) === 'right')) return verdict;
  // Where no node could start it as it was, its data is still worth having back.
  const all = (await everything.nodes()).map(({ name }) => name);
  const elsewhere = [...(await canBeMadeOn(all, making, everything)).values()];
  if (elsewhere.some((there) => there.against.length === 0)) return verdict;
  return together([{ against: [], risks }, asDangers(against, node)]);
}

async function archivedSetup(
  { backup, kind, node, vmid }: ChangeOf<'create' | 'replace'>,
  context: CheckContext,
): Promise<GuestSetup | undefined> {
  if (backup === undefined) return undefined;
  const { setup } = await context.everything.backupGuest(node, backup);
  if (kind === 'create') return withoutHookScript(setup);
  // What the guest reads on this node today is there.
  const inUse = context.configured(vmid)?.snippets ?? [];
  return { ...setup, snippets: setup.snippets?.filter(({ volid }) => !inUse.some((used) => used.volid === volid)) };
}
