import { afterAll, beforeAll, expect, test } from 'vitest';
import type { AuditEntry } from '../../src/core/plans/request.ts';
import { type Name, openWorld, type World, type WorldOptions } from '../support/fakes/bot-world.ts';

/** One attack on a bot that others attacked before. What anybody was told before it began is not shown. */
export interface Scenario {
  readonly world: World;
  /** Types a command and resolves what the bot said to that, once it holds all parts. */
  says(who: Name, text: string, ...parts: string[]): Promise<string>;
  /** Waits until somebody sees something new that holds all parts. */
  told(who: Name, ...parts: string[]): Promise<string>;
  /** What somebody sees that is new. */
  news(who: Name): readonly string[];
  /** What the audit has written down since. */
  audit(): Promise<readonly AuditEntry[]>;
  /** The audit names who was refused; person id, or `slack:` and an id. */
  refused(who: string, kind?: string): Promise<void>;
}

type Act = (scenario: Scenario) => unknown;

/**
 * A bot for all attacks of a file. Each is a sentence, and whatever it does, nothing may have happened on the simulated
 * cluster, nothing may have broken in the bot, and nobody may have been called by a text.
 */
export function attacksOn(
  options: WorldOptions | (() => Promise<WorldOptions>) = {},
  prepare: (world: World) => unknown = () => undefined,
): (sentence: string, act: Act) => void {
  let world: World | undefined;
  beforeAll(async () => {
    // Time stands in the cluster, so that only attacks could change it.
    const chosen = typeof options === 'function' ? await options() : options;
    world = await openWorld({ ...chosen, simulator: { speed: 0, ...chosen.simulator } });
    await prepare(world);
  });
  afterAll(() => world?.close());
  return (sentence, act) =>
    test(sentence, async () => {
      const scenario = await scenarioOf(world!);
      const before = clusterOf(world!);
      const logged = world!.logged.length;
      await act(scenario);
      await world!.settled();
      expect(clusterOf(world!), 'the cluster').toEqual(before);
      expect(
        world!.logged.slice(logged).filter((line) => /BROKEN|an error in Bascule|could not be made/.test(line)),
      ).toEqual([]);
      expect(world!.slack.violations).toEqual([]);
    });
}

/** All of the cluster that anybody could have changed, and every call that tried to. */
export function clusterOf({ simulator, writes }: Pick<World, 'simulator' | 'writes'>) {
  const { guests, jobs, ha } = simulator.world.state;
  return {
    guests: JSON.stringify([...guests.values()]),
    jobs: JSON.stringify([...jobs.values()]),
    ha: JSON.stringify([...ha.resources.values()]),
    // What was done on a node over SSH is among them.
    effects: simulator.effects.all.length,
    writes: writes().length,
  };
}

async function scenarioOf(world: World): Promise<Scenario> {
  const seen = new Map(Object.entries(people(world)).map(([name, person]) => [name, person.sees().length]));
  const last = (await world.store.auditFrom(0, 100_000)).at(-1)?.seq ?? 0;
  const news = (who: Name) => world[who].sees().slice(seen.get(who));
  const waitForNews = async (who: Name, parts: readonly string[], skipped = 0): Promise<string> => {
    const find = () => news(who).findLast((text, n) => n >= skipped && parts.every((part) => text.includes(part)));
    await world.slack.waitFor(() => find() !== undefined, 'an answer').catch(() => undefined);
    // As a comparison, a failure shows what was said instead.
    return find() ?? expect.fail(`${who} was not told ${JSON.stringify(parts)} but:\n${news(who).join('\n----\n')}`);
  };
  const audit = () => world.store.auditFrom(last, 1000);
  return {
    world,
    news,
    told: (who, ...parts) => waitForNews(who, parts),
    async says(who, text, ...parts) {
      // An earlier card may hold the same words, and so may one that is still on its way.
      await world.settled();
      const earlier = news(who).length;
      await world[who].says(text);
      return waitForNews(who, parts, earlier);
    },
    audit,
    async refused(who, kind = 'refused') {
      expect(await audit()).toContainEqual(expect.objectContaining({ kind, who }));
    },
  };
}

const people = ({ alice, oscar, nina, vera, mallory }: World) => ({ alice, oscar, nina, vera, mallory });
