import {
  type Detector,
  type DetectorStep,
  type DetectorWorld,
  type GuestName,
  NO_LONGER_SEEN,
  type Observation,
  PROVEN_WELL,
} from '../../core/news.ts';
import { GuestCardRow } from '../../core/pve/answers/node.ts';
import { stopSecondCopyCommand } from '../../core/pve/second-copy.ts';
import { listFirstNames, listVmidsAndNames } from './guest-names.ts';
import { pathWithoutQuery, readableRows } from './read-answers.ts';
import { completeReplicationJobs } from './replication/configured.ts';
import { type DetectedNews, stepInPlace } from './step.ts';

/**
 * Detects guests that run on a node although they belong to another: they were started elsewhere while that node was cut
 * off, and it never stopped its own copy. Proxmox lists that copy nowhere and has no command to stop it, but the node
 * still counts the traffic of its network card (PVE 9.2).
 */

interface SecondCopy {
  readonly since: number;
  /** This counts the polls in a row that showed it. */
  readonly looks: number;
}

interface EnabledJob {
  readonly id: string;
  readonly guest: number;
  /** These are its source, where that is known, and its target. */
  readonly nodes: readonly string[];
}

interface OpenAlert {
  readonly text: string;
  readonly guests: readonly GuestName[];
  /** These replication jobs of its guests were enabled when the alert was reported. */
  readonly jobs: readonly string[];
}

interface SuspectNode {
  readonly askedAt: number;
  /** These are its copies of guests that belong elsewhere, by vmid. */
  readonly copies: Readonly<Record<number, SecondCopy>>;
  /** This is its open alert. */
  readonly told?: OpenAlert;
}

export interface RunningTwiceMemory {
  /** This is when the guests were last listed. */
  readonly listedAt: number;
  /** These are the replication jobs that may run. */
  readonly jobs: readonly EnabledJob[];
  readonly nodes: Readonly<Record<string, SuspectNode>>;
}

type ListedGuest = DetectorWorld['guests'][number];

const NETSTAT_PATH = /^\/nodes\/([^/]+)\/netstat$/;
const GUESTS_PATH = '/cluster/resources';
const JOBS_PATH = '/cluster/replication';

/** A copy must show in this many polls, this many seconds apart. A guest that has just moved is cleaned up by then. */
const POLLS_TO_CONFIRM = 2;
const CONFIRM_AFTER = 8;
/** A text names at most this many guests or jobs. */
const MAX_NAMED = 8;

export const runningTwiceDetector: Detector<RunningTwiceMemory> = {
  name: 'twice',
  initialMemory: { listedAt: 0, jobs: [], nodes: {} },
  readsEndpoint: (endpoint) =>
    [GUESTS_PATH, JOBS_PATH].includes(pathWithoutQuery(endpoint)) || NETSTAT_PATH.test(pathWithoutQuery(endpoint)),
  readAnswer(memory, observation, world): DetectorStep<RunningTwiceMemory> {
    const { endpoint, status, data, at } = observation;
    if (status !== 200 || !Array.isArray(data)) return { memory, news: [] };
    const path = pathWithoutQuery(endpoint);
    const node = NETSTAT_PATH.exec(path)?.[1];
    if (node) return seeNetstat(memory, node, observation, world);
    if (path === JOBS_PATH) return { memory: { ...memory, jobs: readEnabledJobs(data, memory.jobs) }, news: [] };
    if (data.length === 0) return { memory, news: [] };
    return { memory: { ...memory, listedAt: at }, news: [] };
  },
};

/** A job that has not changed stays the same object. */
function readEnabledJobs(data: unknown, before: readonly EnabledJob[]): readonly EnabledJob[] {
  const enabled = completeReplicationJobs(data).filter(({ disable }) => !disable);
  return enabled.map(({ id, guest, source, target }, index) => {
    const previous = before[index];
    if (previous?.id === id && previous.nodes[0] === source && previous.nodes[1] === target) return previous;
    return { id, guest, nodes: source ? [source, target] : [target] };
  });
}

function seeNetstat(
  memory: RunningTwiceMemory,
  node: string,
  { data, at }: Observation,
  world: DetectorWorld,
): DetectorStep<RunningTwiceMemory> {
  const { [node]: previous, ...otherNodes } = memory.nodes;
  const runningVmids = new Set(readableRows(GuestCardRow, data).map(({ vmid }) => vmid));
  const copies = findCopies(node, runningVmids, previous?.copies ?? {}, at, world);
  const confirmed = Object.entries(copies)
    .filter(
      ([, { since, looks }]) => looks >= POLLS_TO_CONFIRM && at - since >= CONFIRM_AFTER && memory.listedAt > since,
    )
    .flatMap(([vmid]) => world.guests[Number(vmid)] ?? []);

  let alert = previous?.told;
  const news: DetectedNews[] = [];
  if (confirmed.length > 0) {
    const jobs = memory.jobs.filter(
      (job) => job.nodes.includes(node) && confirmed.some(({ vmid }) => vmid === job.guest),
    );
    const updated = updatedAlert(alert, node, confirmed, jobs);
    if (updated.text !== alert?.text) {
      news.push({
        ...commonFields(node, at),
        severity: 'critical',
        phase: alert ? 'goes-on' : 'opens',
        guests: updated.guests,
        text: updated.text,
        facts: { rescue: jobs.map(({ id }) => ({ job: id, returns: node })), commands: stopCommands(confirmed) },
      });
      alert = updated;
    }
  } else if (alert) {
    const stillRunning = alert.guests.filter(({ vmid }) => runningVmids.has(vmid));
    // While a guest moves, a second copy cannot be told from the guest itself. So the alert stays as it is.
    const isUnclear = stillRunning.some(({ vmid }) => vmid in copies || world.guests[vmid]?.lock === 'migrate');
    if (!isUnclear) {
      news.push(endNews(alert, node, stillRunning, memory.jobs, at));
      alert = undefined;
    }
  }

  const nodes: Record<string, SuspectNode> = otherNodes;
  if (alert || Object.keys(copies).length > 0) nodes[node] = { askedAt: at, copies, told: alert };
  return stepInPlace<RunningTwiceMemory>({ ...memory, nodes }, world, () => news);
}

