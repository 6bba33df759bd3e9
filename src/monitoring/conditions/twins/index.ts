import { worded } from '../../../core/alerts/advice.ts';
import { type DetectorWorld, endsAs, type Observation } from '../../../core/alerts/news.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { type ClusterHistory, type KnownStandby, networkMarksOf } from '../../../core/twins/history.ts';
import { defineCondition } from '../../detection/condition.ts';
import { GUEST_CONFIG_PATH, readGuestConfig } from '../../detection/guest-configs.ts';
import { guestList } from '../../detection/guest-names.ts';
import { guestRows } from '../../detection/resources.ts';
import { readStartedTasks } from '../../detection/task-rows.ts';
import type { Assessment, OpenTroubles, Trouble } from '../../detection/tracking.ts';
import { type RunningPair, type ToldPairs, troubleOfPairs } from './news.ts';
import {
  beginHistory,
  loseSightOf,
  type RecordedHistory,
  recordGuests,
  recordNetwork,
  recordStandbys,
  recordTakeover,
  recordTasks,
} from './record.ts';

/** Keeps the history of this cluster's guests, and reports those that `polling/twins-poller.ts` finds running elsewhere too. */

/** The bot answers this itself. With a slash in front, that would count as a sign of life of the cluster. */
export const TWINS_ENDPOINT = 'bascule:twins';

/** What the other clusters show. `begin` has the time of the last list of guests, and `end` says that none is left. */
export type TwinsAnswer =
  | { readonly step: 'begin'; readonly listedAt: number }
  | { readonly step: 'end' }
  /** By vmid, the standbys that this cluster's guests have elsewhere. */
  | { readonly step: 'standbys'; readonly standbys: Readonly<Record<number, readonly KnownStandby[]>> }
  /** `recover` has started this standby here, after the time `at`. */
  | { readonly step: 'took-over'; readonly vmid: number; readonly at: number }
  | {
      readonly step: 'compare';
      readonly pairs: readonly RunningPair[];
      /** By the other cluster, the twins that both run, and were accepted. */
      readonly accepted: Readonly<Record<string, readonly number[]>>;
      /** Nothing is known of these clusters just now. */
      readonly unknown: readonly string[];
      /** These have left the config, or are no longer monitored. */
      readonly removed: readonly string[];
    };

interface Memory {
  /** A site with one cluster has none. */
  history?: RecordedHistory;
}

export const twinsDetector = defineCondition<Memory, ToldPairs>({
  name: 'twins',
  kinds: { bad: 'guest-twin-runs', ok: 'guest-twin-runs' },
  postsAgainOn: ['vmids', 'verdicts'],
  hasNoDuration: true,
  initialMemory: {},
  readsEndpoint: (endpoint) =>
    [TWINS_ENDPOINT, '/cluster/resources', '/cluster/tasks'].includes(endpoint) || GUEST_CONFIG_PATH.test(endpoint),
  readAnswer(memory, answer, { world, open }) {
    if (answer.endpoint === TWINS_ENDPOINT) return assess(memory, answer, world, open);
    if (memory.history && answer.status === 200) record(memory.history, answer, world);
    return undefined;
  },
  passTime({ history }, { at, world }) {
    if (!history || !world.isSilent) return undefined;
    for (const guest of Object.values(history.guests)) loseSightOf(guest, history.listedAt, at);
    return undefined;
  },
});

export function clusterHistoryOf({ history, open }: Memory & { open: OpenTroubles<ToldPairs> }) {
  const reported: Record<string, readonly number[]> = {};
  for (const { told } of Object.values(open))
    if (told) reported[told.otherCluster] = [...(reported[told.otherCluster] ?? []), ...told.vmids];
  return history && ({ ...history, reported } satisfies ClusterHistory);
}

function record(history: RecordedHistory, answer: Observation, world: DetectorWorld): void {
  const { endpoint, data, at } = answer;
  if (!Array.isArray(data)) {
    const { vmid, setup } = readGuestConfig(answer);
    if (setup) recordNetwork(history, vmid, networkMarksOf(setup), at);
  } else if (endpoint === '/cluster/tasks') {
    recordTasks(history, readStartedTasks(data));
  } else if (data.length > 0) {
    recordGuests(history, guestRows(data), at, world);
  }
}

function assess(
  memory: Memory,
  { at, data }: Observation,
  world: DetectorWorld,
  open: Readonly<OpenTroubles<ToldPairs>>,
): Assessment<ToldPairs> | undefined {
  const answer = data as TwinsAnswer;
  if (answer.step === 'begin') {
    memory.history = beginHistory(at, answer.listedAt, world);
    return undefined;
  }
  if (answer.step === 'standbys') return memory.history && void recordStandbys(memory.history, answer.standbys);
  if (answer.step === 'took-over') return memory.history && void recordTakeover(memory.history, answer);
  if (answer.step === 'end') delete memory.history;
  const compared = answer.step === 'compare' ? answer : undefined;
  const groups = Map.groupBy(compared?.pairs ?? [], (pair) => `${pair.otherCluster} ${pair.wasFoundRunning}`);
  return {
    troubles: [...groups.values()].map(([first, ...more]) =>
      withGuestsNamed(troubleOfPairs([first!, ...more], world.cluster, world.limits.zone), open),
    ),
    isUnknown: (key) => compared?.unknown.includes(open[key]?.told?.otherCluster ?? '') ?? false,
    endOf({ otherCluster, vmids, named = [] }) {
      const why = whyUnproven(compared, otherCluster, vmids);
      // An end without proof is about the last guests, and a resolved one about all that no longer run twice.
      const resolved = why
        ? []
        : named.map(({ vmid }) => vmid).filter((vmid) => !whyUnproven(compared, otherCluster, [vmid]));
      const nameOf = (vmid: number) => world.guests[vmid]?.name ?? named.find((one) => one.vmid === vmid)?.name;
      const guests = [...new Set([...resolved, ...vmids])].map((vmid) => ({ vmid, name: nameOf(vmid) }));
      const title = cardText`two running copies of ${guestList(guests, 3)}`;
      return { ...endsAs(why === undefined), guests, ...worded(title, why ? [why] : []) };
    },
  };
}

/** Guests leave the alert one by one as they are set aside, and are then in no list that has their names. */
function withGuestsNamed(trouble: Trouble<ToldPairs>, open: Readonly<OpenTroubles<ToldPairs>>): Trouble<ToldPairs> {
  const all = [...(open[trouble.key]?.told?.named ?? []), ...(trouble.guests ?? [])];
  const named = [...new Map(all.map(({ vmid, name }) => [vmid, { vmid, name }])).values()];
  return { ...trouble, told: { ...trouble.told, named } };
}

type Compared = Extract<TwinsAnswer, { step: 'compare' }>;

function whyUnproven(compared: Compared | undefined, other: string, vmids: readonly number[]): string | undefined {
  if (!compared || compared.removed.includes(other)) return 'The other cluster is no longer monitored.';
  if (vmids.some((vmid) => compared.accepted[other]?.includes(vmid))) return 'Both copies are meant to run.';
  const goesOn = compared.pairs.some((pair) => pair.otherCluster === other && vmids.includes(pair.guest.vmid));
  return goesOn ? 'One copy was started again, which has an alert of its own.' : undefined;
}
