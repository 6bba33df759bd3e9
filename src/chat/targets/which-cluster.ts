import type { ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import type { CardText } from '../../core/chat/card.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { Failed, failure } from '../../core/failure.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';

/** This file asks people which cluster they mean. It is given only clusters that the person may see. */

/** More buttons do not fit into one row. */
export const MAX_CLUSTER_BUTTONS = 5;

export function howToNameCluster(visible: readonly string[]): CardText {
  if (visible.length === 0) return cardText`ask an admin for a role; ${asCode('{root}whoami')} shows yours`;
  if (visible.length <= MAX_CLUSTER_BUTTONS) return `add cluster:${visible.join(' or cluster:')}`;
  return `add cluster: with one of ${visible.join(', ')}`;
}

/** Where the clusters are few, each has a button that runs the command there. */
export function failWhichCluster(
  { command, options }: ParsedCommand,
  clusters: readonly string[],
  reasons: readonly string[] = ['There are several clusters'],
): never {
  const name = shownCommandName(command);
  const offers = clusters.map((cluster) => ({
    label: `Cluster ${cluster}`,
    command: name,
    options: { ...options, [CLUSTER_OPTION]: cluster },
  }));
  let next = howToNameCluster(clusters);
  if (clusters.length > 1 && 'spansClusters' in command) next = cardText`${next}, or cluster:all`;
  const question = failure('bad-input', {
    what: `${name} ${WAS_NOT_RUN}: which cluster?`,
    why: reasons.join('\n'),
    next,
    parameters: { [CLUSTER_OPTION]: `Which one? ${clusters.join(', ')}` },
  });
  throw new Failed(question, { offers: offers.length <= MAX_CLUSTER_BUTTONS ? offers : [] });
}
