import {
  isAccepted,
  isClusterOffAsExpected,
  mayNodeBeOff,
  mayStorageBeAway,
} from '../../../src/core/alerts/accepted.ts';
import { ALERT_KEYS } from '../../../src/core/alerts/alert-keys.ts';
import { severityRank } from '../../../src/core/alerts/severity.ts';
import { MINUTE, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import {
  NODES_UNREACHABLE,
  SITE_LINK_CUT,
  SYSTEM_NAMES,
  type SystemReport,
  type SystemTrouble,
} from '../../../src/core/systems/systems.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { formatAge } from '../../../src/core/text/format.ts';
import { bold } from '../../../src/core/text/parts.ts';

/** This file says how far a report can be trusted now: what was OK when the answers stopped is not known to be OK. */

/**
 * The worst comes first. `limps` has only minor troubles, `off` is unknown while a node is off on purpose, `risky` has
 * only advice, and `unchecked` has parts that are not read although nothing failed.
 */
const GRADES = ['broken', 'limps', 'unknown', 'off', 'risky', 'unchecked', 'well'] as const;
type Grade = (typeof GRADES)[number];

export const GRADE_TONES = {
  broken: 'bad',
  limps: 'warning',
  unknown: 'warning',
  off: 'plain',
  risky: 'plain',
  unchecked: 'plain',
  well: 'good',
} as const;

export const needsAttention = (grade: Grade): boolean => ['bad', 'warning'].includes(GRADE_TONES[grade]);

export interface SystemStatus {
  readonly report: SystemReport;
  readonly grade: Grade;
  /** The report’s state, with what is not known of it. */
  readonly says: string;
  /** The seconds since monitoring last heard of it. */
  readonly age: number;
  readonly isOld: boolean;
}

/** The worst comes first. The result is undefined where monitoring has not checked yet, or is off. */
export async function readSystemStatuses(context: ReadContext): Promise<readonly SystemStatus[] | undefined> {
  const { alerts, clock, monitoring, reader } = context;
  if (!monitoring) return undefined;
  const reports = await alerts.systems(reader.name);
  const isExpected = await readExpectedTroubles(context);
  const absence = reports?.flatMap(({ troubles }) => troubles).find(({ key }) => key === NODES_UNREACHABLE);
  const isOff = (absence && isExpected(absence)) || (await isClusterOffAsExpected(alerts, reader.name));
  return reports
    ?.map((report): SystemStatus => {
      const age = Math.max(0, toSeconds(clock.now()) - report.seenAt);
      const isOld = age > Math.max(5 * MINUTE, 3 * monitoring.every[report.system]);
      const says = isOld ? describeOldState(report, age) : describeState(report);
      const troubles = report.troubles.filter((trouble) => !isExpected(trouble));
      const note = troubles.length === 0 && report.troubles.length > 0 ? ', as expected' : '';
      const grade = gradeOf({ ...report, troubles }, isOld);
      return { report, age, isOld, grade: grade === 'unknown' && isOff ? 'off' : grade, says: `${says}${note}` };
    })
    .sort((a, b) => GRADES.indexOf(a.grade) - GRADES.indexOf(b.grade) || rankAmongEquals(a) - rankAmongEquals(b));
}

/** A trouble is judged by the news of its alert. Absent nodes and shares have theirs under another key, or none. */
async function readExpectedTroubles({ alerts, reader }: ReadContext): Promise<(trouble: SystemTrouble) => boolean> {
  const exceptions = await alerts.exceptions(reader.name);
  if (exceptions.length === 0) return () => false;
  const told = (await alerts.list({ cluster: reader.name, states: ['open'] })).flatMap(({ news }) => news);
  return ({ key, next, severity }) => {
    if (key === NODES_UNREACHABLE)
      return next.needs !== 'any' && next.needs.every((node) => mayNodeBeOff(exceptions, node));
    const full = ALERT_KEYS.storageSpace.read(key);
    const news = told.filter(({ incident }) => incident === (full ? `storage/${full.id}` : key));
    if (news.length > 0) return isAccepted(exceptions, { news });
    const storage = ALERT_KEYS.share.read(key)?.name;
    return storage !== undefined && severity !== 'critical' && mayStorageBeAway(exceptions, { storage });
  };
}

const CAUSES = [SITE_LINK_CUT, NODES_UNREACHABLE];

/** Among equals, what explains the others comes first. */
function rankAmongEquals({ report }: SystemStatus): number {
  const keys = new Set(report.troubles.map(({ key }) => key));
  const cause = CAUSES.findIndex((key) => keys.has(key));
  if (cause >= 0) return cause;
  return CAUSES.length + SYSTEM_NAMES.indexOf(report.system);
}

function gradeOf({ troubles, advice = [], unknown = [], isPartlyChecked }: SystemReport, isOld: boolean): Grade {
  if (troubles.some((trouble) => severityRank(trouble.severity) >= severityRank('error'))) return 'broken';
  if (troubles.length > 0) return 'limps';
  if (isOld || unknown.length > 0) return 'unknown';
  if (advice.length > 0) return 'risky';
  return isPartlyChecked ? 'unchecked' : 'well';
}

function describeOldState({ state, troubles }: SystemReport, age: number): string {
  if (troubles.length > 0) return `${state}, ${formatAge(age)} ago`;
  return `UNKNOWN for ${formatAge(age)}`;
}

function describeState({ state, troubles, unknown = [] }: SystemReport): string {
  if (troubles.length > 0 || unknown.length === 0) return state;
  if (/unknown/i.test(state)) return state.replace('unknown', 'UNKNOWN');
  return /\bOK\b/.test(state) ? 'partly UNKNOWN' : `${state}, partly UNKNOWN`;
}

const STATUS_WORDS = new RegExp(
  String.raw`\b(?:ANSWER|AVAILABLE|CANNOT|CUT|DAMAGED|DOWN|EXPIRE[DS]|FAILING|FULL|HANGS?|INCOMPLETE|LOST|MEMORY|MISSING|MOUNTED|NOT?|` +
    String.raw`OFF?|OLD|OUT|PAUSED|PRESSURE|PROBLEMS|READY|SHORT|SLOW|SPLIT|STALLED|STANDBY|STOPPED|STUCK|TOO|UNKNOWN|UNREACHABLE)\b`,
  'g',
);

/** A report words its state for a title. In a line, bold takes the place of the capitals. */
export function systemStatusLine({ report, says, grade }: SystemStatus): CardText {
  const state = says.replace(STATUS_WORDS, (word) => word.toLowerCase());
  return cardText`${report.title}: ${needsAttention(grade) ? bold(state) : state}`;
}

export function notCheckedCard({ monitoring, reader, root }: ReadContext, what: string): Card {
  if (!monitoring)
    return {
      title: `${what} UNKNOWN, monitoring is off: cluster ${reader.name}`,
      tone: 'warning',
      lines: ['Next: set watch.enabled of this cluster to true in the config.'],
    };
  return {
    title: `${what} UNKNOWN, not checked yet: cluster ${reader.name}`,
    tone: 'warning',
    lines: [
      cardText`Next: ask again in a minute. If it stays so, ${asCode(`${root}cluster status`)} shows whether the cluster answers.`,
    ],
  };
}
