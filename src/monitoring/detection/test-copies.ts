import type { Observation, TestCopy } from '../../core/alerts/news.ts';
import { pathWithoutQuery } from './read-answers.ts';

/** The copy of a backup test is no guest of the site, so no detector sees it until its test has ended. */

const GUEST_LIST_PATH = /^\/cluster\/(resources|backup-info\/not-backed-up)$|^\/nodes\/[^/]+\/(lxc|qemu)$/;

export const listsGuests = (endpoint: string): boolean => GUEST_LIST_PATH.test(pathWithoutQuery(endpoint));

/** Times are epoch seconds. */
export const copiesBetween = (copies: readonly TestCopy[] = [], start: number, end: number) =>
  copies.filter(({ from, until = Infinity }) => Math.floor(from) <= end && start < until);

export function answerWithoutTestCopies(
  copies: readonly TestCopy[] | undefined,
  observation: Observation,
): Observation {
  const { at, data, endpoint } = observation;
  const present = copiesBetween(copies, at, Infinity);
  if (present.length === 0 || !Array.isArray(data) || !listsGuests(endpoint)) return observation;
  const isCopy = (row?: { vmid?: unknown; node?: unknown }) =>
    present.some(({ vmid, node }) => Number(row?.vmid) === vmid && (row?.node ?? node) === node);
  return { ...observation, data: data.filter((row) => !isCopy(row)) };
}