function findCopies(
  node: string,
  runningVmids: ReadonlySet<number>,
  before: SuspectNode['copies'],
  at: number,
  { guests }: DetectorWorld,
): Record<number, SecondCopy> {
  const copies: Record<number, SecondCopy> = {};
  for (const vmid of runningVmids) {
    const guest = guests[vmid];
    // While a guest migrates, both nodes have a network card for it.
    if (guest === undefined || guest.node === node || guest.lock === 'migrate') continue;
    copies[vmid] = { since: before[vmid]?.since ?? at, looks: (before[vmid]?.looks ?? 0) + 1 };
  }
  return copies;
}

const commonFields = (node: string, at: number) =>
  ({ incident: `twice/${node}`, kind: 'guest-runs-twice', node, at }) as const;

function updatedAlert(
  previous: OpenAlert | undefined,
  node: string,
  guests: readonly ListedGuest[],
  jobs: readonly EnabledJob[],
): OpenAlert {
  const jobIds = jobs.map(({ id }) => id);
  return {
    text: [...situationLines(node, guests), ...nextLines(node, guests, jobIds)].join('\n'),
    guests: guests.map(({ vmid, type, name }) => ({ vmid, type, name })),
    jobs: [...new Set([...(previous?.jobs ?? []), ...jobIds])],
  };
}

function endNews(
  alert: OpenAlert,
  node: string,
  stillRunning: readonly GuestName[],
  enabledJobs: readonly EnabledJob[],
  at: number,
): DetectedNews {
  const end = { ...commonFields(node, at), severity: 'info' } as const;
  if (stillRunning.length > 0) {
    const text = `two copies of ${listVmidsAndNames(stillRunning)}\nOne still runs on ${node}, and Proxmox now lists it there or nowhere.`;
    return { ...end, ...NO_LONGER_SEEN, guests: stillRunning, endedAt: at, text };
  }
  const disabledJobs = alert.jobs.filter((id) => !enabledJobs.some((job) => job.id === id));
  const lines = [`The second copy on ${node} has stopped: ${listVmidsAndNames(alert.guests)}`];
  if (disabledJobs.length > 0) {
    lines.push(`Next: copy what only ${node} has, then enable replication ${listFirstNames(disabledJobs, MAX_NAMED)}.`);
  }
  return { ...end, ...PROVEN_WELL, guests: alert.guests, endedAt: at, text: lines.join('\n') };
}

const listOwners = (guests: readonly ListedGuest[]): string => [...new Set(guests.map(({ node }) => node))].join(', ');

function situationLines(node: string, guests: readonly ListedGuest[]): string[] {
  const runningTwice = guests.filter(({ status }) => status !== 'stopped');
  if (runningTwice.length > 0) {
    const owners = listOwners(runningTwice);
    return [
      `Runs TWICE: ${listVmidsAndNames(runningTwice, 3)}, on ${owners} and ${node}`,
      `Both copies have the same address, and each writes data that the other lacks. Proxmox shows only the one on ${owners}.`,
    ];
  }
  const owners = listOwners(guests);
  const [verb, pronoun] = guests.length === 1 ? ['belongs', 'it'] : ['belong', 'them'];
  return [
    `Still RUNS on ${node}: ${listVmidsAndNames(guests, 3)}, which now ${verb} to ${owners}`,
    `Proxmox does not show that. Do NOT start ${pronoun} on ${owners} now: two copies would run.`,
  ];
}

function nextLines(node: string, guests: readonly ListedGuest[], jobIds: readonly string[]): string[] {
  const noun = guests.length === 1 ? 'line' : 'lines';
  const stop = `stop the copy on ${node}, with the ${noun} below, as root there.`;
  const afterwards = [
    'Afterwards compare the data of both copies, before replication runs again.',
    ...stopCommands(guests),
  ];
  if (jobIds.length === 0) return [`Next: ${stop}`, ...afterwards];
  const disable = `disable replication ${listFirstNames(jobIds, MAX_NAMED)}, or it deletes what ${node} has written.`;
  return [`Next: ${disable}`, `Then ${stop}`, ...afterwards];
}

/** The card shows these lines as a block to copy. */
const stopCommands = (guests: readonly ListedGuest[]): readonly string[] =>
  guests.slice(0, MAX_NAMED).map(stopSecondCopyCommand);

/** A node with a copy that is not confirmed yet is asked again soon, and one with an alert until that ends. */
export function secondCopiesToAsk({ nodes, listedAt }: RunningTwiceMemory, at: number): string[] {
  const endpoints: string[] = [];
  for (const [node, { askedAt, copies }] of Object.entries(nodes)) {
    if (at - askedAt < CONFIRM_AFTER) continue;
    const isGuestListNewer = Object.values(copies).every(({ since }) => listedAt > since);
    if (!isGuestListNewer) endpoints.push(GUESTS_PATH);
    endpoints.push(`/nodes/${node}/netstat`);
  }
  return endpoints;
}
