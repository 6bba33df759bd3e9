import { worded } from '../../core/alerts/advice.ts';
import { endsAs } from '../../core/alerts/news.ts';
import type { JudgedKeptDisks } from '../../core/old-disks/read.ts';
import { setAsideKey } from '../../core/store/set-aside.ts';
import { defineCondition } from '../detection/condition.ts';
import type { TroubleEnd } from '../detection/tracking.ts';
import { keptDisksTrouble, lackTrouble, type ToldLeftToDo } from './left-to-do/cards.ts';

/**
 * A guest that was restored during an outage has two states, and neither contains the other. So the bot deletes neither,
 * and one alert lists the disks that the guest does not run on, from the node's return until they are gone. Another says
 * why a guest stays off that was restored without something.
 */

/** The bot answers this itself. */
export const KEPT_DISKS_ENDPOINT = 'bascule:kept-disks';

export interface KeptDisksAnswer {
  /** The newest come first. */
  readonly found: readonly JudgedKeptDisks[];
  /** The keys of all records of the cluster. */
  readonly keys: readonly string[];
  /** The nodes that let the bot delete a kept disk. */
  readonly freeingNodes: readonly string[];
  /** The guests that a recovery has told HA to ignore, and that it still does. */
  readonly ignoredByHa: readonly number[];
}

interface Memory {
  /** The keys of the records of which nothing is left to do. They are not looked at again. */
  gone: string[];
}

export const keptDisksDetector = defineCondition<Memory, ToldLeftToDo>({
  name: 'kept disks',
  kinds: { bad: 'old-disks-kept', ok: 'old-disks-kept' },
  postsAgainOn: ['summary'],
  hasNoDuration: true,
  initialMemory: { gone: [] },
  readsEndpoint: (endpoint) => endpoint === KEPT_DISKS_ENDPOINT,
  readAnswer(memory, observation, { world }) {
    const answer = observation.data as KeptDisksAnswer;
    const { found, keys, ignoredByHa } = answer;
    // A record is written while its guest still runs on those disks, so a young one proves nothing yet.
    const settled = found.filter(({ aside }) => !aside.isNumberHeld);
    const lacking = settled.filter((one) => isLacking(one, found));
    const withWork = settled.filter(({ aside, volids }) => volids.length > 0 || ignoredByHa.includes(aside.vmid));
    const finished = settled.filter((one) => !withWork.includes(one) && !lacking.includes(one));
    memory.gone = [
      ...memory.gone.filter((key) => keys.includes(key)),
      ...finished.map(({ aside }) => setAsideKey(aside)),
    ];
    const unchecked = new Set(found.filter(({ isUnchecked }) => isUnchecked).map(({ aside }) => aside.node));
    const listed = withWork.filter(({ aside }) => !unchecked.has(aside.node));
    const scene = { ...answer, lacking, zone: world.limits.zone };
    return {
      troubles: [
        ...lacking.map((one) => lackTrouble(one, scene)),
        ...[...Map.groupBy(listed, ({ aside }) => aside.node)].map(([node, some]) =>
          keptDisksTrouble(node, some, scene),
        ),
      ],
      endOf(told) {
        if (told.vmid !== undefined) return endOfLack(told.vmid, found);
        if (unchecked.has(told.node)) return undefined;
        // A guest that is set aside takes its unused disks into that record, of which no alert tells.
        const areHeld = found.some(({ aside, volids }) => aside.node === told.node && volids.length > 0);
        const title = areHeld ? 'keeps only the disks of guests that are set aside' : 'keeps no old disks any more';
        return { ...endsAs(true), ...worded(`${told.node} ${title}`) };
      },
    };
  },
});

/** Only the newest record of a guest tells of its present disks. */
function isLacking(kept: JudgedKeptDisks, all: readonly JudgedKeptDisks[]): boolean {
  if (!kept.guest || !kept.contents?.lacks) return false;
  return all.find(({ aside }) => aside.vmid === kept.aside.vmid) === kept;
}

function endOfLack(vmid: number, found: readonly JudgedKeptDisks[]): TroubleEnd | undefined {
  const newest = found.find(({ aside }) => aside.vmid === vmid);
  // A run is giving it other disks, and may yet be undone.
  if (newest?.aside.isNumberHeld) return undefined;
  const title = newest && !newest.guest ? `${vmid} no longer exists` : `${vmid} was started, or has other disks now`;
  return { kind: 'guest-kept-off', ...endsAs(true), ...worded(title) };
}
