import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseSync, Visitor } from 'rolldown/utils';

/** The code in which `npm run mutate` makes its mistakes: the code that decides about other people's data. */

export const ROOT = resolve(import.meta.dirname, '../../..');

interface Area {
  /** All of these files belong to it. */
  readonly files: readonly string[];
  /** So does each function in `within` that has or uses one of these names. */
  readonly functions?: { readonly within: string; readonly names: RegExp };
}

const AREAS: Readonly<Record<string, Area>> = {
  checks: { files: ['handlers/checks/**/*.ts'] },
  probes: {
    files: ['src/core/operations/{evidence,lookups}.ts'],
    functions: { within: 'src/core/operations/**/*.ts', names: /\b(probeAnswer|answerAfterTask|stillRunning)\(/g },
  },
  policies: { files: ['policies/*.ts'] },
  requests: { files: ['src/requests/**/*.ts'] },
  runs: { files: ['src/runs/**/*.ts'] },
  endings: {
    files: [
      'src/incidents/grouping/ending.ts',
      'src/monitoring/systems/tracking.ts',
      'src/monitoring/**/alert-ends.ts',
    ],
    functions: {
      within: 'src/monitoring/**/*.ts',
      names: /(?<!')\b(PROVEN_WELL|NO_LONGER_SEEN|endsAs|endOf|proves(?=[:(])|is\w*Healthy|hasEnded(?=\())\b/g,
    },
  },
  create: {
    files: [
      'handlers/ct/create{.ts,/*.ts}',
      'handlers/guest/{address,free-address,routed-addresses,taken-addresses,guest-networks}.ts',
      'handlers/guest/{hostname-and-vmid,used-vmids,placement/new-guest}.ts',
      'src/core/site/address-rule.ts',
    ],
  },
  grants: {
    files: [
      'handlers/ssh/{grant,extend,revoke}.ts',
      'handlers/ssh/grants/*.ts',
      'handlers/ssh/accounts/{guest-accounts,names,preconditions,sudo}.ts',
      'handlers/ssh/github/linked-people.ts',
    ],
  },
  replication: { files: ['handlers/replication/**/*.ts'] },
  quorum: { files: ['handlers/quorum.ts', 'handlers/cluster/quorum/*.ts', 'src/core/cluster/membership.ts'] },
  files: {
    files: [
      'handlers/file/{restore,undo}.ts',
      'handlers/file/{restore,versions,vm}/*.ts',
      'handlers/guest/file-paths.ts',
    ],
  },
  set: { files: ['handlers/set.ts', 'handlers/guest/{set,settings}/*.ts'] },
  ha: { files: ['src/core/ha/*.ts', 'src/core/pve/replication-{health,jobs}.ts'] },
  backups: {
    files: [
      'src/core/backups/*.ts',
      'src/core/pve/{backup-jobs,retention}.ts',
      'handlers/backup/inventory/{guest-backups,known-backups,owners}.ts',
      'handlers/guest/backups.ts',
    ],
  },
};

export const AREA_NAMES = Object.keys(AREAS);
export const FILE_PATTERNS = Object.values(AREAS).flatMap(({ files }) => files);

/** Offsets in the text of a file. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface SourceFile {
  /** Its path from the root. */
  readonly name: string;
  readonly content: string;
  readonly area: string;
  readonly spans: readonly Span[];
}

/** Returns the innermost function around each match. A function that is the value of a property includes its name. */
export function functionsWith(names: RegExp, content: string): Span[] {
  const functions: Span[] = [];
  const add = (span: Span) => void functions.push(span);
  new Visitor({
    FunctionDeclaration: add,
    FunctionExpression: add,
    ArrowFunctionExpression: add,
    Property: (node) => (node.value.type.includes('Function') ? add(node) : undefined),
    VariableDeclarator: (node) => (node.init?.type.includes('Function') ? add(node) : undefined),
  }).visit(parseSync('source.ts', content).program);
  const around = (at: number) => functions.findLast(({ start, end }) => start <= at && at < end) ?? [];
  return [...new Set([...content.matchAll(names)].flatMap(({ index }) => around(index)))];
}

export function filesInScope(): SourceFile[] {
  return Object.entries(AREAS).flatMap(([area, { files, functions }]) => {
    const whole = globSync([...files], { cwd: ROOT });
    const partly = functions ? globSync(functions.within, { cwd: ROOT }) : [];
    return [...new Set([...whole, ...partly])].sort().flatMap((name) => {
      const content = readFileSync(join(ROOT, name), 'utf8');
      const isWhole = !functions || whole.includes(name);
      const spans = isWhole ? [{ start: 0, end: content.length }] : functionsWith(functions.names, content);
      return spans.length > 0 ? [{ name, content, area, spans }] : [];
    });
  });
}
