import type { CardText } from '../chat/card.ts';
import type { RiskLevel } from '../commands/risk-level.ts';

/** A step of `bascule init` beyond the first, after which the bot only watches. */
export type SetupStep = 'changes' | 'ssh';

/** Some fields of a command. Its own type cannot be named here, since that file needs this one. */
interface CommandNeeds {
  readonly action: string;
  readonly risk: RiskLevel;
  readonly needsSsh?: true | object;
}

/** Silences are kept in the bot's own store, so a bot that only watches can set and end them. */
export const isSilencing = (action: string): boolean => action === 'alert.silence' || action === 'alert.unsilence';

/**
 * The steps that a command needs before it can work at all, in the order in which they are taken. The list is empty for
 * a command that works in every set-up. With the node account some show or do more, like `node drain` with HA guests.
 */
export function initStepsFor({ action, risk, needsSsh }: CommandNeeds): readonly SetupStep[] {
  const steps: SetupStep[] = [];
  if (risk !== 'read' && risk !== 'control' && !isSilencing(action)) steps.push('changes');
  if (needsSsh) steps.push('ssh');
  return steps;
}

/** What an admin types for a step: `bascule init --changes`. */
export const initCommandLine = (step: SetupStep): string => `bascule init --${step}`;

/** Why a command cannot work at a cluster, whoever asks. */
export interface SetupObstacle {
  /** These steps of `bascule init` remove it. There are none where it takes something else. */
  readonly steps: readonly SetupStep[];
  readonly reasons: readonly string[];
  /** It continues "To allow it, ". */
  readonly next: CardText;
  /** The cluster itself lacks something, such as Ceph or a second node. */
  readonly isOfCluster?: boolean;
}

/** Gives the commands that are off for the same reason together, for `doctor` and `help`. */
export function groupByObstacle(commands: readonly { readonly name: string; readonly obstacle?: SetupObstacle }[]) {
  const off = commands.flatMap(({ name, obstacle }) => (obstacle ? { name, obstacle } : []));
  const groups = Map.groupBy(off, ({ obstacle }) => obstacle.reasons.join(' '));
  // A group is never empty.
  return [...groups].map(([why, same]) => ({ ...same[0]!.obstacle, why, names: same.map(({ name }) => name) }));
}
