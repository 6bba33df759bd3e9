import type { SeenRequest } from '../../../adapters/simulator/api-listener.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { onSite, SITE_NAMES, type Site } from './sites.ts';

/**
 * Records what an idle bot, with its own schedules, asks of a healthy cluster in a day.
 *
 * A day of real polls, ten seconds apart, would take minutes. So the bot lives one whole day with a look every 20 minutes,
 * which counts the calls that are rarer than that. It then lives 10 minutes at its real pace, and the frequent calls are
 * counted from these, times 144. Intervals are thus rounded up, and a count may be up to half too low, for every release
 * alike. The bot's jitter moves a count by a tenth at most, or by one call.
 */

export interface IdleCallRow {
  readonly id: string;
  readonly callsADay: number;
}

const DAY_MINUTES = 24 * 60;
const STEP_MINUTES = 20;
const SAMPLE_MINUTES = 10;
const POLLS_A_MINUTE = 6;

/** Only while this list is fresh does the bot ask which drives sleep, and at its next poll for their SMART values. */
const LIST_OF_DRIVES = 'API GET /nodes/{node}/disks/list';

/** Every call also counts under one of these. */
const TOTALS = { api: 'API, all calls', node: 'node program, all calls' };
export const isTotal = (id: string) => Object.values(TOTALS).some((total) => id.endsWith(total));

/** Jitter decides whether a daily call falls into the day once or twice, so it can at most double a rare call. */
const JITTER_CALLS = 10;
const mostAllowed = (id: string, before: number) => before * (isTotal(id) ? 1.2 : 1.5) + Math.min(before, JITTER_CALLS);

export function compareIdleCalls(released: readonly IdleCallRow[], today: readonly IdleCallRow[]) {
  const recorded = new Map(released.map((row) => [row.id, row.callsADay]));
  return today.flatMap(({ id, callsADay }) => {
    const before = recorded.get(id);
    if (before !== undefined && callsADay <= mostAllowed(id, before)) return [];
    const what = before === undefined ? 'new kind of call' : 'asks much more';
    return { id, what, detail: `${callsADay} a day, before ${before ?? 0}` };
  });
}

export async function record(root: string): Promise<IdleCallRow[]> {
  const rows: IdleCallRow[] = [];
  for (const name of SITE_NAMES) {
    const counts = await onSite(root, name, { at: '2027-01-12T09:00' }, countDay);
    for (const kind of [...counts.keys()].sort()) rows.push({ id: `${name}: ${kind}`, callsADay: counts.get(kind)! });
  }
  return rows;
}

async function countDay({ world, simulator }: Site): Promise<Map<string, number>> {
  // What a bot asks only after its start is no part of an ordinary day.
  await world.passes(3 * STEP_MINUTES, STEP_MINUTES);
  const takeCalls = watchCalls(simulator);
  const looks: string[][] = [];
  const followUps: string[] = [];
  while (looks.length < DAY_MINUTES / STEP_MINUTES) {
    await world.passes(STEP_MINUTES, STEP_MINUTES);
    looks.push(takeCalls());
    if (!looks.at(-1)!.includes(LIST_OF_DRIVES)) continue;
    for (let poll = 0; poll < 2; poll += 1) await world.passes(1 / POLLS_A_MINUTE);
    followUps.push(...takeCalls());
  }
  for (let poll = 0; poll < SAMPLE_MINUTES * POLLS_A_MINUTE; poll += 1) await world.passes(1 / POLLS_A_MINUTE);
  const atRealPace = takeCalls();

  const counts = new Map<string, number>();
  const inDay = looks.flat();
  for (const kind of new Set([...inDay, ...followUps, ...atRealPace])) {
    const countIn = (calls: readonly string[]) => calls.filter((call) => call === kind).length;
    // Some calls are made only between looks that are close together, so the day has none of them.
    const isFrequent = looks.every((look) => look.includes(kind)) || countIn(inDay) < countIn(atRealPace);
    const projected = isFrequent ? (countIn(atRealPace) * DAY_MINUTES) / SAMPLE_MINUTES : 0;
    counts.set(kind, Math.max(countIn(inDay) + countIn(followUps), projected));
  }
  const sum = (pattern: RegExp) =>
    [...counts].reduce((all, [kind, count]) => all + (pattern.test(kind) ? count : 0), 0);
  return new Map([...counts, [TOTALS.api, sum(/^API /)], [TOTALS.node, sum(/^node program /)]]);
}

/** The function returns the kinds of the calls since it was last called. A node takes several questions in one call. */
function watchCalls(simulator: Simulator): () => string[] {
  const ofNodes: string[] = [];
  for (const node of simulator.nodes) {
    const program = simulator.nodeProgram(node);
    const answer = program.answer.bind(program);
    program.answer = (input) => {
      const { verb, args } = JSON.parse(String(input)) as { verb: string; args: { ask?: object } };
      ofNodes.push(`node program ${verb}`, ...Object.keys(args.ask ?? {}).map((name) => `node question ${name}`));
      return answer(input);
    };
  }
  simulator.requests.length = 0;
  return () => [...simulator.requests.splice(0).map(kindOfRequest), ...ofNodes.splice(0)];
}

/** Which node, guest or task is meant makes no other kind of call, and neither do its parameters. */
const kindOfRequest = ({ method, path }: SeenRequest): string =>
  `API ${method} ${path}`
    .replace(/\/nodes\/[^/]+/, '/nodes/{node}')
    .replace(/\/(lxc|qemu)\/\d+/, '/$1/{vmid}')
    .replace(/\/(tasks|replication|storage|zfs)\/[^/]+/, '/$1/{id}');
