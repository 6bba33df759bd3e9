import { adviceOf, nextStep } from '../core/alerts/advice.ts';
import type { Card, CardCommand, CardText, CommandOffer } from '../core/chat/card.ts';
import type { ByHand } from '../core/commands/by-hand.ts';
import { type CardWithOffers, type Command, shownCommandName } from '../core/commands/command.ts';
import type { SetupObstacle } from '../core/site/init-steps.ts';
import { cardText, cardTextParts, commandText, isCommandPart } from '../core/text/card-text.ts';
import { codeBlock, inDetails, rootLinesOfStep, withLinesFolded } from '../core/text/folded.ts';
import { capitalize } from '../core/text/format.ts';
import { joinText } from '../core/text/parts.ts';
import { initAdvice } from './setup-obstacles.ts';

/**
 * Cards are written for a bot that can do everything. This file rewrites them for what the bot can do at their cluster,
 * so the author of a button or a step need not think of it.
 */

export interface CommandUse {
  readonly command: Command;
  readonly options: Readonly<Record<string, string>>;
}

/** A use of a command that would only be refused. */
export interface BlockedUse {
  readonly obstacle: SetupObstacle;
  readonly byHand: ByHand | undefined;
}

type Commands = ReadonlyMap<string, Command>;

/** The commands that a card offers as buttons, or names in its lines and hints. */
export function commandsOnCard({ offers = [], lines = [], hints = [] }: CardWithOffers, commands: Commands): Command[] {
  const named = [...lines, ...hints].flatMap(cardTextParts).filter(isCommandPart);
  const parts = offers.flatMap((offer) => offer.parts ?? []);
  return [...offers, ...parts, ...named].flatMap(({ command }) => commands.get(command) ?? []);
}

/** Takes away the buttons and steps that would be refused, and says how to do each by hand, and once how to allow them. */
export function fitCardToSetup<C extends CardWithOffers>(
  card: C,
  commands: Commands,
  findBlock: (use: CommandUse) => BlockedUse | undefined,
): C {
  const blockOf = ({ command: name, options }: CommandOffer | CardCommand) => {
    const command = commands.get(name);
    const block = command && findBlock({ command, options });
    return block && { ...block, command, options };
  };
  const blocked = (card.offers ?? []).flatMap(partsOf).flatMap((part) => blockOf(part) ?? []);
  const offers = card.offers?.flatMap((offer) => {
    const possible = partsOf(offer).filter((part) => !blockOf(part));
    return possible.length > 0 && !blockOf(offer) ? [offer] : possible;
  });

  /** The result is undefined if the line makes no sense any more. */
  const fitCommand = (part: CardCommand): CardCommand | string | undefined => {
    const own = blockOf(part);
    if (!own) return part;
    // Where its button stands for single steps, the first of them is next.
    const [step] = card.offers?.find(({ command }) => command === part.command)?.parts ?? [];
    if (step && 'plansWhatIsLeft' in own.command)
      return cardTextParts(commandText(step.command, step.options)).filter(isCommandPart).map(fitCommand)[0];
    // A button of the same command knows more than a step that names no guest or job.
    const isVague = Object.keys(part.options).length === 0;
    const block = blocked.find(({ command }) => isVague && command === own.command) ?? own;
    blocked.push(block);
    if (part.isAside) return '';
    return block.byHand && describeByHand(block.byHand);
  };
  const fitted = (card.lines ?? []).flatMap((line): CardText[] => {
    if (typeof line === 'string') return [line];
    const parts = line.map((part) => (isCommandPart(part) ? fitCommand(part) : part));
    if (!parts.every((part) => part !== undefined)) return stepWithoutCommand(line);
    return parts.some((part) => part !== '') ? [parts] : [];
  });
  const lines = fitted.map((line) => (typeof line === 'string' ? line : joinText(line, '')));
  // Nothing takes the place of a hint.
  const hints = card.hints?.filter((hint) => !cardTextParts(hint).filter(isCommandPart).some(blockOf));
  if (blocked.length === 0) return { ...card, hints };

  const ofStep = commandsOfGreenButton(card).filter((name) => blocked.some(({ command }) => command.name === name));
  const inFront = ofStep.length > 0 ? ofStep : commandsInSight(card);
  const { shown = [], folded = [] } = Object.groupBy(blocked, ({ command }) =>
    inFront.includes(command.name) ? 'shown' : 'folded',
  );
  const ways = shown.flatMap(({ byHand }) => byHand ?? []);
  const otherWays = folded.flatMap(({ byHand }) => byHand ?? []);
  const shownParts = new Set(fitted.flat());
  const inProxmox = ways.filter((way) => 'inProxmox' in way).map(describeByHand);
  lines.push(...new Set(inProxmox.filter((step) => !shownParts.has(step)).map((step) => `By hand: ${step}`)));
  const allowable = blocked.filter(({ obstacle }) => !obstacle.isOfCluster);
  if (allowable.length > 0) lines.push(howToAllow(allowable));
  // Where root's lines are the only way to take the next step, they stand on the card, and other ways by hand in Details.
  const rootLines = allowable.length > 0 ? rootLinesOfStep(card.lines ?? []) : [];
  const blocks = ways.flatMap(blockToType);
  const foldedBlocks = [...(rootLines.length > 0 ? blocks : []), ...otherWays.flatMap(blockToType)];
  lines.push(...[...new Set(foldedBlocks)].map((block) => codeBlock(block)));
  const foldedSteps = new Set(otherWays.filter((way) => 'inProxmox' in way).map(describeByHand));
  lines.push(...[...foldedSteps].map((step) => inDetails(`By hand: ${step}`)));
  const ownCode = card.code?.filter((own) => !blocks.some((block) => block.endsWith(`\n${own}`))) ?? [];
  // Two different deeds must never be pasted at once, unless they are the parts of one step.
  const deeds = Map.groupBy(shown, ({ command }) => ofStep.length > 0 || command.name.replace(/^(?:ct|vm) /, ''));
  const joined = [...deeds.values()].flatMap((same) => blocksByNode(same.flatMap(({ byHand }) => byHand ?? [])));
  const onCard = isAboutTrouble(card) ? joined : blocks;
  const code = [...new Set([...ownCode, ...(rootLines.length > 0 ? rootLines : onCard)])];
  return { ...card, lines, offers, hints, code: code.length > 0 ? code : undefined };
}

