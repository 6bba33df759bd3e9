import type { Advice, CardText } from '../chat/card.ts';
import type { SystemReport, SystemTrouble } from '../systems/systems.ts';
import { cardText, cardTextAsString, untyped } from '../text/card-text.ts';
import { guestsPart, quoted } from '../text/parts.ts';
import { nextStep, type Wording } from './advice.ts';
import type { Incident } from './incident.ts';
import type { News } from './news.ts';

/**
 * Releases up to 0.3.0 stored only the text of an alert. Nothing else reads their sentences, which no longer change.
 * In doubt, a line may name any guest, and advice needs every node that it may mean.
 */

/** The id of advice whose action is unknown. */
export const STORED_ADVICE = 'stored';

const COUNTS_GUESTS = /\b\d+ (?:(?:other )?(?:guests?|containers?|VMs?)|more|of \d+|OK)\b/;

const readLine = (line: string): CardText => [COUNTS_GUESTS.test(line) ? guestsPart('unknown', line) : quoted(line)];

const AGE = /(,? for \d+ (?:d|h|min|s)\b(?: \d+ (?:h|min|s)\b)?)/;

function readTitle(line: string): CardText {
  const [before = '', age, ...after] = line.split(AGE);
  if (!age) return readLine(line);
  return cardText`${readLine(before)}${{ says: age, isAge: true }}${readLine(after.join(''))}`;
}

/** `nodes` are those that the alert is about. */
export function readStoredAdvice(says: string, nodes: readonly string[] = [], shell: readonly string[] = []): Advice {
  const [urgent] = /^[^.]*\b(OFF|NOW)\b/.exec(says) ?? [];
  const advice = { id: STORED_ADVICE, says: readLine(says), shell: shell.map(readLine), urgent };
  if (/^keep \S+ OFF/.test(says)) return { ...advice, id: 'keep-off', needs: [] };
  if (says.startsWith('{root}replication renew')) return { ...advice, id: 'renew-replication', needs: nodes };
  // Each word may be the name of a node.
  return { ...advice, needs: /\b(nodes?|back)\b/.test(says) ? 'any' : [...nodes, ...says.split(/[^\w-]+/)] };
}

/** This warning becomes outdated as advice does. */
const readStatement = (line: string): CardText =>
  /^When \S+ starts, it deletes/.test(line) ? nextStep({ id: 'keep-off', says: line, needs: [] }, '') : readLine(line);

type StoredNews = Partial<Wording> & Pick<News, 'text' | 'node' | 'nodes' | 'facts'> & { incident?: string };

export function readStoredNews<N extends StoredNews>(stored: N): N & Wording {
  if (stored.title !== undefined) return stored as N & Wording;
  const isDamaged = /^zfs\/.+\/data$/.test(stored.incident ?? '');
  const news = isDamaged ? { ...stored, facts: { ...stored.facts, isDamaged } } : stored;
  const shell = news.facts?.commands ?? [];
  const [before = '', ...after] = news.text.split('\nNext: ');
  const [heading = '', ...statements] = before.split('\n');
  const [title, lines] = [readTitle(heading), statements.map(readStatement)];
  const [says, ...further] = after
    .join('\nNext: ')
    .split('\n')
    .filter((line) => !shell.includes(line));
  if (!says) return { ...news, title, lines };
  const advice = readStoredAdvice(says, [news.node ?? [], news.nodes ?? []].flat(), shell);
  return { ...news, title, lines, advice: { ...advice, further: further.map(readLine) } };
}

/** Releases up to 0.4.0 stored only the words of the reason why an alert was held. */
function readHoldReason(held: string): Incident['heldFor'] {
  if (held.startsWith('comes and goes')) return 'recurring';
  return (['silenced', 'planned'] as const).find((reason) => held.startsWith(reason)) ?? 'existing';
}

export function readStoredAlert(incident: Incident): Incident {
  const { news, advising, held, heldFor, flaps, key, severity, changedAt } = incident;
  // Those releases also kept a flapping alert open, and muted its later episodes with no end.
  const isMuted = flaps >= 2 && !incident.muted && news.some(({ phase }) => phase === 'ends');
  return {
    ...incident,
    news: news.map(readStoredNews),
    ...(advising && { advising: advising.map(readStoredNews) }),
    ...(held && { heldFor: heldFor ?? readHoldReason(held) }),
    ...(isMuted && { muted: [{ reason: 'recurring', points: [`${key} worse ${severity}`], until: changedAt }] }),
  };
}

/** Releases up to 0.5.0 wrote most commands as plain words. */
export function withUntypedNews({ news, advising, ...incident }: Incident): Incident {
  const read = <N extends Wording>(one: N): N => {
    const { advice, lines } = one;
    const steps = advice && { ...advice, says: untyped(advice.says), further: advice.further?.map(untyped) };
    return { ...one, lines: lines.map(untyped), advice: steps };
  };
  return { ...incident, news: news.map(read), advising: advising?.map(read) };
}

type StoredTrouble = Pick<SystemTrouble, 'means' | 'nodes'> & { next: unknown; commands?: readonly string[] };

export function readStoredTrouble<T extends StoredTrouble>(trouble: T): T {
  const { means, next, nodes, commands } = trouble;
  if (typeof next !== 'string') return trouble;
  return {
    ...trouble,
    means: means.map(cardTextAsString).map(readLine),
    next: readStoredAdvice(next, nodes, commands),
  };
}

/** `marks` had the guests of lines and rows. Such a report does without those until it is made anew, within a minute. */
export function readStoredReport(report: SystemReport): SystemReport {
  const read = { ...report, troubles: report.troubles.map(readStoredTrouble) };
  if (!('marks' in report)) return read;
  return { ...read, lines: [], table: undefined, unknown: ['Details: not read since the upgrade'] };
}
