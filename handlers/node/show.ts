import type { Card, Fact } from '../../src/core/card.ts';
import type { Guest, NodeDetail, Storage } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { count, percent, size, span, usedOf } from '../../src/core/text/format.ts';
import { knownNode } from '../parts/checks.ts';
import { graph, graphCard, graphOffers } from '../parts/graphs.ts';
import { attempt, describe } from '../parts/guests.ts';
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
    const here = guests.filter((guest) => guest.node === found.name);
    if (!found.online) return downCard(found.name, here, context);
    const shown = { command: 'node show', options: { node: found.name } };
    if (period)
      return graphCard(`Node ${found.name}`, shown, period, await reader.nodeHistory(found.name, period), context);
    const [detail, storages] = await Promise.all([
      attempt(() => reader.node(found.name)),
      attempt(() => reader.storages(found.name)),
    ]);
    return {
      title: `Node ${found.name} is up${found.uptime === undefined ? '' : ` for ${span(found.uptime)}`}`,
      tone: 'good',
      facts: [
        { label: 'CPU', value: `${percent(found.cpu)}${found.cores ? ` of ${count(found.cores, 'core')}` : ''}` },
        { label: 'Memory', value: usedOf(found.memoryUsed, found.memoryTotal) },
        ...('value' in detail ? more(detail.value) : [{ label: 'Details', value: describe(detail, () => '') }]),
        ...('value' in storages
          ? storages.value.map(storageFact)
          : [{ label: 'Storages', value: describe(storages, () => '') }]),
        { label: 'Guests', value: guestsText(here) },
      ],
      offers: graphOffers(shown),
    };
  },
});

function downCard(name: string, guests: readonly Guest[], { root }: ReadContext): Card {
  return {
    title: `Node UNREACHABLE: ${name}`,
    tone: 'bad',
    lines: [
      ...(guests.length === 0 ? [] : [`Its guests may still run: do not start them elsewhere. ${guestNames(guests)}`]),
      `Next: check power and network of ${name}`,
    ],
    footer: `${root}quorum shows whether the cluster can lose more nodes`,
  };
}

function more(detail: NodeDetail): readonly Fact[] {
  return [
    ...(detail.load ? [{ label: 'Load', value: detail.load.join(' ') }] : []),
    ...(detail.pveVersion ? [{ label: 'Proxmox VE', value: detail.pveVersion }] : []),
    ...(detail.kernel ? [{ label: 'Kernel', value: detail.kernel }] : []),
    { label: 'Root disk', value: usedOf(detail.rootUsed, detail.rootTotal) },
  ];
}

function storageFact(storage: Storage): Fact {
  const room =
    storage.free === undefined
      ? 'free unknown'
      : `${size(storage.free)} free${storage.total ? ` of ${size(storage.total)}` : ''}`;
  return { label: storage.id, value: `${storage.type}, ${storage.active ? room : 'NOT ACTIVE'}` };
}

function guestsText(guests: readonly Guest[]): string {
  if (guests.length === 0) return 'none that you may see';
  const running = guests.filter((guest) => guest.status === 'running').length;
  return `${running} of ${guests.length} running: ${guestNames(guests)}`;
}

const guestNames = (guests: readonly Guest[]): string =>
  guests.map((guest) => `${guest.vmid} ${guest.name}`).join(', ');
