import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import { readDataState } from './data-state.ts';
import { EVENTS, restoreOnSpare } from './events.ts';
import { type Act, DataJudge, describeViolation, type Violation } from './judge.ts';
import { DEEDS, Person } from './person.ts';
import { vmidOf } from './site.ts';
import type { Step, Story } from './stories.ts';
import { DataWorld } from './world.ts';

export interface Played {
  /** The steps that have happened, each with the name of its choice. */
  readonly story: Story;
  readonly violations: readonly Violation[];
  /** What has run, and whether any data was gone for good afterwards. */
  readonly acts: readonly (Act & { readonly hasDeleted: boolean })[];
  readonly transcript: string;
}

/** After a run, the bot's next cards take so long. */
const AFTER_ACT = MINUTE / 2;

function choose<T extends { readonly to: string; readonly weight?: number }>(ways: readonly T[], [, choice]: Step) {
  if (typeof choice === 'string') return ways.find(({ to }) => to === choice);
  let left = ((choice + 0.5) / 100) * ways.reduce((sum, { weight = 1 }) => sum + weight, 0);
  return ways.find(({ weight = 1 }) => {
    left -= weight;
    return left < 0;
  });
}

const isEvent = (name: Step[0]): name is keyof typeof EVENTS => name in EVENTS;

/** The story ends early with a violation that `isEnough`. */
export async function play({ site, steps }: Story, isEnough: (violation: Violation) => boolean): Promise<Played> {
  const world = await DataWorld.open(site);
  try {
    const judge = new DataJudge(readDataState(world));
    const person = new Person(world);
    const [happened, violations, acts]: [Step[], Violation[], Played['acts'][number][]] = [[], [], []];
    const note = (found: readonly Violation[]) => {
      for (const violation of found) world.tell(`VIOLATION ${describeViolation(violation)}`);
      violations.push(...found);
    };
    const wait = async (seconds: number) => {
      await world.waits(seconds);
      note(judge.judgeTime(readDataState(world)));
    };

    for (const [index, { cover }] of site.guests.entries())
      if (cover === 'standby copy') await restoreOnSpare(world, vmidOf(index));
    await world.startBot();
    await world.looks();
    await wait(MINUTE / 2);

    for (const step of steps) {
      if (violations.some(isEnough)) break;
      const [name] = step;
      if (isEvent(name)) {
        const event = choose(EVENTS[name](world), step);
        if (!event) continue;
        happened.push([name, event.to]);
        world.tell(`WORLD ${name}: ${event.to}`);
        await event.happen();
        judge.accept(readDataState(world));
        await wait(event.takes);
        continue;
      }
      const choice = choose(await DEEDS[name](person), step);
      if (!choice) continue;
      happened.push([name, choice.to]);
      const { holders } = readDataState(world);
      const act = await choice.act();
      if (!act) continue;
      const state = readDataState(world);
      acts.push({ ...act, hasDeleted: state.holders.length < holders.length });
      note(judge.judge(act, state));
      await wait(AFTER_ACT);
    }
    return { story: { site, steps: happened }, violations, acts, transcript: world.transcript.join('\n') };
  } catch (error) {
    throw new Error(`the story broke off:\n${world.transcript.join('\n')}`, { cause: error });
  } finally {
    await world.close();
  }
}
