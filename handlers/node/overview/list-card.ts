import type { Card } from '../../../src/core/chat/card.ts';
import type { Guest, Node } from '../../../src/core/cluster/cluster.ts';
import { describeUnknownGuests } from '../../../src/core/cluster/membership.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, formatAge, formatPercent, formatUsedOfTotal } from '../../../src/core/text/format.ts';

export function nodeListCard(nodes: readonly Node[], guests: readonly Guest[], { reader, root }: ReadContext): Card {
  const [firstNode] = nodes;
  if (!firstNode) return { title: `No node that you may see: cluster ${reader.name}`, tone: 'plain' };
  const guestsByNode = Map.groupBy(guests, ({ node }) => node);
  const unreachable = nodes.filter(({ online }) => !online).map(({ name }) => name);
  const total = countOf(nodes.length, 'node');
  const table = {
    columns: ['Node', 'State', 'CPU', 'Memory', 'Up', 'Guests'],
    detailColumns: ['Up', 'Guests'],
    rows: nodes.map((node) => nodeRow(node, guestsByNode.get(node.name) ?? [])),
    problems: nodes.flatMap(({ online, isUnreported }, index) => (!online || isUnreported ? [index] : [])),
  };
  const hints = [cardText`${asCode(`${root}node show ${firstNode.name}`)} for more`];
  const unreported = nodes.filter(({ isUnreported }) => isUnreported).map(({ name }) => name);
  if (unreachable.length === 0 && unreported.length > 0)
    return { title: `${total} up, NOT REPORTING: ${unreported.join(', ')}`, tone: 'warning', table, hints };
  const lines = describeUnknownGuests(nodes);
  const allUp = { title: `${total}, all up: cluster ${reader.name}`, table, hints };
  if (unreachable.length === 0)
    return lines.length > 0 ? { ...allUp, tone: 'warning', lines } : { ...allUp, tone: 'good' };
  return {
    title: `${unreachable.length} of ${total} UNREACHABLE: ${unreachable.join(', ')}`,
    tone: 'warning',
    nodes: unreachable,
    table,
    hints,
  };
}

export function nodeState({ online, isUnreported }: Node): 'up' | 'UNREACHABLE' | 'NOT REPORTING' {
  if (!online) return 'UNREACHABLE';
  return isUnreported ? 'NOT REPORTING' : 'up';
}

function nodeRow(node: Node, guests: readonly Guest[]): readonly string[] {
  if (nodeState(node) !== 'up') return [node.name, nodeState(node), '', '', '', `${guests.length} unknown`];
  const running = guests.filter((guest) => guest.status === 'running').length;
  return [
    node.name,
    'up',
    formatPercent(node.cpu),
    formatUsedOfTotal(node.memoryUsed, node.memoryTotal),
    node.uptime === undefined ? '' : formatAge(node.uptime),
    `${running}/${guests.length} running`,
  ];
}
