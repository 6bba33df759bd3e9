import type { Card } from '../../../src/core/card.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import { weight } from '../../../src/core/severity.ts';
import { NODES_UNREACHABLE, SITE_LINK_CUT, SYSTEM_NAMES, type SystemReport } from '../../../src/core/systems.ts';
import { span } from '../../../src/core/text/format.ts';

/** How far a report can be trusted now: what was well when the answers stopped is not known to be well. */

/** The worst first. */
const GRADES = ['broken', 'limps', 'unknown', 'risky', 'well'] as const;
type Grade = (typeof GRADES)[number];

export const TONES = { broken: 'bad', limps: 'warning', unknown: 'warning', risky: 'plain', well: 'good' } as const;

export interface Standing {
  readonly report: SystemReport;
  readonly grade: Grade;
  /** The report’s state, with what is not known of it. */
  readonly says: string;
  /** Seconds. */
  readonly age: number;
  readonly isOld: boolean;
}

/** The worst first. Undefined: monitoring has not looked. */
export async function standings(context: ReadContext): Promise<readonly Standing[] | undefined> {
  const { alerts, clock, monitoring, reader } = context;
  if (!monitoring) return undefined;
  const reports = await alerts.systems(reader.name);
  return reports
    ?.map((report) => {
      const age = Math.max(0, clock.now() / 1000 - report.seenAt);
      const isOld = age > Math.max(300, 3 * monitoring.every[report.system]);
      return { report, age, isOld, grade: gradeOf(report, isOld), says: stateOf(report, isOld ? age : undefined) };
    })
    .sort((a, b) => GRADES.indexOf(a.grade) - GRADES.indexOf(b.grade) || place(a) - place(b));
}

const CAUSES = [SITE_LINK_CUT, NODES_UNREACHABLE];

/** Among equals, what explains the others comes first. */
function place({ report }: Standing): number {
  const keys = new Set(report.troubles.map(({ key }) => key));
  const cause = CAUSES.findIndex((key) => keys.has(key));
  return cause < 0 ? CAUSES.length + SYSTEM_NAMES.indexOf(report.system) : cause;
}

function gradeOf({ troubles, advice = [], unknown = [] }: SystemReport, isOld: boolean): Grade {
  if (troubles.some((one) => weight(one.severity) >= weight('error'))) return 'broken';
  if (troubles.length > 0) return 'limps';
  if (isOld || unknown.length > 0) return 'unknown';
  return advice.length > 0 ? 'risky' : 'well';
}

function stateOf({ state, troubles, unknown = [] }: SystemReport, oldBy: number | undefined): string {
  if (oldBy !== undefined) return troubles.length > 0 ? `${state}, ${span(oldBy)} ago` : `UNKNOWN for ${span(oldBy)}`;
  if (troubles.length > 0 || unknown.length === 0) return state;
  if (/unknown/i.test(state)) return state.replace('unknown', 'UNKNOWN');
  return /\bOK\b/.test(state) ? 'partly UNKNOWN' : `${state}, partly UNKNOWN`;
}

export function notLooked({ monitoring, reader, root }: ReadContext, what: string): Card {
  return {
    title: `${what} UNKNOWN, ${monitoring ? 'not checked yet' : 'monitoring is off'}: cluster ${reader.name}`,
    tone: 'warning',
    lines: [
      monitoring
        ? `Next: ask again in a minute. If it stays so, ${root}cluster status shows whether the cluster answers.`
        : 'Next: set watch.enabled of this cluster to true in the config.',
    ],
  };
}
