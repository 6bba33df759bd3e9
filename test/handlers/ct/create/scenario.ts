import { expect } from 'vitest';
import type { CtCreateIntent } from '../../../../handlers/ct/create/intent.ts';
import { ctCreate } from '../../../../handlers/ct/create.ts';
import type { NetworkCard, VisibleCluster } from '../../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { type Failed, type FailureKind, plainFailure } from '../../../../src/core/failure.ts';
import { isApiCall, type Plan } from '../../../../src/core/plans/plan.ts';
import type { CtRules, Defaults } from '../../../../src/core/site/house-rules.ts';
import type { KeptRecord } from '../../../../src/core/store/kept-records.ts';
import { defaults, parse, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { around, contextOf, type Given, guest, planWith, scenarioWith } from '../../../support/commands/scenario.ts';
import { textWith } from '../../checks/findings.ts';

/**
 * A row asks one question on the nodes of `fourNodes`, with the config `defaults`. Where it expects an object, it names
 * only the fields that it is about, and each of those must be equal in full.
 */
export type Row<Input = Typed> = [name: string, input: Input, expected: unknown, ...given: readonly Given[]];
export type Context = PlanContext<CtCreateIntent>;
export type Typed = Readonly<Record<string, string>>;

export const text = (...words: readonly (string | RegExp)[]) => textWith(words);
export const refused = (kind: FailureKind, ...words: readonly (string | RegExp)[]) => ({
  refused: kind,
  text: text(...words),
});
export const having = (fields: Record<string, unknown>): unknown => expect.objectContaining(fields);

/** A mistake in the program must come out as it is, and never pass for an answer of the cluster. */
const BUG = new Error('a mistake in the program');
export const crash = () => Promise.reject(BUG);
export const CRASHES = 'the error is thrown on';

const isRecord = (value: unknown): value is Record<string, unknown> => value?.constructor === Object;

const describeRefusal = ({ failure }: Failed) => {
  const { kind, why, next, reason } = plainFailure(failure);
  return { refused: kind, text: `${why}. Next: ${next}${reason ? ` [${reason}]` : ''}` };
};

function fieldsNamedBy(expected: unknown, answer: unknown): unknown {
  if (!isRecord(answer) || !isRecord(expected)) return answer;
  return Object.fromEntries(Object.keys(expected).map((key) => [key, answer[key]]));
}

async function outcomeOf(ask: () => unknown, expected: unknown): Promise<unknown> {
  try {
    return await orRefusal(async () => fieldsNamedBy(expected, await ask()), describeRefusal);
  } catch (error) {
    if (error === BUG) return CRASHES;
    throw error;
  }
}

export async function expectDecision<Input>(
  ask: (input: Input, context: Context) => unknown,
  input: NoInfer<Input>,
  expected: unknown,
  ...given: readonly Given[]
): Promise<void> {
  const context = contextOf(scenarioWith(...given)) as Context;
  expect(await outcomeOf(() => ask(input, context), expected)).toEqual(expected);
}

/** Plans the container `newbie` without the checks, which have tables of their own. */
export async function planContainer(typed: Typed, context: Context): Promise<Plan<CtCreateIntent>> {
  const body = await ctCreate.plan(parse(ctCreate, { hostname: 'newbie', ...typed }), context);
  return { ...planWith({}), ...body } as Plan<CtCreateIntent>;
}

/** Lays that plan out flat: its intent, each step as `step NAME`, and each parameter for Proxmox as `sent NAME`. */
export async function create(typed: Typed, context: Context) {
  const { intent, steps, risks, observations, ...rest } = await planContainer(typed, context);
  const { call } = steps.find(({ name }) => name === 'create')!;
  return {
    ...rest,
    ...intent,
    ...Object.fromEntries(steps.map((step) => [`step ${step.name}`, step])),
    ...Object.fromEntries(
      Object.entries(isApiCall(call) ? call.params : {}).map(([key, value]) => [`sent ${key}`, value]),
    ),
    steps: steps.map(({ name }) => name).join(', '),
    risks: risks.map(({ code, says }) => `${code}: ${says}`),
    facts: observations.map(({ label, value }) => `${label}: ${String(value)}`),
  };
}

export const createOnOvh1 = (typed: Typed, context: Context) => create({ node: 'ovh1', ...typed }, context);

export const house =
  (parts: Partial<Defaults>): Given =>
  (scenario) =>
    around({ defaults: { ...(scenario.around.defaults ?? defaults), ...parts } })(scenario);
export const config =
  (parts: Partial<CtRules>): Given =>
  (scenario) =>
    house({ ct: { ...(scenario.around.defaults ?? defaults).ct, ...parts } })(scenario);

/** The cluster gives these answers, both to the asker and to the bot itself. */
export const answers =
  (own: Partial<VisibleCluster>): Given =>
  (scenario) => {
    const before = scenario.context;
    scenario.context = (plain) => {
      const context = before(plain);
      return { ...context, reader: { ...context.reader, ...own }, everything: { ...context.everything, ...own } };
    };
  };

export const cards = (vmid: number, ...list: readonly Partial<NetworkCard>[]): Given =>
  guest(vmid, { networks: list.map((card, index) => ({ name: `eth${index}`, bridge: 'vmbr0', ...card })) });
export const leases = (...addresses: readonly string[]) =>
  answers({ containerInterfaces: async () => [{ name: 'eth0', addresses }] });
export const reserved = (...names: readonly string[]) => around({ reserved: names });
export const right =
  (privilege: string, path = '/'): Given =>
  ({ world }) => {
    world.permissions[path] = [...world.permissions['/']!, privilege];
  };
export const records = (...all: readonly KeptRecord[]) =>
  around({
    kept: { entries: async (shelf) => all.filter((one) => one.shelf === shelf), entry: async () => undefined },
  });

/** People have approved this, and the plan is made again before its run. */
export const approved = (intent: Plan['intent'], parts: Partial<Plan> = {}) =>
  around({ previous: planWith({ intent: { template: '', ...intent }, ...parts }) });

export const planNewbie = (options: Record<string, string>, world = fourNodes(), around = {}) =>
  planOf('ct create', { hostname: 'newbie', ...options }, world, around);

export const FREE = text('Free on local-zfs: 412 GiB');
export const MEMORY = text('ovh1: 20/64 GiB');
