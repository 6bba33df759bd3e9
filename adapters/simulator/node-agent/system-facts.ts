import { isVersionBefore } from '../../../src/core/old-programs/version.ts';
import { backupsQuestions } from '../systems/backups.ts';
import { configsQuestions } from '../systems/configs.ts';
import { drivesQuestions } from '../systems/drives.ts';
import { externalCephQuestions } from '../systems/external-ceph.ts';
import { hostsQuestions } from '../systems/hosts.ts';
import { networkQuestions } from '../systems/network.ts';
import { poolsQuestions } from '../systems/pools.ts';
import type { FactsQuestions } from '../systems/question.ts';
import { sanQuestions } from '../systems/san.ts';
import { servicesQuestions } from '../systems/services.ts';
import { sharesQuestions } from '../systems/shares.ts';
import { spaceQuestions } from '../systems/space.ts';
import { copiesQuestions } from '../systems/syncoid.ts';
import { vpnQuestions } from '../systems/vpn.ts';
import { webQuestions } from '../systems/web.ts';
import { badInput, oneLine, utf8Bytes } from './answer.ts';
import { type AgentVerbs, defineVerb } from './call.ts';
import { checkedArgs } from './fields.ts';

/** system.facts: each simulated system answers its own questions. */
const questions: FactsQuestions = {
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
  ...backupsQuestions,
  ...configsQuestions,
};

function anObject(name: string, value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return badInput(`${name} is not an object`);
  return value as Record<string, unknown>;
}

function someQuestions(field: string, value: unknown) {
  const asked = anObject(field, value);
  return Object.keys(asked)
    .sort()
    .map((name) => {
      const question = questions[name];
      if (!question || !Object.hasOwn(questions, name))
        return badInput(`there is no question ${oneLine(utf8Bytes(name))}`, {
          reason: 'unknown-question',
          about: oneLine(utf8Bytes(name)),
        });
      const { needs = {}, may = {} } = question;
      return { name, question, fields: checkedArgs(name, needs, may, anObject(name, asked[name])) };
    });
}

export const systemFactsVerbs = {
  'system.facts': defineVerb({
    needs: { ask: someQuestions },
    may: {},
    run({ ask }, { agent, config }) {
      const tooNew = ask.find(({ question }) => isVersionBefore(agent.version, question.since ?? '1.0.0'));
      if (tooNew) badInput(`there is no question ${tooNew.name}`);
      const answers = ask.map(({ name, question, fields }) => [name, question.answer(agent, fields, config)]);
      return { answers: Object.fromEntries(answers) };
    },
  }),
} satisfies Partial<AgentVerbs>;
