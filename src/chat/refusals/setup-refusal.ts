import { missingOptions, type ParsedCommand } from '../../commands/parse.ts';
import { adviceLines, adviceOf } from '../../core/alerts/advice.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { adviceForOneOfTwo, mayUseHa } from '../../core/cluster/regain-quorum.ts';
import type { ByHandGuest } from '../../core/commands/by-hand.ts';
import { commandAsUsed } from '../../core/commands/command.ts';
import { Failed, unlessFailed } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { initStepsFor, type SetupObstacle } from '../../core/site/init-steps.ts';
import { cardText } from '../../core/text/card-text.ts';
import { setupRefusalCard } from '../../messages/fit-card.ts';
import type { ChatParts } from '../dependencies.ts';
import { describeRestoreByHand } from './restore-by-hand.ts';

/** A command that the bot was not set up for is refused before any form, policy or plan. */

interface Asked {
  readonly parsed: ParsedCommand;
  readonly cluster: string;
  readonly person: Person;
  readonly place: ChatPlace;
}

type Parts = Pick<ChatParts, 'clusters' | 'planning' | 'setups'>;

/** Somebody who may not see the cluster learns nothing of its set-up: the policies refuse them. */
export async function obstacleToCommand(asked: Asked, { planning, setups }: Parts): Promise<SetupObstacle | undefined> {
  const { cluster, parsed, person, place } = asked;
  const command = commandAsUsed(parsed.command, parsed.options);
  if (initStepsFor(command).length === 0) return undefined;
  const obstacle = await setups.currentObstacle(cluster, command);
  if (!obstacle || !planning.visibleClusters(person, place).includes(cluster)) return undefined;
  const planExplains = typeof command.needsSsh === 'object' && command.needsSsh.planExplains;
  if (planExplains && !obstacle.steps.includes('changes') && missingOptions(parsed).length === 0) return undefined;
  return obstacle;
}

export async function refusalForSetup(asked: Asked, obstacle: SetupObstacle, parts: Parts): Promise<Card> {
  const { cluster, parsed } = asked;
  const guest = await findNamedGuest(asked, parts);
  const restore = await findRestoreByHand(asked, obstacle, parts);
  const byHand = restore?.isForAll ? undefined : await parts.setups.byHand(cluster, parsed, guest);
  const nodes = [guest?.node, parsed.options['node'], parsed.options['target']].flatMap((node) => node ?? []);
  const card = setupRefusalCard(parsed.command, { obstacle, byHand });
  // The node of the guest is known only if Proxmox answers.
  const first = restore || (byHand && guest?.node) ? await quorumLines(cluster, parts) : [];
  const isForOne = !byHand && parsed.command.name.endsWith(' recover') && parsed.options['vmid']?.includes(',');
  const whose = restore
    ? 'For the other guests, get the lines to type by naming'
    : 'To get the lines to type by hand, name';
  const last = isForOne && !restore?.isForAll ? [`${whose} one guest at a time.`] : [];
  if (!restore) return { ...card, lines: afterQuorum(first, [...(card.lines ?? []), ...last]), nodes };
  const toAllow = cardText`To allow it in chat, ${obstacle.next}`;
  return {
    ...card,
    lines: afterQuorum(first, [...obstacle.reasons, ...restore.lines, ...last, toAllow]),
    code: [restore.code],
    nodes,
  };
}

/** A bot that may change nothing cannot restore either. */
async function findRestoreByHand({ cluster, parsed, person, place }: Asked, { steps }: SetupObstacle, parts: Parts) {
  const vmids = parsed.options['vmid'];
  const reader = parts.clusters.get(cluster)?.reader();
  if (!parsed.command.name.endsWith(' recover') || !vmids || !reader || steps.includes('changes')) return undefined;
  return describeRestoreByHand(vmids, parts.planning.viewFor(person, place, reader));
}

async function quorumLines(cluster: string, { clusters }: Parts): Promise<CardText[]> {
  const reader = clusters.get(cluster)?.reader();
  const membership = await unlessFailed(async () => reader?.membership());
  if (!reader || !membership || membership.quorate) return [];
  const advice = adviceLines(adviceForOneOfTwo(membership, await mayUseHa(reader)));
  return ['The cluster has no quorum, so nothing can be changed by hand either.', ...advice];
}

/** Where the card says how to regain quorum, that is its one step. */
function afterQuorum(ofQuorum: readonly CardText[], lines: readonly CardText[]): CardText[] {
  const asLater = (line: CardText) => {
    const step = ofQuorum.some(adviceOf) && adviceOf(line);
    return step ? cardText`Once there is quorum, ${step.says}` : line;
  };
  return [...ofQuorum, ...lines.map(asLater)];
}

const TYPE_OF_NOUN = { ct: 'lxc', vm: 'qemu' } as const;

/** Throws Failed if there is no such guest, since a line for it would help nobody. */
async function findNamedGuest(asked: Asked, { clusters, planning }: Parts): Promise<ByHandGuest | undefined> {
  const { command, options } = asked.parsed;
  const [noun] = command.name.split(' ');
  const ofJob = noun === 'replication' ? options['job']?.replace(/^(\d+)-\d+$/, '$1') : undefined;
  const wanted = options['vmid'] ?? ofJob;
  const reader = clusters.get(asked.cluster)?.reader();
  if (!command.byHand || !wanted || !reader || !namesExistingGuest(command.name, wanted)) return undefined;
  const type = noun === 'ct' || noun === 'vm' ? TYPE_OF_NOUN[noun] : undefined;
  try {
    return await planning.viewFor(asked.person, asked.place, reader).findGuest(wanted, type);
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.sent === undefined) throw error;
    // Proxmox does not answer, which is when the line is needed most.
    return /^\d+$/.test(wanted) ? { vmid: Number(wanted), type } : undefined;
  }
}

/** Some commands take a new number, that of a destroyed guest, or several. */
const namesExistingGuest = (command: string, wanted: string): boolean =>
  !['ct create', 'ct restore', 'vm restore', 'backup delete'].includes(command) && !wanted.includes(',');