/** The step of a button stays the next step where there is no way by hand. Its words stand before its command. */
function stepWithoutCommand(line: CardText): CardText[] {
  const parts = cardTextParts(line);
  const [before, words] = [parts.slice(0, -2), parts.at(-2)];
  if (!adviceOf(line)?.command || before.some(isCommandPart)) return [];
  return typeof words === 'string' && words.endsWith(': ') ? [[...before, `${words.slice(0, -2)}.`]] : [];
}

const isAboutTrouble = ({ tone }: Card): boolean => tone === 'bad' || tone === 'warning';

/** On a card about trouble, the ways by hand of later steps stand in Details. */
function commandsOfGreenButton(card: CardWithOffers): readonly string[] {
  const next = card.offers?.find(({ style, isInDetails }) => style === 'primary' && !isInDetails);
  return next && isAboutTrouble(card) ? [next, ...partsOf(next)].map(({ command }) => command) : [];
}

function commandsInSight(card: CardWithOffers): readonly string[] {
  const { lines = [], offers = [] } = withLinesFolded(card);
  const hasGreenButton = commandsOfGreenButton(card).length > 0;
  const named = (hasGreenButton ? lines.filter(adviceOf) : lines).flatMap(cardTextParts).filter(isCommandPart);
  const isShown = ({ command, isInDetails }: CommandOffer) =>
    named.some((part) => part.command === command) || !(isInDetails || hasGreenButton);
  const buttons = offers.filter(isShown).flatMap((offer) => [offer, ...partsOf(offer)]);
  return [...buttons, ...named].map(({ command }) => command);
}

/** All that root types for one step is one block, unless it is typed on several nodes. */
const blocksByNode = (ways: readonly ByHand[]): string[] =>
  [...Map.groupBy(ways, (way) => ('on' in way ? way.on : '')).values()]
    .map((same) => [...new Set(same.flatMap(blockToType))].join('\n'))
    .filter((block) => block !== '');

const partsOf = (offer: CommandOffer): readonly CommandOffer[] => (offer.parts?.length ? offer.parts : [offer]);

function describeByHand(way: ByHand): string {
  if ('inProxmox' in way) return `${way.does} in Proxmox, ${way.inProxmox}`;
  return `${way.does} by hand`;
}

/** Each deed begins with what it does, and where. The shell ignores the comments. */
function blockToType(way: ByHand): string[] {
  if ('inProxmox' in way) return [];
  const comments = [`${capitalize(way.does)}, as root on ${way.on}:`];
  if (way.caution) comments.push(way.caution);
  return [[...comments.map((comment) => `# ${comment}`), ...way.lines].join('\n')];
}

function howToAllow(blocked: readonly (BlockedUse & CommandUse)[]): CardText {
  const names = [...new Set(blocked.map(({ command }) => shownCommandName(command)))];
  const steps = blocked.flatMap(({ obstacle }) => obstacle.steps);
  return cardText`To allow ${names.join(', ')} in chat, ${initAdvice(steps)}`;
}

/** The answer to a command that was typed although this set-up cannot do it. */
export function setupRefusalCard(command: Command, { obstacle, byHand }: BlockedUse): Card {
  const steps = byHand
    ? [
        nextStep({ id: 'by-hand', says: describeByHand(byHand), needs: [] }),
        cardText`To allow it in chat, ${obstacle.next}`,
      ]
    : [nextStep({ id: 'allow', says: cardText`to allow it, ${obstacle.next}`, needs: [] })];
  const code = byHand ? blockToType(byHand) : [];
  return {
    title: `${shownCommandName(command)} NOT POSSIBLE here, nothing changed`,
    tone: 'warning',
    lines: [...obstacle.reasons, ...steps],
    code: code.length > 0 ? code : undefined,
    private: true,
  };
}
