import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { GuestSetup } from '../../../src/core/cluster.ts';
import { attempt } from '../../parts/attempt.ts';
import { canBeMadeOn, type Making, withoutHookScript } from '../../parts/fit/made.ts';
import { asDangers, doubt, FINE, kindOf, together, type Verdict } from '../../parts/fit/verdict.ts';
import type { Surroundings } from '../../parts/migration/parts.ts';
import { asEmptied, asReturned, surroundingsOf } from '../../parts/migration/read.ts';
import { placeOn } from '../../parts/migration/targets.ts';
import { canBeRecoveredOn } from '../../parts/recovery/lost-guest.ts';

/** These functions answer "Can it run there?" for each way in which a plan puts a guest on a node. */

export async function movedThere(change: ChangeOf<'move'>, context: CheckContext): Promise<Verdict> {
  const listed = context.guest(change.vmid);
  // The check `node-online` refuses a guest that cannot be read.
  if (!listed || !context.configured(change.vmid) || listed.node === change.target) return FINE;
  const [guest, factsNow] = await Promise.all([
    context.everything.guestDetail(listed),
    surroundingsOf(listed, context),
  ]);
  const facts = afterMaintenance(factsNow, context);
  const node = facts.nodes.find(({ name }) => name === change.target);
  if (!node) return FINE;
  const place = placeOn(node, guest, facts);
  // Emptied nodes have a check of their own.
  const against = place.against.filter(({ code }) => code !== 'maintenance');
  const isForWholeNode = context.changes.some(
    ({ kind }) => kind === 'node-emptied' || kind === 'node-returned' || kind === 'maintenance',
  );
  // A plan for a whole node adds up the memory of all its guests, and means them to come home.
  const risks = place.risks.filter(
    ({ code }) => !isForWholeNode || (code !== 'memory-tight' && code !== 'ha-failback'),
  );
  const isByHa = context.plan.steps.some(({ causes }) => causes?.includes(change));
  if (!isByHa) return { against, risks };
  // HA follows the rules that hold by then. What only makes its move fail leaves the guest running where it is.
  const remaining = against.filter(({ code }) => !code.startsWith('ha-'));
  const failingMove = remaining.filter((obstacle) => !LEAVES_GUEST_DOWN.has(kindOf(obstacle)));
  return together([
    { against: remaining.filter((obstacle) => LEAVES_GUEST_DOWN.has(kindOf(obstacle))), risks },
    ...failingMove.map(({ why }) => doubt('move-may-fail', `HA may fail to move it to ${node.name}: ${why}.`)),
  ]);
}

/** With these obstacles Proxmox moves the guest all the same, and it is down afterwards. */
const LEAVES_GUEST_DOWN = new Set(['bridge', 'snippet', 'cores', 'processor']);

function afterMaintenance(factsNow: Surroundings, { changes }: CheckContext): Surroundings {
  let facts = factsNow;
  for (const change of changes) {
    switch (change.kind) {
      case 'node-emptied':
      case 'node-off':
        facts = asEmptied(facts, change.node);
        break;
      case 'node-returned':
        facts = asReturned(facts, change.node);
        break;
      case 'maintenance':
        facts = change.enable ? asEmptied(facts, change.node) : asReturned(facts, change.node);
        break;
      default:
        break;
    }
  }
  return facts;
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
  const nodeBound = against.filter((obstacle) => kindOf(obstacle) === 'mount' || kindOf(obstacle) === 'device');
  return together([
    ...nodeBound.map(({ why }) => doubt('tied-to-node', `${why}: without the same on ${target} it does not start.`)),
    ...risks.map(({ code, says }) => doubt(code === 'devices' ? 'tied-to-node' : code, says)),
    asDangers(
      against.filter((obstacle) => !nodeBound.includes(obstacle)),
      target,
    ),
    await checkNodeProgramVersion(target, guest.type, context),
  ]);
}

const UNREPORTED_SETTINGS = {
  lxc: 'raw mounts (lxc.mount.entry) and id map',
  qemu: 'cloud-init snippets and shared folders',
} as const;

async function checkNodeProgramVersion(
  node: string,
  type: keyof typeof UNREPORTED_SETTINGS,
  { nodes }: CheckContext,
): Promise<Verdict> {
  const reportsSettings = await attempt(() => nodes.tellsTies(node));
  if ('failed' in reportsSettings || reportsSettings.value) return FINE;
  const says = `Its ${UNREPORTED_SETTINGS[type]} could NOT be checked, since the program on ${node} is of an earlier release. If it has any, it may not start there.`;
  return doubt('ties-unread', says);
}

export async function madeThere(change: ChangeOf<'create' | 'replace'>, context: CheckContext): Promise<Verdict> {
  const { everything, changes } = context;
  const { node, type, given, vmid } = change;
  const starts = changes.some((other) => other.kind === 'start' && other.vmid === vmid);
  const archived = await archivedSetup(change, context);
  // A new container uses next to no memory, and a guest that is replaced gives its own back first.
  const isAdded = change.kind === 'create' && archived !== undefined;
  const toCreate: Making = { type, given, archived, starts: starts && isAdded };
  const verdict = (await canBeMadeOn([node], toCreate, everything)).get(node) ?? FINE;
  const { against, risks } = verdict;
  if (!isAdded || starts || against.length === 0 || against.some((obstacle) => kindOf(obstacle) === 'right'))
    return verdict;
  // Where no node could start it as it was, its data is still worth having back.
  const allNodes = (await everything.nodes()).map(({ name }) => name);
  const elsewhere = [...(await canBeMadeOn(allNodes, toCreate, everything)).values()];
  if (elsewhere.some((other) => other.against.length === 0)) return verdict;
  return together([{ against: [], risks }, asDangers(against, node)]);
}

async function archivedSetup(
  { backup, kind, node, vmid }: ChangeOf<'create' | 'replace'>,
  context: CheckContext,
): Promise<GuestSetup | undefined> {
  if (backup === undefined) return undefined;
  const { setup } = await context.everything.backupGuest(node, backup);
  if (kind === 'create') return withoutHookScript(setup);
  // The snippets that the guest reads on this node today exist there.
  const inUse = context.configured(vmid)?.snippets ?? [];
  return { ...setup, snippets: setup.snippets?.filter(({ volid }) => !inUse.some((used) => used.volid === volid)) };
}
