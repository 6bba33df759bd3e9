import { z } from 'zod';
import { type Wording, worded } from '../../core/alerts/advice.ts';
import { NO_LONGER_SEEN, PROVEN_WELL } from '../../core/alerts/news.ts';
import { DAY } from '../../core/basics/time-units.ts';
import { QdeviceStatus } from '../../core/pve/answers/cluster.ts';
import { num } from '../../core/pve/answers/fields.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { formatDuration } from '../../core/text/format.ts';
import { pathWithoutQuery, readableEntries } from '../detectors/read-answers.ts';
import type { Assessment } from '../systems/tracking.ts';
import { defineCondition } from './condition.ts';
import { QUORUM_FACTS_ENDPOINT } from './corosync-links.ts';

/** Detects that the vote of a cluster's QDevice no longer counts. */

interface Qdevice {
  /** This counts the answers in a row in which it was not connected. */
  bad: number;
  host?: string;
  /** The time of the first such answer, or else when it was last seen connected. */
  since: number;
}

interface QdeviceMemory {
  qdevice?: Qdevice;
  /** When the nodes last said that corosync has no QDevice, not even a stopped one. */
  noQdeviceAt?: number;
}

/** A node whose corosync-qdevice has stopped answers as if there had never been one (PVE 9.2). */
const COUNTS_AS_REMOVED_AFTER = DAY;
/** One bad answer is no news, since a QDevice reconnects by itself. */
const BAD_ANSWERS_TO_REPORT = 2;

const CorosyncMembers = z.object({ members: z.array(z.object({ nodeid: num })).min(1) });
const EmptyAnswer = z.strictObject({});
const KEY = 'quorum/qdevice';

export const qdeviceDetector = defineCondition<QdeviceMemory, object>({
  name: 'qdevice',
  kinds: { bad: 'qdevice-lost', ok: 'qdevice-back' },
  postsAgainOn: [],
  initialMemory: {},
  readsEndpoint: (endpoint) => [QUORUM_FACTS_ENDPOINT, '/cluster/config/qdevice'].includes(pathWithoutQuery(endpoint)),
  readAnswer(memory, { endpoint, status, data, at }) {
    if (status !== 200) return undefined;
    if (endpoint !== QUORUM_FACTS_ENDPOINT) return assessStatus(memory, data, at);
    // Corosync lists a QDevice as node 0 for as long as it is configured.
    const members = readableEntries(CorosyncMembers, data).flatMap(([, answer]) => answer.members);
    const isUnlisted = members.length > 0 && !members.some(({ nodeid }) => nodeid === 0);
    memory.noQdeviceAt = memory.qdevice && isUnlisted ? at : undefined;
    return undefined;
  },
});

function assessStatus(memory: QdeviceMemory, data: unknown, at: number): Assessment<object> | undefined {
  const { qdevice: previous, noQdeviceAt = 0 } = memory;
  const status = QdeviceStatus.safeParse(data).data;
  const state = status?.State;
  if (!state && !(previous && EmptyAnswer.safeParse(data).success)) return undefined;
  const host = (status?.['QNetd host'] ?? previous?.host) || undefined;
  const facts = { state: state ?? 'gone', host };
  const since = previous?.bad ? previous.since : at;
  const bad = (previous?.bad ?? 0) + 1;

  if (state?.trim().toLowerCase() === 'connected') {
    memory.qdevice = { bad: 0, since: at, host };
    const subject = host ? `QDevice ${host}` : 'QDevice';
    const title = `${subject} is connected again, after ${formatDuration(at - since)}: its vote counts`;
    return { troubles: [], endOf: () => ({ ...PROVEN_WELL, ...worded(title), facts }) };
  }

  const isRemoved = noQdeviceAt > (previous?.since ?? at);
  if (!state && (isRemoved || (bad > BAD_ANSWERS_TO_REPORT && at - since >= COUNTS_AS_REMOVED_AFTER))) {
    delete memory.qdevice;
    const title = isRemoved ? 'QDevice, which was removed' : 'QDevice, which counts as removed after a day';
    return { troubles: [], endOf: () => ({ ...NO_LONGER_SEEN, ...worded(title), facts }) };
  }

  memory.qdevice = { bad, since, host };
  if (bad < BAD_ANSWERS_TO_REPORT) return undefined;
  const words = describeLoss(state, host ? `: ${host}` : '');
  return { troubles: [{ key: KEY, told: {}, severity: 'warning', since, ...words, facts }], endOf: () => undefined };
}

function describeLoss(state: string | undefined, suffix: string): Wording {
  if (state) {
    const advice = { id: 'check-qdevice-host', says: 'check the QDevice host and the network to it.', needs: [] };
    return worded(
      `QDevice NOT CONNECTED${suffix}`,
      [`The QDevice’s state is ${state}, so its vote does not count.`],
      advice,
    );
  }
  const means = 'The QDevice was removed, or its service on the node stopped: its vote does not count.';
  const says = cardText`if nobody removed it, run on the nodes: ${asCode('systemctl status corosync-qdevice')}`;
  return worded(`QDevice GONE${suffix}`, [means], { id: 'check-qdevice-service', says, needs: [] });
}
