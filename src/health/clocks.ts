import { toSeconds } from '../core/basics/time-units.ts';
import type { CardText } from '../core/chat/card.ts';
import type { Clock, ClockOffset } from '../core/clock.ts';
import type { ClusterReader } from '../core/cluster/cluster.ts';
import type { DoctorFinding } from '../core/site/doctor-finding.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { countOf, formatAge } from '../core/text/format.ts';
import { offsetOfMajority } from './checked-clock.ts';

/**
 * This file compares the clocks of the nodes with this machine's: times on cards, time limits and codes rely on
 * them.
 */

/** Two clocks that differ by more than this can make something go wrong. */
const MAX_DRIFT_MS = 5000;
/**
 * The watchdog of HA counts by this clock: after a jump forward of more than 60 s it restarts a node that has guests under
 * HA (pve-ha-manager 5.2, source).
 */
const RISKY_JUMP_MS = 40_000;

export async function examineClocks(reader: ClusterReader): Promise<readonly DoctorFinding[]> {
  const onlineNodes = (await reader.nodes()).filter(({ online }) => online);
  const offsets = await Promise.all(
    onlineNodes.map(async ({ name }): Promise<ClockOffset> => ({ node: name, ms: await reader.clockAheadMs(name) })),
  );
  return clockFindings(offsets);
}

/** Which clock is wrong is known only where several agree. */
export function clockFindings(offsets: readonly ClockOffset[]): readonly DoctorFinding[] {
  const drifting = offsets.filter(({ ms }) => Math.abs(ms) > MAX_DRIFT_MS);
  if (drifting.length === 0) {
    const says = `the clocks of ${countOf(offsets.length, 'node')} and this machine agree`;
    return [{ about: 'clocks', state: 'ok', says }];
  }
  const offsetsMs = offsets.map(({ ms }) => ms);
  const nodesAgree = Math.max(...offsetsMs) - Math.min(...offsetsMs) <= MAX_DRIFT_MS;
  const [firstMs] = offsetsMs;
  if (nodesAgree && offsets.length > 1 && firstMs !== undefined) {
    const allNodes = offsets.length === 2 ? 'both nodes' : `all ${offsets.length} nodes`;
    return [
      {
        about: 'clock of this machine',
        state: 'wrong',
        says: `${describeOffset(-firstMs)} ${allNodes}`,
        remedy: cardText`type here as root, or on the machine that this container runs on: ${asCode('timedatectl set-ntp true')}`,
      },
    ];
  }
  return drifting.map(({ node, ms }) => ({
    about: `clock of ${node}`,
    state: 'wrong',
    says: `${describeOffset(ms)} this machine`,
    remedy: offsets.length === 1 ? REMEDY_FOR_TWO_CLOCKS : remedyOnNode(node, ms),
  }));
}

/** Codes of a second factor fail from about here on. A slow answer stays well below it. */
const ALERT_FROM_MS = 60_000;

/** The running bot reports its clock unless most nodes confirm it. Monitoring reports the clock of a single node. */
export async function examineOwnClock({ check }: Clock): Promise<DoctorFinding> {
  const about = 'clock of the bot';
  const offsets = (await check?.compare()) ?? [];
  if (offsets.length === 0) return { about, state: 'unknown', says: 'no node told its time' };
  const nodesMs = offsetOfMajority(offsets, ALERT_FROM_MS);
  if (nodesMs !== undefined && Math.abs(nodesMs) <= ALERT_FROM_MS)
    return { about, state: 'ok', says: 'it agrees with the nodes' };
  const differences = clockFindings(offsets).map((found) => `${found.about} is ${found.says}`);
  const lines = check?.isInDoubt()
    ? ['Until the clocks agree, the bot does not remove ended SSH access, old records or Ceph’s noout flag.']
    : [];
  const forNodes = cardText`For the clock of a node, follow ${asCode('bascule doctor')}, since a jump can make HA restart that node`;
  return {
    about,
    state: 'wrong',
    says: `the bot has compared its machine with the nodes. The ${differences.join(', and the ')}`,
    remedy: cardText`check ${asCode('date -u')} on the bot’s machine. If it is wrong, run ${asCode('timedatectl set-ntp true')} there, or on the host of its container. ${forNodes}`,
    alert: {
      title: 'Clocks DIFFER between the bot and the nodes',
      over: 'The clocks of the bot and the nodes agree again',
      severity: 'warning',
      lines,
    },
  };
}

function describeOffset(ms: number): string {
  const direction = ms > 0 ? 'ahead of' : 'behind';
  return `${formatAge(toSeconds(Math.abs(ms)))} ${direction}`;
}

const REMEDY_FOR_TWO_CLOCKS = cardText`type ${asCode('date -u')} on both to see which is wrong, and there as root: ${asCode('timedatectl set-ntp true')}`;

function remedyOnNode(node: string, ms: number): CardText {
  if (ms > -RISKY_JUMP_MS) return cardText`type on ${node} as root: ${asCode('systemctl restart chrony')}`;
  const restartChrony =
    'systemctl stop pve-ha-lrm pve-ha-crm; systemctl restart chrony; chronyc waitsync; systemctl start pve-ha-crm pve-ha-lrm';
  return cardText`type on ${node} as root, with HA stopped, or it restarts the node when the clock jumps: ${asCode(restartChrony)}`;
}
