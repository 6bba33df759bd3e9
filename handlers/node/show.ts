import type { Card, Fact } from '../../src/core/card.ts';
import type { Guest, Node, NodeDetail, Storage } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { count, percent, size, span, usedOf } from '../../src/core/text/format.ts';
import type { Attempt } from '../parts/attempt.ts';
import { attempt, describe } from '../parts/attempt.ts';
import { knownNode } from '../parts/checks.ts';
import { graph, graphCard, graphOffers } from '../parts/graphs.ts';
import { node } from '../parts/options.ts';

export const nodeShow = defineCommand({
  name: 'node show',
  summary: 'One node: load, memory, versions, storages and its guests',
  examples: ['node show ovh1', 'node show ovh1 graph:day'],
  options: { node, graph },
  positional: ['node'],
  action: 'node.show',
  aliases: ['node {node}'],
  risk: 'read',
  async answer({ node: wanted, graph: period }, context) {
    const { reader } = context;
    const [nodes, guests] = await Promise.all([reader.nodes(), reader.guests()]);
    const found = knownNode(nodes, wanted, `Node ${wanted} was not shown`);
    const guestsOfNode = guests.filter((guest) => guest.node === found.name);
    if (!found.online) return unreachableCard(found.name, guestsOfNode, context);
    const shown = { command: 'node show', options: { node: found.name } };
    if (period)
      return graphCard(`Node ${found.name}`, shown, period, await reader.nodeHistory(found.name, period), context);
    const [detail, storages] = await Promise.all([
      attempt(() => reader.node(found.name)),
      attempt(() => reader.storages(found.name)),
    ]);
    let title = `Node ${found.name} is up`;
    if (found.uptime !== undefined) title += ` for ${span(found.uptime)}`;
    return {
      title,
      tone: 'good',
      facts: [
        { label: 'CPU', value: cpuText(found) },
        { label: 'Memory', value: usedOf(found.memoryUsed, found.memoryTotal) },
        ...detailFacts(detail),
        ...storageFacts(storages),
        { label: 'Guests', value: guestsText(guestsOfNode) },
      ],
      offers: graphOffers(shown),
    };
  },
});

function unreachableCard(name: string, guests: readonly Guest[], { root }: ReadContext): Card {
  const lines: string[] = [];
  if (guests.length > 0) lines.push(`Its guests may still run: do not start them elsewhere. ${joinGuestNames(guests)}`);
  lines.push(`Next: check power and network of ${name}`);
  return {
    title: `Node UNREACHABLE: ${name}`,
    tone: 'bad',
    lines,
    footer: `${root}quorum shows whether the cluster can lose more nodes`,
  };
}

function cpuText({ cpu, cores }: Node): string {
  if (!cores) return percent(cpu);
  return `${percent(cpu)} of ${count(cores, 'core')}`;
}

function detailFacts(detail: Attempt<NodeDetail>): readonly Fact[] {
  if ('failed' in detail) return [{ label: 'Details', value: describe(detail, () => '') }];
  const { kernel, load, pveVersion, rootTotal, rootUsed } = detail.value;
  const facts: Fact[] = [];
  if (load) facts.push({ label: 'Load', value: load.join(' ') });
  if (pveVersion) facts.push({ label: 'Proxmox VE', value: pveVersion });
  if (kernel) facts.push({ label: 'Kernel', value: kernel });
  facts.push({ label: 'Root disk', value: usedOf(rootUsed, rootTotal) });
  return facts;
}

function storageFacts(storages: Attempt<readonly Storage[]>): readonly Fact[] {
  if ('failed' in storages) return [{ label: 'Storages', value: describe(storages, () => '') }];
  return storages.value.map((storage) => ({ label: storage.id, value: `${storage.type}, ${spaceText(storage)}` }));
}

function spaceText({ active, free, total }: Storage): string {
  if (!active) return 'NOT ACTIVE';
  if (free === undefined) return 'free unknown';
  if (!total) return `${size(free)} free`;
  return `${size(free)} free of ${size(total)}`;
}

function guestsText(guests: readonly Guest[]): string {
  if (guests.length === 0) return 'none that you may see';
  const running = guests.filter((guest) => guest.status === 'running').length;
  return `${running} of ${guests.length} running: ${joinGuestNames(guests)}`;
}

const joinGuestNames = (guests: readonly Guest[]): string =>
  guests.map((guest) => `${guest.vmid} ${guest.name}`).join(', ');
