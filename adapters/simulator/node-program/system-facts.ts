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
import { badInput } from './answer.ts';
import type { ProgramVerbs } from './call.ts';
import { receiveQuestions } from './receives.ts';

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
  ...receiveQuestions,
  ...configsQuestions,
};

export const systemFactsVerbs = {
  'system.facts': {
    run({ ask }, { program, config }) {
      const answers = Object.entries(ask).map(([name, fields]) => {
        if (Object.hasOwn(questions, name)) return [name, questions[name]?.answer(program, fields, config)];
        return badInput(`there is no question ${name}`, { reason: 'unknown-question', about: name });
      });
      return { answers: Object.fromEntries(answers) };
    },
  },
} satisfies Partial<ProgramVerbs>;
