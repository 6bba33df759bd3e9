import type { Guest, Node } from '../../src/core/cluster.ts';
import { defineCommand } from '../../src/core/command.ts';
import { count, percent, span, usedOf } from '../../src/core/text/format.ts';

export const nodeList = defineCommand({
  name: 'node list',
  summary: 'The nodes, whether they are up and how busy they are',
  examples: ['node list'],
  options: {},
  action: 'node.list',
  aliases: ['node', 'nodes', 'uptime', 'pvecm nodes …'],
  risk: 'read',
  async answer(_options, { reader, root }) {
    const [nodes, guests] = await Promise.all([reader.nodes(), reader.guests()]);
    if (nodes.length === 0) return { title: `No node that you may see: cluster ${reader.name}`, tone: 'plain' };
    const on = Map.groupBy(guests, ({ node }) => node);
    const down = nodes.filter((node) => !node.online);
    return {
      title:
        down.length === 0
          ? `${count(nodes.length, 'node')}, all up: cluster ${reader.name}`
          : `${down.length} of ${count(nodes.length, 'node')} UNREACHABLE: ${down.map((node) => node.name).join(', ')}`,
      tone: down.length === 0 ? 'good' : 'warning',
      table: {
        columns: ['Node', 'State', 'CPU', 'Memory', 'Up', 'Guests'],
        rows: nodes.map((node) => row(node, on.get(node.name) ?? [])),
      },
      footer: `${root}node show ${nodes[0]!.name} for more`,
    };
  },
});

function row(node: Node, here: readonly Guest[]): readonly string[] {
  if (!node.online) return [node.name, 'UNREACHABLE', '', '', '', `${here.length} unknown`];
  const running = here.filter((guest) => guest.status === 'running').length;
  return [
    node.name,
    'up',
    percent(node.cpu),
    usedOf(node.memoryUsed, node.memoryTotal),
    node.uptime === undefined ? '' : span(node.uptime),
    `${running}/${here.length} running`,
  ];
}
