import { TEST_SCHEDULE } from '../../core/backups/restore-tests/verdict.ts';
import type { InitRun, InitStep } from './types.ts';
import { settingAt } from './yaml-text.ts';

const SETTING = ['automations', TEST_SCHEDULE];
const COST =
  'Each guest is restored once a month at 04:40, booted without network and removed. That takes its disk space and memory meanwhile, and about 35 min for 100 GiB.';

function allowsChanges(get: (path: readonly string[]) => unknown): boolean {
  const clusters = Object.keys(get(['clusters']) ?? {});
  return get(['readonly']) !== true && clusters.some((name) => get(['clusters', name, 'readonly']) !== true);
}

/** Offers the scheduled tests in the run that first allows changes. A script turns them on only with the option. */
export function backupTestsStep({ flags }: InitRun, configBefore: () => string, mayAsk: () => boolean): InitStep {
  return {
    name: 'backup-tests',
    heading: 'Restore tests',
    isDone(draft) {
      if (draft.get(SETTING) !== undefined || !allowsChanges((path) => draft.get(path))) return true;
      if (flags['backup-tests'] !== undefined) return !flags['backup-tests'];
      return !mayAsk() || allowsChanges((path) => settingAt(configBefore(), path));
    },
    async run(prompter, draft) {
      prompter.say(COST);
      if (await prompter.confirm({ name: 'backup-tests', asks: 'Test the backups at night?', initial: true }))
        draft.set(SETTING, {});
      else prompter.say('To turn the tests on later: bascule init --backup-tests');
    },
  };
}
