import { z } from 'zod';
import { NO_LONGER_SEEN, type Observation, PROVEN_WELL } from '../../core/news.ts';
import type { FactsToReport } from '../../core/news-kinds.ts';
import { QdeviceStatus } from '../../core/pve/answers/cluster.ts';
import { num } from '../../core/pve/answers/fields.ts';
import { formatDuration } from '../../core/text/format.ts';
import { DAY } from '../../core/time-units.ts';
import { readableEntries } from './read-answers.ts';
import type { DetectedNews } from './step.ts';

/** Detects that the vote of a cluster's QDevice no longer counts. This is a part of the quorum detector. */

interface Qdevice {
  /** It is `lost` while the alert is open. */
  state: 'connected' | 'lost';
  /** This counts the answers in a row in which it was not connected. */
  bad: number;
  host?: string;
  /** This is the time of the first such answer, or else when it was last seen connected. */
  since: number;
}

export interface QdeviceMemory {
  qdevice?: Qdevice;
  /** This is when the nodes last said that corosync has no QDevice, not even a stopped one. */
  noQdeviceAt?: number;
}

/** A node whose corosync-qdevice has stopped answers as if there had never been one (PVE 9.2). */
const COUNTS_AS_REMOVED_AFTER = DAY;
/** One bad answer is no news, since a QDevice reconnects by itself. */
const BAD_ANSWERS_TO_REPORT = 2;

const CorosyncMembers = z.object({ members: z.array(z.object({ nodeid: num })).min(1) });

/** Corosync lists a QDevice as node 0 for as long as it is configured. */
export function seeQdeviceAmongMembers(memory: QdeviceMemory, { data, at }: Observation): void {
  const members = readableEntries(CorosyncMembers, data).flatMap(([, answer]) => answer.members);
  const isUnlisted = members.length > 0 && !members.some(({ nodeid }) => nodeid === 0);
  if (memory.qdevice && isUnlisted) memory.noQdeviceAt = at;
  else delete memory.noQdeviceAt;
}

/** Takes in the answer of `/cluster/config/qdevice`. */
export function seeQdeviceStatus(memory: QdeviceMemory, { data, at }: Observation): DetectedNews[] {
  const status = QdeviceStatus.safeParse(data).data;
  const state = status?.State;
  if (!state && !isEmptyObject(data)) return [];
  const previous = memory.qdevice;
  const host = (status?.['QNetd host'] ?? previous?.host) || undefined;
  const facts: FactsToReport<'qdevice-lost'> = { state: state ?? 'gone' };
  if (host) facts.host = host;

  if (state?.trim().toLowerCase() === 'connected') {
    memory.qdevice = { state: 'connected', bad: 0, since: at, host };
    if (previous?.state !== 'lost') return [];
    const subject = host ? `QDevice ${host}` : 'QDevice';
    const text = `${subject} is connected again, after ${formatDuration(at - previous.since)}: its vote counts`;
    return [{ ...alertEnd(previous, at), text, facts }];
  }

  if (!state) {
    if (!previous) return [];
    const removal = describeRemoval(previous, memory.noQdeviceAt, at);
    if (removal) {
      delete memory.qdevice;
      if (previous.state !== 'lost') return [];
      return [{ ...alertEnd(previous, at), ...NO_LONGER_SEEN, text: removal, facts }];
    }
  }

  const bad = (previous?.bad ?? 0) + 1;
  const since = previous && previous.bad > 0 ? previous.since : at;
  memory.qdevice = { state: previous?.state ?? 'connected', bad, since, host };
  if (bad < BAD_ANSWERS_TO_REPORT || previous?.state === 'lost') return [];
  memory.qdevice.state = 'lost';
  return [
    {
      kind: 'qdevice-lost',
      severity: 'warning',
      incident: 'quorum/qdevice',
      phase: 'opens',
      at,
      startedAt: since,
      text: lostLines(state, host).join('\n'),
      facts,
    },
  ];
}

function isEmptyObject(data: unknown): boolean {
  return typeof data === 'object' && data !== null && !Array.isArray(data) && Object.keys(data).length === 0;
}

/** It is undefined while the QDevice does not count as removed. */
function describeRemoval({ state, since }: Qdevice, noQdeviceAt: number | undefined, at: number): string | undefined {
  if ((noQdeviceAt ?? 0) > since) return 'QDevice, which was removed';
  if (state === 'lost' && at - since >= COUNTS_AS_REMOVED_AFTER) return 'QDevice, which counts as removed after a day';
  return undefined;
}

function alertEnd({ since }: Qdevice, at: number): Omit<DetectedNews, 'text'> {
  const incident = 'quorum/qdevice';
  return { kind: 'qdevice-back', severity: 'info', incident, ...PROVEN_WELL, at, startedAt: since, endedAt: at };
}

function lostLines(state: string | undefined, host: string | undefined): string[] {
  const hostSuffix = host ? `: ${host}` : '';
  if (!state) {
    return [
      `QDevice GONE${hostSuffix}`,
      'It was removed, or its service on the node stopped: its vote does not count.',
      'Next: if nobody removed it, run on the nodes: systemctl status corosync-qdevice',
    ];
  }
  return [
    `QDevice NOT CONNECTED${hostSuffix}`,
    `Its state is ${state}: its vote does not count.`,
    'Next: check the QDevice host and the network to it.',
  ];
}
