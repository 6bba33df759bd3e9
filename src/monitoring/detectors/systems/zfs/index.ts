import type { Detector, DetectorWorld, Observation } from '../../../../core/news.ts';
import { DAY, MINUTE } from '../../../../core/time-units.ts';
import { isWebhook, readNotification } from '../../notification-text.ts';
import { pathOf } from '../../read.ts';
import { stepped } from '../../step.ts';
import { isOut } from '../pools/disks.ts';
import { isOfKernel } from '../pools/kernel.ts';
import { labelledNode, seeLabels } from '../pools/labels.ts';
import { hasNoZfs, LIST, POOL } from '../pools/status.ts';
import { askedNodeOf } from '../readings.ts';
import { readZedMail } from '../zed-mail.ts';
import { mailed } from './mails.ts';
import { type Kept, kept, split, type Untold, type ZfsMemory } from './memory.ts';
import { lostSightOf } from './news.ts';
import { detailed, listed, shownByKernel, takenAsOnline } from './polls.ts';

/** Posts the alerts about ZFS pools: their health, the disks that fail in them, and data that is damaged. */

export const zfsDetector: Detector<ZfsMemory> = {
  name: 'zfs',
  blank: {},
  wants: (endpoint) =>
    isWebhook(endpoint) ||
    LIST.test(pathOf(endpoint)) ||
    POOL.test(pathOf(endpoint)) ||
    isOfKernel(endpoint) ||
    labelledNode(endpoint) !== undefined,
  see: (before, observation, world) =>
    stepped(kept(before), world, (memory) =>
      readObservation(memory, observation).map((news) => ({ ...news, at: observation.at })),
    ),
  pass: (before, at, world) =>
    stepped(kept(before), world, (memory) => checkDeadlines(memory, at, world).map((news) => ({ ...news, at }))),
};

/** The full status of each pool is read once after each list or mail. */
export const poolsToAsk = ({ ask = [] }: ZfsMemory): string[] =>
  ask.map(split).map(({ node, name }) => `/nodes/${node}/disks/zfs/${encodeURIComponent(name)}`);

function readObservation(memory: Kept, observation: Observation): Untold[] {
  const { endpoint, status, data, error, at } = observation;
  if (labelledNode(endpoint)) {
    seeLabels(memory.labels, observation);
    return [];
  }
  if (isOfKernel(endpoint)) return shownByKernel(memory, askedNodeOf(endpoint), data, at);
  if (isWebhook(endpoint)) {
    const notification = readNotification(data);
    const mail = notification && readZedMail(notification);
    return mail ? mailed(memory, mail, at) : [];
  }
  const [, node, pool] = POOL.exec(pathOf(endpoint)) ?? LIST.exec(pathOf(endpoint)) ?? [];
  if (!node) throw new Error(`${endpoint} is not about the pools of a node`);
  if (pool) {
    const key = `${node}/${decodeURIComponent(pool)}`;
    memory.ask = memory.ask.filter((asked) => asked !== key);
    if (status !== 200) return [];
    return detailed(memory, key, data, at);
  }
  if (hasNoZfs(error)) return listed(memory, node, [], at);
  return status === 200 ? listed(memory, node, data, at) : [];
}

/** How long the tree of a pool is awaited after the list has called it ONLINE. */
const TREE_WAIT = 2 * MINUTE;
/** Errors that were mailed by a host which cannot be asked are forgotten after this long. */
const MAIL_QUIET = 2 * DAY;

function checkDeadlines(memory: Kept, at: number, { nodes }: DetectorWorld): Untold[] {
  return Object.keys({ ...memory.unwell, ...memory.damaged }).flatMap((key) => {
    const { node } = split(key);
    const isPolled = node in memory.pools;
    if (isPolled && !nodes[node] && Object.keys(nodes).length > 0)
      return lostSightOf(memory, key, 'whose node has left the cluster');
    const pool = memory.unwell[key];
    if (!pool) return [];
    if (at - (pool.onlineAt ?? at) >= TREE_WAIT) return takenAsOnline(memory, key, at);
    const isQuiet = pool.disks.every((disk) => !isOut(disk) && at - (disk.mailedAt ?? at) >= MAIL_QUIET);
    const isForgotten = !isPolled && isQuiet && pool.health === 'ONLINE' && !(key in memory.damaged);
    if (!isForgotten) return [];
    return lostSightOf(memory, key, 'of which ZED has not written for 2 days');
  });
}
