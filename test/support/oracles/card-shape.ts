import { adviceOf } from '../../../src/core/alerts/advice.ts';
import type { Card, CardText, CardTextPart } from '../../../src/core/chat/card.ts';
import { type Danger, rankOf } from '../../../src/core/plans/dangers.ts';
import { cardTextAsString, cardTextParts, isCommandPart } from '../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../src/core/text/folded.ts';
import { isQuote } from '../../../src/core/text/parts.ts';
import { withTableDetails } from '../../../src/core/text/table.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';
import { markCommands } from '../../../src/messages/stored-commands.ts';

/** A red or yellow card has one shape. These rules count what stands on it with Details closed, and never its words. */

export type ShapeRule = 'steps' | 'commands' | 'green' | 'buttons' | 'shell' | 'repeats' | 'folded-danger';

export interface CardSurroundings {
  /** The command behind a button that is an offer, without `ct` or `vm`. */
  readonly commandOf: (ref: string) => string | undefined;
  /** The command with which these words begin, without `ct` or `vm`. */
  readonly commandIn: (words: string) => string | undefined;
  readonly dangers?: readonly Danger[];
  /** Whoever asks for a list gets a row for each thing, however alike they are. */
  readonly isAnswer?: boolean;
}

export function brokenRules(written: Card, surroundings: CardSurroundings): ShapeRule[] {
  const { commandOf, commandIn, dangers = [], isAnswer } = surroundings;
  if (written.tone !== 'bad' && written.tone !== 'warning') return [];
  const { lines = [], details = [], code = [], actions = [], table } = withTableDetails(withLinesFolded(written));
  const ownParts = lines
    .filter((line) => !isEcho(line))
    .flatMap(cardTextParts)
    .filter((part) => !isQuote(part));
  const inSight = actions.filter(({ isInDetails }) => !isInDetails);
  const kindsOfButtons = inSight.flatMap(({ ref }) => commandOf(ref) ?? []);
  const greens = cardWithPrefix({ ...written, lines: [] }, '/').actions?.filter(({ style }) => style === 'primary');
  const hasSeveralForShell = (all: readonly string[]) => all.filter((words) => SHELL_LINE.test(words)).length > 1;
  // In the words of a stored record, the bot finds the shell lines itself and draws them as code.
  const drawn = written.isUntyped
    ? ownParts.flatMap((part) => cardTextParts(markCommands([part], '/', () => undefined)))
    : ownParts;
  const prose = drawn.filter((part) => typeof part === 'string' || !('isCode' in part)).map(wordsOf);
  const rows = (isAnswer ? [] : (table?.rows ?? [])).map((row) => row.slice(1).join(' '));
  const isAmong = (all: readonly CardText[], { says }: Danger) =>
    all.some((line) => cardTextAsString(line).includes(cardTextAsString(says)));

  const verdicts: Record<ShapeRule, boolean> = {
    steps: lines.reduce((count: number, line) => count + stepsIn(line), 0) > 1,
    commands: new Set(ownParts.flatMap((part) => commandsIn(part, commandIn))).size > 1,
    green: (greens?.length ?? 0) > 1,
    buttons: new Set(kindsOfButtons.filter((command) => !command.startsWith('alert '))).size > 2,
    shell:
      hasSeveralForShell(ownParts.map(wordsOf)) ||
      [...Map.groupBy(code, nodeOfBlock).values()].some(hasSeveralForShell) ||
      prose.some((words) => CHAIN.test(words)),
    repeats: hasRepeats([...lines, ...rows].map(withoutGuestsAndFigures)),
    'folded-danger': dangers.some((one) => rankOf(one) !== 'note' && isAmong(details, one) && !isAmong(lines, one)),
  };
  return (Object.keys(verdicts) as ShapeRule[]).filter((rule) => verdicts[rule]);
}

const wordsOf = (part: CardTextPart): string => cardTextAsString([part]);

/** The answer to a guess repeats the command that it answers. */
const isEcho = (line: CardText): boolean => cardTextAsString(line).startsWith('Understood as ');

/** Stored plans and notes have the label of a step only as words. */
function stepsIn(line: CardText): number {
  // An order to keep a node off is no step, also where it has taken the place of one.
  const advice = adviceOf(line);
  const own = cardTextParts(line).filter((part) => !isQuote(part) && !adviceOf([part]));
  const inWords = cardTextAsString(own).match(/(?:^|[.:] )(?:Next|Then)(?: for [^:]+)?: /g) ?? [];
  return inWords.length + (advice && advice.id !== 'keep-off' ? 1 : 0);
}

function commandsIn(part: CardTextPart, commandIn: CardSurroundings['commandIn']): string[] {
  const typed = isCommandPart(part) ? [part.command] : wordsOf(part).split('{root}').slice(1);
  return typed.flatMap((words) => commandIn(words) ?? []);
}

const PROGRAM = `(?:${'pct qm qmrestore pvecm pvenode pvesh pvesm pvesr pveum ha-manager zfs zpool ceph lvs lvremove proxmox-backup-manager systemctl journalctl smartctl grep'.replaceAll(' ', '|')})`;
/** A block counts once, however many lines it has. A program also names itself in its errors, as in "zfs error:". */
const SHELL_LINE = new RegExp(`(?:^|: |&& |\\|\\| |; )${PROGRAM} (?!error:)[a-z$/-]`, 'm');
/** A step that root takes on several nodes needs a block for each, since one paste would run on the wrong node. */
const nodeOfBlock = (block: string) => /^# .*as root on (.*):$/m.exec(block)?.[1];
const CHAIN = new RegExp(`(?:&&|\\|\\|) ${PROGRAM} `);

/** Short lines may be alike, as the rows of a list are. */
const LONG_LINE = 60;

function withoutGuestsAndFigures(line: CardText): string {
  const parts = cardTextParts(line).map((part) =>
    typeof part !== 'string' && ('at' in part || ('vmids' in part && !isCommandPart(part))) ? '0' : wordsOf(part),
  );
  return parts
    .join('')
    .replace(/\b\d{3,9} [\w.-]+/g, '0')
    .replace(/\d[\d.:]*(?: (?:s|min|h|days?|%|[KMGT]iB)\b)?/g, '0')
    .replace(/0(?:,? (?:and )?0)+/g, '0');
}

function hasRepeats(lines: readonly string[]): boolean {
  const long = lines.filter((line) => line.length >= LONG_LINE);
  return new Set(long).size < long.length;
}
