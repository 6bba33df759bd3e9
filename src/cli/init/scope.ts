import type { InitValues } from './flags.ts';
import type { SavedAnswers } from './saved-answers.ts';
import type { Prompter } from './types.ts';

/** One question decides how much the bot may do on a new cluster. */

const SCOPES = [
  { value: 'watch', label: 'watch', hint: 'post alerts and answer questions, but change nothing' },
  { value: 'change', label: 'change', hint: 'also create, start, replicate and back up guests, with approvals' },
  {
    value: 'everything',
    label: 'everything',
    hint: 'also what needs the node account (SSH): recover, updates, logins, file restores',
  },
];

/** Resolves with whether the bot may change things. `--changes` and `--no-changes` answer in place of the person. */
export async function askHowMuchBotMayDo(prompter: Prompter, flags: InitValues): Promise<boolean> {
  if (flags.changes !== undefined)
    return prompter.confirm({ name: 'changes', asks: 'May the bot change things?', initial: false });
  const from = SCOPES.filter(({ value }) => value !== 'everything' || flags.ssh !== false);
  const scope = await prompter.choose({ name: 'scope', asks: 'How much may the bot do?', from, initial: 'watch' });
  return scope !== 'watch';
}

/** The saved answers count, so that a run which was stopped goes on with the steps that follow from them. */
export const wantsNodeAccounts = (answers: Pick<SavedAnswers, 'get'>): boolean => answers.get('scope') === 'everything';

export const wantsChanges = (answers: Pick<SavedAnswers, 'get'>): boolean =>
  answers.get('changes') === 'yes' || answers.get('scope') === 'change' || wantsNodeAccounts(answers);
