import { NODE_PROGRAM_PATH } from '../../../adapters/ssh/node-paths.ts';
import { describeKeyRights, withoutProgram } from '../../../adapters/ssh/setup-summary.ts';
import { nodeRemovalScript, nodeUpdateScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { readConfig } from '../../config/read.ts';
import { howToCall } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { assertNodeIsNamed, chooseNodes, printHowToRead, runOnNodes } from './node-logins.ts';
import { describeNodesLeft, nodesToUpdate, updateNodes } from './node-update.ts';

/** `bascule node update` and `bascule node remove` run the scripts of adapters/ssh/setup-upkeep.ts as the admin. */

export async function updateNodePrograms(names: readonly string[], options: OptionValues): Promise<number> {
  if (options.installer) return printScript(withoutProgram(nodeUpdateScript()));
  if (options.script) return printScript(nodeUpdateScript());
  const clusters = nodesToUpdate(names, readConfig(options.config, process.env, 'none'), options);
  if (clusters.length === 0) {
    print('There is nothing to update: the bot has no node account, so it uses no program on the nodes.');
    return 0;
  }
  print(`The script replaces ${NODE_PROGRAM_PATH}, and leaves the node's config as it is.\n${describeKeyRights()}`);
  printHowToRead(nodeUpdateScript());
  const left = await updateNodes(clusters);
  if (left.length > 0) {
    print(`\n${describeNodesLeft(left, options)}`);
    return 1;
  }
  print(`\nThe bot uses the new program without a restart. To check the nodes: ${howToCall('doctor')}`);
  return 0;
}

export async function removeFromNodes(names: readonly string[], options: OptionValues): Promise<number> {
  if (options.script) return printScript(nodeRemovalScript());
  const nodes = chooseNodes(names, options);
  assertNodeIsNamed(nodes);
  const { cluster, logins, chosen } = nodes;
  const failed = await runOnNodes(cluster, chosen, nodeRemovalScript());
  const removed = [...chosen.keys()].filter((node) => !failed.includes(node));
  if (removed.length > 0) print(describeWhatIsLeft(cluster, removed, removed.length === logins.size));
  return failed.length > 0 ? 1 : 0;
}

export function printScript(script: string): number {
  process.stdout.write(script);
  return 0;
}

function describeWhatIsLeft(cluster: string, removed: readonly string[], isLastNode: boolean): string {
  const setting = isLastNode ? `clusters.${cluster}.shell` : `${removed.join(', ')} under clusters.${cluster}.shell`;
  return `
The bot can no longer log in to ${removed.join(', ')}.
Next: delete ${setting} in the config, and restart the bot (bascule restart). Until then it reports that it cannot log in.
People keep their SSH access to containers until it ends, but no longer via a jump host that was removed.
The bot's tokens for the API stay. To remove everything: ${howToCall('uninstall')}`;
}
