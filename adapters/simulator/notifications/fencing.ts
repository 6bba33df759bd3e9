import { nodeLogTime } from '../cluster/time-zone.ts';
import type { World } from '../cluster/world.ts';
import type { PveNotification } from './index.ts';

/**
 * HA sends this when it begins to fence a node, and again when it has the node's lock. Both have the severity
 * `error`, although the second reports a success (PVE 9.2).
 */
export function fencingNotification(world: World, node: string, done: boolean): PveNotification {
  const { master, nodeStatus, services } = world.state.ha.manager;
  const affected: string[] = [];
  const others: string[] = [];
  for (const [sid, service] of Object.entries(services)) {
    const line = `- ${sid} [${service.node}]: ${service.state}`;
    if (service.node === node) affected.push(line);
    else others.push(line);
  }
  const { title, summary, status } = fencingTexts(node, done);
  const nodeLines = Object.entries(nodeStatus).map(([name, state]) => {
    const mark = name === master ? '[master]' : '';
    return `- ${name}: ${state} ${mark}`;
  });
  const message = [
    `The node '${node}' in cluster '${world.cluster ?? ''}' failed`,
    'and needs manual intervention.',
    '',
    summary,
    `Status:    ${status}`,
    `Timestamp: ${nodeLogTime(world)}`,
    '',
    'Cluster Node Status:',
    '--------------------',
    ...nodeLines,
    '',
    'HA Resources:',
    '-------------',
    'The following HA resources were running on the failed node and will be',
    'recovered to a healthy node if possible:',
    '',
    ...affected,
    'The other HA resources in this cluster are:',
    '',
    ...others,
    '',
  ].join('\n');

  return { type: 'fencing', severity: 'error', title, message, fields: { hostname: node } };
}

function fencingTexts(node: string, done: boolean): { title: string; summary: string; status: string } {
  if (done) {
    return {
      title: `Successfully fenced node '${node}' `,
      summary: `The PVE HA manager successfully fenced '${node}'.`,
      status: `fencing: acknowledged - got agent lock for node '${node}'`,
    };
  }
  return {
    title: `Trying to fence node '${node}' `,
    summary: `The PVE HA manager will now fence '${node}'.`,
    status: `Try to fence node '${node}'`,
  };
}
