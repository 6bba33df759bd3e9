import { answerOf, attempt } from '../../../handlers/cluster/reading/attempt.ts';
import { readConfig } from '../../config/read.ts';
import { systemClock } from '../../core/clock.ts';
import { findAdminToEnrol } from '../doctor/store.ts';
import { enrolInteractively, failWithoutCode, withSecondFactors } from '../enrol.ts';
import { print } from '../print.ts';
import type { InitStep } from './types.ts';

const CODE = { name: 'code', asks: 'Code that the app shows now', canBeLeft: true, check: async () => undefined };

/** Offers the admin's second factor. `isDue` must be false without a terminal, since the secret is printed. */
export function secondFactorStep(file: string, isDue: () => boolean): InitStep {
  const config = () => readConfig(file, { ...process.env }, 'of the store');
  let admin = '';
  return {
    name: 'second-factor',
    heading: 'Emergency override',
    isDone: () => !isDue(),
    async applies() {
      // The check at the end of `init` reports a config or a store that cannot be read.
      admin = answerOf(await attempt(async () => findAdminToEnrol(config()))) ?? '';
      return admin !== '';
    },
    async run(prompter) {
      prompter.say('When nobody is awake to approve, an admin can act alone with a code from an authenticator app.');
      const later = `To set it up later: bascule enrol ${admin}`;
      const asks = `Set up a second factor for ${admin} now?`;
      if (!(await prompter.confirm({ name: 'second-factor', asks, initial: true }))) return prompter.say(later);
      const ask = async () => (await prompter.text(CODE)) || failWithoutCode(admin);
      const result = await attempt(() =>
        withSecondFactors(config(), (factors, account) =>
          enrolInteractively(factors, admin, systemClock, { say: print, ask, account }),
        ),
      );
      if ('failed' in result) prompter.say(`Not enrolled: ${result.failed}. Delete any new entry in the app. ${later}`);
    },
  };
}
