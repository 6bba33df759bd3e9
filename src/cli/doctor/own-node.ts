import { botMachine } from '../../config/bot-home.ts';
import type { ClusterReader } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import { findNodeOfBot, ownNodeWarning } from '../../core/site/hosts-bot.ts';
import { warningFinding } from './run-and-print.ts';

/** Without a heartbeat, nobody hears of the failure that takes the bot with it. */
export async function ownNodeFindings(about: string, reader: ClusterReader) {
  // Other lines report a node that does not answer.
  const node = await unlessFailed(() => findNodeOfBot(reader, botMachine()));
  return node ? [warningFinding(about, ownNodeWarning(node), 'add a heartbeat: bascule init')] : [];
}
