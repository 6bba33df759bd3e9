import { createHash } from 'node:crypto';
import { adviceOf } from '../../core/alerts/advice.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import {
  cardText,
  cardTextAsString,
  cardTextParts,
  commandText,
  isCommandPart,
  withRoot,
} from '../../core/text/card-text.ts';
import { rootLinesOfStep, withLinesFolded } from '../../core/text/folded.ts';
import { BREAK } from '../../core/text/parts.ts';
import { layOutTable } from '../../core/text/table.ts';
import { visibleBlock, visibleLine } from '../../core/text/untrusted.ts';
import { splitAtBreaks } from '../../messages/command-prefix.ts';
import type { PagerCall } from './calls-due.ts';
import type { PagerMessage } from './services/format.ts';

interface MessageSources {
  /** The name of the pager in the config. */
  readonly pager: string;
  readonly incident: Incident;
  readonly call: PagerCall;
  readonly card: Card;
  /** People type this before a command. */
  readonly root: string;
}

/** A step may leave its command to a button, and a pager has none. */
function withCommandOfStep(line: CardText): CardText {
  const [first, ...others] = cardTextParts(adviceOf(line)?.says ?? []).filter(isCommandPart);
  // Such words are tied to a command, and do not show it.
  if (!first?.isAside || others.length > 0) return line;
  return cardText`${line}${BREAK}In chat: ${commandText(first.command, first.options, 'bare')}`;
}

/** Turns the card of an alert into what a service without cards and buttons is sent. */
export function buildPagerMessage({ pager, incident, call, card, root }: MessageSources): PagerMessage {
  const { id, severity, cluster, openedAt } = incident;
  const { lines = [], details = [], table, footer = `Alert ${id} · cluster ${cluster}` } = withLinesFolded(card);
  const code = [...new Set([...(card.code ?? []), ...rootLinesOfStep(details)])];
  const splitLines = (text: string) => visibleBlock(text).split('\n');
  const blocks = table ? [...code, layOutTable(table).join('\n')] : code;
  const shown = lines
    .map(withCommandOfStep)
    .map((line) => splitLines(withRoot(splitAtBreaks(line).map(cardTextAsString).join('\n'), root)));
  const step = lines.findIndex(adviceOf);
  // A phone shows the title alone, so that of a quiet message must not read like the alarm.
  let title = call.state === 'acknowledged' ? `Acknowledged: ${card.title}` : card.title;
  const isExpected = call.state === 'ok' && incident.state === 'open' && incident.heldFor === 'silenced';
  if (isExpected) title = `Expected: ${title}`;
  const identity = JSON.stringify([pager, id, openedAt, call.state, call.round, call.count]);
  return {
    id,
    callId: createHash('sha256').update(identity).digest('hex').slice(0, 32),
    state: call.state,
    round: call.round,
    title: visibleLine(withRoot(title, root)),
    tone: call.state === 'acknowledged' || isExpected ? 'plain' : card.tone,
    lines: shown.flat(),
    stepIndices: shown[step]?.map((_, index) => shown.slice(0, step).flat().length + index),
    code: blocks.flatMap((block, index) => (index === 0 ? splitLines(block) : ['', ...splitLines(block)])),
    footer: visibleLine(footer),
    severity,
    cluster,
    at: openedAt,
  };
}
