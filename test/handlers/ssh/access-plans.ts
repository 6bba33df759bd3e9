import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { isNodeCall, type NodeCall, type Plan, type RecordWrite } from '../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, commandNamed, planOf } from '../../support/commands/call-command.ts';
import { around, type FakeAccess } from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { argsOfCall } from '../../support/commands/node-run.ts';

/** Reads the plans of people's access, which are made from people, records and containers as plain data. */

export const ask = { person: '@alice', vmid: '103' };
export const nodeCalls = (plan: Plan) =>
  plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
export const verbs = (plan: Plan) => nodeCalls(plan).map(({ node, verb }) => `${node} ${verb}`);
export const recordCall = (plan: Plan, name: string) =>
  plan.steps.find((step) => step.name === name)!.call as RecordWrite;
export const lines = (plan: Plan, verb = 'ct.keys.set') =>
  argsOfCall(nodeCalls(plan).find((call) => call.verb === verb)!)['lines'] as string[];
export const previewOf = (plan: Plan) => (commandNamed(plan.command) as ChangeCommand).preview(plan);
export const stopped = (): FakeWorld => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  return world;
};

export const grant = (there: FakeAccess, options = {}, world = fourNodes(), more = {}) =>
  planOf('ssh grant', { ...ask, ...options }, world, around(there, more));

export const verbNames = (plan: Plan) => nodeCalls(plan).map(({ verb }) => verb);

export const cardsOf = (plan: Plan) => {
  const command = commandNamed(plan.command) as ChangeCommand;
  const result = command.result(plan, { id: 'r9', state: 'done', steps: [], left: [] });
  return {
    preview: command.preview(plan).lines!.map(cardTextAsString).join('\n'),
    title: result.title,
    result: result.lines!.map(cardTextAsString).join('\n'),
  };
};

export const schedule = (name: string): Around => ({
  asker: { id: `automation:${name}`, name, roles: [], accounts: {}, schedule: name },
});
export const leaver = (there: FakeAccess, more: Around = {}) =>
  planOf('person remove', { person: '@alice' }, fourNodes(), around(there, more));
