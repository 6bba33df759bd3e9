import { copiesQuestions } from '../systems/copies.ts';
import { drivesQuestions } from '../systems/drives.ts';
import { externalCephQuestions } from '../systems/external-ceph.ts';
import { hostsQuestions } from '../systems/hosts.ts';
import { networkQuestions } from '../systems/network.ts';
import { poolsQuestions } from '../systems/pools.ts';
import type { Questions } from '../systems/question.ts';
import { sanQuestions } from '../systems/san.ts';
import { servicesQuestions } from '../systems/services.ts';
import { sharesQuestions } from '../systems/shares.ts';
import { spaceQuestions } from '../systems/space.ts';
import { vpnQuestions } from '../systems/vpn.ts';
import { webQuestions } from '../systems/web.ts';
import { badInput, bytesOf, oneLine } from './answer.ts';
import { type Verbs, verb } from './call.ts';
import { checkedArgs } from './fields.ts';

/** system.facts: each simulated system answers its own questions. */
const questions: Questions = {
  ...networkQuestions,
  ...vpnQuestions,
  ...sanQuestions,
  ...externalCephQuestions,
  ...sharesQuestions,
  ...poolsQuestions,
  ...drivesQuestions,
  ...spaceQuestions,
  ...hostsQuestions,
  ...webQuestions,
  ...servicesQuestions,
  ...copiesQuestions,
};

function anObject(name: string, value: unknown): Readonly<Record<string, unknown>> {
  const isOne = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isOne ? (value as Record<string, unknown>) : badInput(`${name} is not an object`);
}

function someQuestions(field: string, value: unknown) {
  const asked = anObject(field, value);
  return Object.keys(asked)
    .sort()
    .map((name) => {
      if (!Object.hasOwn(questions, name)) badInput(`there is no question ${oneLine(bytesOf(name))}`);
      const { needs = {}, may = {} } = questions[name]!;
      return { name, fields: checkedArgs(name, needs, may, anObject(name, asked[name])) };
    });
}

export const systemVerbs: Verbs = {
  'system.facts': verb({
    needs: { ask: someQuestions },
    may: {},
    run({ ask }, { agent, config }) {
      const newer = ask.find(({ name }) => (questions[name]!.since ?? '') > agent.version);
      if (newer) badInput(`there is no question ${newer.name}`);
      return {
        answers: Object.fromEntries(
          ask.map(({ name, fields }) => [name, questions[name]!.answer(agent, fields, config)]),
        ),
      };
    },
  }),
};
