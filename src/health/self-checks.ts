import type { BasicParts } from '../config/basic-parts.ts';
import type { PbsConnection } from '../core/backups/pbs.ts';
import { HOUR, MINUTE } from '../core/basics/time-units.ts';
import type { ClusterConnection } from '../core/cluster/cluster.ts';
import type { Github } from '../core/people/github.ts';
import type { DoctorFinding, SelfCheck } from '../core/site/doctor-finding.ts';
import type { ChatHealth } from './chat-health.ts';
import { examineOwnClock } from './clocks.ts';
import { githubLoginCheck } from './github-logins.ts';
import { secondCopyFindings } from './second-copy.ts';
import { examineCertificates, examineClusterToken, examinePbsToken } from './tokens-and-certificates.ts';

export interface SelfCheckParts extends Pick<BasicParts, 'config' | 'chats' | 'store' | 'clock'> {
  readonly chatHealth: ChatHealth;
  readonly clusters: readonly ClusterConnection[];
  readonly pbs?: readonly PbsConnection[];
  readonly examineDisk?: () => readonly DoctorFinding[];
  readonly examinePeople: SelfCheck['look'];
  readonly github: Github;
}

/** Lists the checks of `bascule doctor` whose result can change while the bot runs. */
export function selfChecks(parts: SelfCheckParts): SelfCheck[] {
  return [
    { name: 'chats', every: MINUTE, look: () => parts.chatHealth.look() },
    ...parts.chats.map((chat) => ({
      name: `copy/${chat.platform}`,
      every: 2 * MINUTE,
      look: () => secondCopyFindings(chat),
    })),
    { name: 'tokens', every: HOUR, look: () => examineTokens(parts) },
    { name: 'certificates', every: HOUR, look: () => Promise.all(parts.clusters.map(examineCertificates)) },
    { name: 'disk', every: MINUTE, look: async () => parts.examineDisk?.() ?? [] },
    { name: 'clock', every: 10 * MINUTE, look: async () => [await examineOwnClock(parts.clock)] },
    { name: 'people', every: HOUR, runsAtStart: true, look: parts.examinePeople },
    githubLoginCheck(parts),
  ];
}

function examineTokens({ config, clusters, pbs = [] }: SelfCheckParts): Promise<DoctorFinding[]> {
  const ofClusters = clusters.flatMap((connection) => {
    const entry = config.clusters[connection.name];
    return entry ? [examineClusterToken(connection, entry.token)] : [];
  });
  const ofServers = pbs.flatMap((connection) => {
    const entry = config.pbs[connection.name];
    return entry ? [examinePbsToken(connection, entry)] : [];
  });
  return Promise.all([...ofClusters, ...ofServers]);
}
