import { SeededRandom } from '../../requests/seeded-random.ts';
import { WAYS, type Way } from './ground-truth.ts';
import { type Event, type Nodes, PROBLEMS, type Problem } from './problems.ts';

/** A seed chooses a problem and its site, a way to accept it, and what happens next. */

export interface Step {
  readonly name: string;
  readonly event?: Event;
  /** The bot looks so many minutes after the event. */
  readonly looks: readonly number[];
  readonly isMuchLonger?: boolean;
}

export interface Scenario {
  readonly seed: number;
  readonly problem: Problem;
  readonly nodes: Nodes;
  readonly way: Way;
  readonly next: string;
}

/** Returns the steps of each course that the problem can take once it has begun. */
export function coursesOf({
  begin,
  end,
  looks,
  isAbsence,
  worsens = {},
  returns = {},
}: Problem): Record<string, Step[]> {
  const length = looks.at(-1)!;
  // After the pause, a return no longer counts as flapping.
  const ends = {
    name: 'it ends',
    event: end,
    looks: [...new Set([1, 2, 6, ...looks.slice(-3), length + 40, length + 75])].sort((a, b) => a - b),
  };
  const comesBack = (how: string, event = begin): [string, Step[]] => {
    const name = `it comes back ${how}`;
    const isMuchLonger = how.includes('much longer');
    const later = isMuchLonger ? [2 * length, 4 * length + 30] : [];
    return [name, [ends, { name, event, looks: [...looks, ...later], isMuchLonger }]];
  };
  return Object.fromEntries([
    ['it stays', [{ name: 'it stays', looks: [20, 70, 180, 360] }]],
    ['it ends', [ends]],
    comesBack('as it was'),
    ...(isAbsence ? [comesBack('for much longer')] : []),
    ...Object.entries(returns).map(([how, event]) => comesBack(how, event)),
    ...Object.entries(worsens).map(([name, event]) => [name, [{ name, event, looks }]]),
  ]);
}

const sitesOf = ({ raises }: Problem) => Object.keys(raises).map(Number) as Nodes[];

function waysOf({ subject, isPastEvent }: Problem): readonly Way[] {
  if (isPastEvent) return ['the button'];
  return subject ? WAYS : WAYS.filter((way) => way.startsWith('the button'));
}

/** As many seeds in a row as there are problems have each of them. */
export function scenarioOf(seed: number): Scenario {
  const random = new SeededRandom(seed);
  const problem = PROBLEMS[seed % PROBLEMS.length]!;
  const courses = Object.keys(coursesOf(problem));
  // Every return has an end before it, so an end alone is drawn less often.
  const next = random.prefer(courses, (course) => course !== 'it ends');
  return { seed, problem, nodes: random.pick(sitesOf(problem)), way: random.pick(waysOf(problem)), next };
}

export const describeScenario = ({ problem, nodes, way, next }: Scenario): string =>
  `on ${['one host', 'two nodes', 'three nodes'][nodes - 1]!} ${problem.name}, under ${way}, and ${next}`;
