import { MIB } from '../../src/core/basics/byte-units.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest, Node } from '../../src/core/cluster/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import { haSid } from '../../src/core/ha/ha.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf, formatBytes } from '../../src/core/text/format.ts';
import { readHaService } from '../guest/ha-and-tags.ts';
import { nextVmLayout, type VmLayout } from '../guest/resize/vm-layout.ts';
import { refusalTitleFor } from './changes/guests.ts';
import { type ResizedGuest, resizedGuests, setsCoresOrMemory } from './changes/resizes.ts';

/** HA may put a VM on a node with too few cores or too little memory, where it stays down. A container starts anywhere. */
export const sizesForHaCheck = defineCheck({
  name: 'sizes-for-ha',
  kinds: ['configure'],
  concerns: setsCoresOrMemory,
  async inspect(changes, context) {
    const vms = resizedGuests(changes, context).filter(({ guest }) => guest.type === 'qemu');
    return { risks: (await Promise.all(vms.map((vm) => checkHaNodes(vm, context)))).flat() };
  },
});

async function checkHaNodes({ guest, values }: ResizedGuest, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { everything } = context;
  const { vmid } = guest;
  if (!(await readHaService(context, guest))) return [];
  const [settings, { preferred, lastResort }] = await Promise.all([
    everything.settings(guest),
    readHaNodes(guest, context),
  ]);
  const [before, after] = [nextVmLayout(settings), nextVmLayout(settings, values)];
  // Where it did not fit before, nothing gets worse.
  const newShortages = (nodes: readonly Node[]) =>
    nodes.filter((node) => !whyTooSmall(node, before)).flatMap((node) => whyTooSmall(node, after) ?? []);
  const [shortage] = newShortages(preferred);
  const largeEnough = [guest.node, ...preferred.filter((node) => !whyTooSmall(node, after)).map(({ name }) => name)];
  if (shortage)
    fail('conflict', {
      what: refusalTitleFor(guest, context),
      why: `HA may put the guest on a node where it would not start any more: ${shortage}`,
      next: cardText`choose less, or first give HA only larger nodes: ${commandText('ha set', { vmid, nodes: largeEnough.join(',') })}`,
    });
  const risks: PlanDanger[] = [];
  const lastResortShortages = newShortages(lastResort);
  if (lastResortShortages.length > 0) {
    const says = `If all nodes of its HA rule fail, HA may put the guest where it does not start: ${lastResortShortages.join('; ')}.`;
    risks.push({ code: 'too-large-for-ha', says, vmid });
  }
  const unknown = preferred.filter(({ cores, memoryTotal }) => !cores || !memoryTotal).map(({ name }) => name);
  const grows = after.cores * after.sockets > before.cores * before.sockets || after.memory > before.memory;
  if (grows && unknown.length > 0) {
    const says = `HA may put the guest on ${unknown.join(' or ')}, whose cores and memory cannot be read now: it may not start there.`;
    risks.push({ code: 'ha-node-size-unknown', says, vmid });
  }
  return risks;
}

/** Returns the other nodes that HA chooses from, and those that it takes only when all of these are down. */
async function readHaNodes(guest: Guest, { everything }: CheckContext) {
  const [nodes, homes, jobs] = await Promise.all([
    everything.nodes(),
    everything.haPlacements(),
    everything.replicationJobs(),
  ]);
  const home = homes.find(({ sid }) => sid === haSid(guest));
  // A replicated VM starts only where its disks are, however large it is.
  const replicas = jobs.filter((job) => job.guest === guest.vmid).map(({ target }) => target);
  const others = nodes.filter(({ name }) => name !== guest.node && (replicas.length === 0 || replicas.includes(name)));
  if (!home || home.unknown || home.nodes.length === 0) return { preferred: others, lastResort: [] };
  const isInRule = ({ name }: Node) => home.nodes.some((node) => node.name === name);
  const preferred = others.filter(isInRule);
  if (home.strict) return { preferred, lastResort: [] };
  return { preferred, lastResort: others.filter((node) => !isInRule(node)) };
}

function whyTooSmall({ name, cores, memoryTotal }: Node, layout: VmLayout): string | undefined {
  if (cores && cores < layout.cores * layout.sockets) return `${name} has ${countOf(cores, 'core')}`;
  if (memoryTotal && memoryTotal < layout.memory * MIB) return `${name} has ${formatBytes(memoryTotal)} memory`;
  return undefined;
}
