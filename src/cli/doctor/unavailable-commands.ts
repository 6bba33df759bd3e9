import { commands } from '../../../handlers/index.ts';
import type { Config } from '../../config/schema.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { makeLog } from '../../core/log.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import { groupByObstacle } from '../../core/site/init-steps.ts';
import { cardTextAsString, withRoot } from '../../core/text/card-text.ts';
import { ClusterSetups } from '../../messages/cluster-setups.ts';

/** Lines marked `OFF` name unavailable commands and how to turn them on. They never claim that all others work. */
export async function offCommandFindings(config: Config, connection: ClusterConnection, reader?: NodeReader) {
  const { name: cluster } = connection;
  const [clusters, ssh] = [new Map([[cluster, connection]]), new Map(reader && [[cluster, { reader }]])];
  const parts = { config, clusters, ssh, commands: new Map(), clock: systemClock, log: makeLog('silent') };
  const setups = new ClusterSetups({ ...parts, longestWaitMs: toMs(MINUTE) });
  const obstacles = await Promise.all(commands.map((each) => setups.obstacle(cluster, each, { asksNodes: true })));
  const answers = commands.map((command, index) => ({ name: shownCommandName(command), obstacle: obstacles[index] }));
  return groupByObstacle(answers).map(({ names, why, next, isOfCluster }) => ({
    about: `${cluster}: ${names.join(', ')}`,
    state: 'off' as const,
    says: why,
    remedy: withRoot(cardTextAsString(next), ''),
    commands: isOfCluster ? [] : names,
  }));
}
