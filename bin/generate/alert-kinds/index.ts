import type { NewsKind } from '../../../src/core/alerts/news.ts';
import { markdownTable } from '../markdown-table.ts';
import { BACKUPS, GUESTS, HA, MONITORING, NODES, REPLICATION } from './cluster.ts';
import type { AlertCase, KindDescription, KindDescriptions } from './description.ts';
import { NETWORK, STORAGE } from './systems.ts';

const SECTIONS = {
  'Nodes and quorum': NODES,
  'High availability': HA,
  'Guests and sites': GUESTS,
  Backups: BACKUPS,
  Replication: REPLICATION,
  Storage: STORAGE,
  'Network and Kubernetes': NETWORK,
  Monitoring: MONITORING,
};

type KeysOfEach<T> = T extends unknown ? keyof T : never;
type UndescribedKind = Exclude<NewsKind, KeysOfEach<(typeof SECTIONS)[keyof typeof SECTIONS]>>;

/** This does not compile while a kind is in no section, and the error names that kind. */
const sections: [UndescribedKind] extends [never] ? Readonly<Record<string, KindDescriptions>> : UndescribedKind =
  SECTIONS;

const kinds = Object.values(sections).flatMap((section) => Object.entries(section));

/** A table of alerts for each section, and then the kinds that open no alert. */
export function alertKindTables(): string {
  const alerts = Object.entries(sections).map(([title, section]) => {
    const rows = Object.entries(section).flatMap(([kind, description]) => alertRows(kind, description));
    return `## ${title}\n\n${markdownTable(['Kind', 'Raised when', 'Severity', 'Ends when', 'Kind of its end'], rows)}`;
  });
  return [...alerts, otherEventsSection()].join('\n\n');
}

function otherEventsSection(): string {
  const events = kinds.flatMap(([kind, about]) => ('reports' in about ? [[code(kind), about.reports]] : []));
  const unused = kinds.flatMap(([kind, about]) =>
    'reportedAs' in about
      ? [`${code(kind)} is accepted, but that event is reported as ${code(about.reportedAs)}.`]
      : [],
  );
  return [
    '## Other events',
    'These kinds appear in the thread of an open alert or in the daily report.',
    markdownTable(['Kind', 'Reports'], events),
    ...unused,
  ].join('\n\n');
}

const code = (kind: string): string => `\`${kind}\``;

function alertRows(kind: string, description: KindDescription): readonly (readonly string[])[] {
  if (!('length' in description)) return [];
  return description.map(([when, severity, ends]) => [code(kind), when, formatSeverity(severity), ends, endOf(kind)]);
}

/** Names the kinds that only report the end of this one. */
function endOf(kind: string): string {
  const ending = kinds.filter(([, about]) => 'ends' in about && about.ends.some((ended) => ended === kind));
  return ending.map(([name]) => code(name)).join(', ');
}

const formatSeverity = (severity: AlertCase[1]): string => [severity].flat().join(' to ');
